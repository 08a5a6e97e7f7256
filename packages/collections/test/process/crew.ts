import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomId } from '@mosaik/core'
import { KINDS } from './kinds.ts'
import type { Kind } from './kinds.ts'
import { MemberProcess } from './processes.ts'
import type { Told } from './processes.ts'

/** One member across its restarts, each of which is a new process. */
export interface Home {
  readonly label: string
  readonly isWitness: boolean
  /** Whether a kill loses the member's logs. */
  readonly isInMemory: boolean
  readonly reads: readonly Kind[]
  /** Number of the current identity. Each identity has its own key and directory. */
  identity: number
  lives: number
  process: MemberProcess | undefined
  /** Peer id of the current process, once it has reported one. */
  id: string | undefined
  address: string | undefined
  isOnline: boolean
  hasStopped: boolean
}

export interface CrewOptions {
  readonly members: number
  /** Number of members, counted from the last, that keep their logs in memory. */
  readonly inMemory: number
  /** For each member, the collections that it opens as a reader. */
  readonly reads: readonly (readonly Kind[])[]
  readonly lanes: number
  /** Address that members listen at. */
  readonly listen: string
  readonly timeout: string
  readonly hear: (home: Home, process: MemberProcess, told: Told) => void
  /** Called when a process ends. `how` is undefined if the test killed it. */
  readonly ended: (process: MemberProcess, how: string | undefined) => void
}

/**
 * Runs the members on loopback, and a witness that reads everything and is never killed. Disposing it ends all its
 * processes.
 */
export class Crew implements AsyncDisposable {
  readonly members: readonly Home[]
  readonly witness: Home
  readonly #options: CrewOptions
  readonly #network = randomId()
  readonly #root: string
  #isOver = false

  static async create(options: CrewOptions): Promise<Crew> {
    return new Crew(options, await mkdtemp(join(tmpdir(), 'mosaik-collections-')))
  }

  private constructor(options: CrewOptions, root: string) {
    const { members, inMemory, reads } = options
    this.#options = options
    this.#root = root
    this.members = Array.from({ length: members }, (_, i) =>
      vacant({ label: `m${i + 1}`, isWitness: false, isInMemory: i >= members - inMemory, reads: reads[i] ?? [] }),
    )
    this.witness = vacant({ label: 'witness', isWitness: true, isInMemory: true, reads: KINDS })
  }

  get all(): readonly Home[] {
    return [this.witness, ...this.members]
  }

  /** The members that were started and not killed, including paused ones. */
  get running(): readonly Home[] {
    return this.members.filter(({ process }) => process?.isKilled === false)
  }

  launch(home: Home): MemberProcess | undefined {
    if (this.#isOver) return undefined
    const { hear, ended, lanes, listen, timeout } = this.#options
    const identity = `${home.label}-${home.identity}`
    const process = new MemberProcess(
      {
        network: this.#network,
        name: `${home.label}.${++home.lives}`,
        identity: `${this.#network} ${identity}`,
        bootstrap: this.all.flatMap((other) => (other === home || other.address === undefined ? [] : [other.address])),
        ...(!home.isInMemory && { directory: join(this.#root, identity) }),
        reads: home.reads,
        lanes,
        listen,
        timeout,
        isWitness: home.isWitness,
      },
      (told) => {
        if (told.type === 'started') [home.id, home.address] = [told.id, told.address]
        if (told.type === 'online') home.isOnline = true
        if (told.type === 'stopped') home.hasStopped = true
        hear(home, process, told)
      },
    )
    void process.over.then((how) => ended(process, how))
    home.process = process
    return process
  }

  /** Gives a killed member a new identity and an empty disk for its next start. */
  async wipe(home: Home): Promise<void> {
    await rm(join(this.#root, `${home.label}-${home.identity}`), { recursive: true, force: true })
    home.identity++
  }

  /** Kills a member, and resolves when all its output has been read. */
  async kill(home: Home): Promise<void> {
    home.isOnline = false
    await home.process?.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true
    await Promise.all(this.all.map((home) => this.kill(home)))
    await rm(this.#root, { recursive: true, force: true })
  }
}

function vacant(home: Pick<Home, 'label' | 'isWitness' | 'isInMemory' | 'reads'>): Home {
  const life = { process: undefined, id: undefined, address: undefined, isOnline: false, hasStopped: false }
  return { ...home, identity: 1, lives: 0, ...life }
}
