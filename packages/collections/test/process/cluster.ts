import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomId } from '@mosaik/core'
import { type Kind, KINDS } from './kinds.ts'
import { MemberProcess, type MemberReport } from './processes.ts'

/** One member across its restarts, each of which is a new process. */
export interface MemberSlot {
  readonly label: string
  readonly isWitness: boolean
  /** Whether a kill loses the member's logs. */
  readonly isInMemory: boolean
  readonly reads: readonly Kind[]
  /** Number of the current identity. Each identity has its own key and directory. */
  identity: number
  starts: number
  process: MemberProcess | undefined
  /** Peer id of the current process, once it has reported one. */
  id: string | undefined
  address: string | undefined
  isOnline: boolean
  hasStopped: boolean
}

export interface ProcessClusterOptions {
  readonly members: number
  /** Number of members, counted from the last, that keep their logs in memory. */
  readonly inMemory: number
  /** For each member, the collections that it opens as a reader. */
  readonly reads: readonly (readonly Kind[])[]
  readonly lanes: number
  /** Address that members listen at. */
  readonly listen: string
  readonly timeout: string
  readonly onReport: (slot: MemberSlot, process: MemberProcess, report: MemberReport) => void
  /** Called when a process ends. `how` is undefined if the test killed it. */
  readonly ended: (process: MemberProcess, how: string | undefined) => void
}

/**
 * Runs the members on loopback, and a witness that reads everything and is never killed. Disposing it ends all its
 * processes.
 */
export class ProcessCluster implements AsyncDisposable {
  readonly members: readonly MemberSlot[]
  readonly witness: MemberSlot
  readonly #options: ProcessClusterOptions
  readonly #network = randomId()
  readonly #root: string
  #isOver = false

  static async create(options: ProcessClusterOptions): Promise<ProcessCluster> {
    return new ProcessCluster(options, await mkdtemp(join(tmpdir(), 'mosaik-collections-')))
  }

  private constructor(options: ProcessClusterOptions, root: string) {
    const { members, inMemory, reads } = options
    this.#options = options
    this.#root = root
    this.members = Array.from({ length: members }, (_, i) =>
      vacant({ label: `m${i + 1}`, isWitness: false, isInMemory: i >= members - inMemory, reads: reads[i] ?? [] }),
    )
    this.witness = vacant({ label: 'witness', isWitness: true, isInMemory: true, reads: KINDS })
  }

  get all(): readonly MemberSlot[] {
    return [this.witness, ...this.members]
  }

  /** The members that were started and not killed, including paused ones. */
  get running(): readonly MemberSlot[] {
    return this.members.filter(({ process }) => process?.isKilled === false)
  }

  launch(slot: MemberSlot): MemberProcess | undefined {
    if (this.#isOver) return undefined
    const { onReport, ended, lanes, listen, timeout } = this.#options
    const identity = `${slot.label}-${slot.identity}`
    const process = new MemberProcess(
      {
        network: this.#network,
        name: `${slot.label}.${++slot.starts}`,
        identity: `${this.#network} ${identity}`,
        bootstrap: this.all.flatMap((other) => (other === slot || other.address === undefined ? [] : [other.address])),
        ...(!slot.isInMemory && { directory: join(this.#root, identity) }),
        reads: slot.reads,
        lanes,
        listen,
        timeout,
        isWitness: slot.isWitness,
      },
      (report) => {
        if (report.type === 'started') [slot.id, slot.address] = [report.id, report.address]
        if (report.type === 'online') slot.isOnline = true
        if (report.type === 'stopped') slot.hasStopped = true
        onReport(slot, process, report)
      },
    )
    void process.over.then((how) => ended(process, how))
    slot.process = process
    return process
  }

  /** Gives a killed member a new identity and an empty disk for its next start. */
  async wipe(slot: MemberSlot): Promise<void> {
    await rm(join(this.#root, `${slot.label}-${slot.identity}`), { recursive: true, force: true })
    slot.identity++
  }

  /** Kills a member, and resolves when all its output has been read. */
  async kill(slot: MemberSlot): Promise<void> {
    slot.isOnline = false
    await slot.process?.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true
    await Promise.all(this.all.map((slot) => this.kill(slot)))
    await rm(this.#root, { recursive: true, force: true })
  }
}

function vacant(slot: Pick<MemberSlot, 'label' | 'isWitness' | 'isInMemory' | 'reads'>): MemberSlot {
  const life = { process: undefined, id: undefined, address: undefined, isOnline: false, hasStopped: false }
  return { ...slot, identity: 1, starts: 0, ...life }
}
