import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomId } from '@mosaik/core'
import type { Duration } from '@mosaik/core'
import { freePorts, freeUdpPorts } from '../../../../bench/src/ports.ts'
import { MemberProcess as ReportingProcess } from '../../../collections/test/process/processes.ts'
import type { ConsensusOptions } from '../../src/group-id.ts'

/** The start-up arguments of a member process. */
export interface MemberArguments {
  readonly name: string
  readonly network: string
  readonly directory: string
  readonly listen: string
  readonly bootstrap: readonly string[]
  /** Number of entries retained before a snapshot. */
  readonly retention?: number
  /** Timeout of each call. */
  readonly timeout: Duration
  /** Default `fast`. */
  readonly consensus?: ConsensusOptions
  /** Uses an in-memory log instead of the directory. */
  readonly inMemory?: boolean
  readonly isObserver?: boolean
  /** Resubmits the commands of a superseded lineage. */
  readonly resubmit?: boolean
  /** Path of another program that reads and prints the same lines. */
  readonly program?: string
}

/** One line of a member's output. */
export interface Told {
  /** Set on the frequent lines, which a failure's report leaves out. */
  readonly type?: 'done'
  readonly started?: string
  readonly address?: string
  readonly voters?: number
  readonly bonds?: number
  readonly leader?: string | null
  readonly term?: number
  readonly lineage?: string
  readonly done?: string
  readonly failed?: string
  readonly code?: string
  readonly message?: string
  readonly lines?: readonly string[] | null
  /** The error with which the group has failed on this node. */
  readonly ended?: string
  /** An event that must not occur when the only faults are killed processes. */
  readonly surprise?: string
}

/** The outcome of a command: `done`, the code of its error, or `gone` if the member exited before reporting it. */
export type Fate = string

/** A member in a process of its own. */
export class MemberProcess {
  readonly child: ReportingProcess<MemberArguments, Told>
  /** All output lines except the outcomes of commands. */
  readonly told: Told[] = []
  readonly #waiting = new Map<string, (fate: Fate) => void>()
  #wake = Promise.withResolvers<void>()
  #isOver = false

  constructor(args: MemberArguments) {
    this.child = new ReportingProcess(args, (told) => this.#hear(told), args.program ?? join(import.meta.dirname, 'member.ts'))
    void this.child.over.then(() => {
      this.#isOver = true
      for (const settle of this.#waiting.values()) settle('gone')
      this.#next()
    })
  }

  get isOver(): boolean {
    return this.#isOver || this.child.isKilled
  }

  /** Waits for the first output line, from position `from` on, that satisfies `holds`. */
  async that(holds: (told: Told) => boolean, from = 0): Promise<Told> {
    for (;;) {
      const found = this.told.slice(from).find(holds)
      if (found !== undefined) return found
      if (this.#isOver) throw new Error(`the member has ended and not said it\n${this.child.recentOutput()}`)
      await this.#wake.promise
    }
  }

  async started(): Promise<{ readonly id: string; readonly address: string }> {
    const { started, address } = await this.that((told) => told.started !== undefined)
    return { id: started as string, address: address as string }
  }

  execute(line: string): Promise<Fate> {
    if (this.#isOver) return Promise.resolve('gone')
    return new Promise((resolve) => {
      this.#waiting.set(line, (fate) => {
        this.#waiting.delete(line)
        resolve(fate)
      })
      this.child.say(line)
    })
  }

  /** Returns the state, including every write that was acknowledged before the call. */
  async state(): Promise<Told> {
    const from = this.told.length
    this.child.say('?')
    return this.that(({ lines }) => lines !== undefined, from)
  }

  /** The leader that the member last reported. */
  get leader(): { readonly id: string; readonly term: number } | undefined {
    const last = this.told.findLast(({ leader }) => leader !== undefined)
    return typeof last?.leader === 'string' ? { id: last.leader, term: last.term ?? 0 } : undefined
  }

  /** The number of voters that the member last reported. */
  get voters(): number {
    return this.told.findLast(({ voters }) => voters !== undefined)?.voters ?? 0
  }

  get id(): string | undefined {
    return this.told.find(({ started }) => started !== undefined)?.started
  }

  /** Kills the process immediately. Resolves when all its output has been read. */
  kill(): Promise<void> {
    return this.child.kill()
  }

  #hear(told: Told): void {
    if (told.done !== undefined) this.#waiting.get(told.done)?.('done')
    else if (told.failed !== undefined) this.#waiting.get(told.failed)?.(told.code ?? 'failed')
    else this.told.push(told)
    this.#next()
  }

  #next(): void {
    this.#wake.resolve()
    this.#wake = Promise.withResolvers<void>()
  }
}

/** The arguments that may differ between the members of a group. */
type Character = Pick<MemberArguments, 'inMemory' | 'isObserver'>

interface Home {
  readonly directory: string
  character: Character
  /**
   * It stays the same across restarts, so that other members find the member again. The port is no ephemeral one, which the system
   * could give away while the member is down.
   */
  readonly listen: string
  address: string | undefined
}

/** Runs member processes on loopback, each with its own directory. Disposing of it kills them. */
export class ProcessGroup implements AsyncDisposable {
  readonly members: MemberProcess[] = []
  readonly #common: Pick<MemberArguments, 'network' | 'listen' | 'retention' | 'timeout' | 'consensus' | 'resubmit' | 'program'>
  readonly #homes: Home[] = []
  #root = ''

  constructor(options: Partial<Pick<MemberArguments, 'listen' | 'retention' | 'timeout' | 'consensus' | 'resubmit' | 'program'>> = {}) {
    this.#common = { network: randomId(), listen: '/ip4/127.0.0.1/udp/0/quic-v1', timeout: '60s', ...options }
  }

  /** Starts `count` members, and waits until they have a leader and all are voters. */
  async start(count: number): Promise<readonly MemberProcess[]> {
    for (let i = 0; i < count; i++) await this.add()
    await Promise.all(this.members.map((member) => member.that(({ voters }) => voters === count)))
    return this.members
  }

  async add(character: Character = {}): Promise<MemberProcess> {
    if (this.#root === '') this.#root = await mkdtemp(join(tmpdir(), 'mosaik-group-'))
    const [port] = await (this.#common.listen.includes('/udp/') ? freeUdpPorts : freePorts)(1)
    const listen = this.#common.listen.replace(/\/(tcp|udp)\/0\b/, `/$1/${port}`)
    const i = this.#homes.length
    this.#homes.push({ directory: join(this.#root, String(i)), character, listen, address: undefined })
    return this.launch(i)
  }

  /** Starts or restarts member `i`, with different arguments if `character` is given. */
  async launch(i: number, character?: Character): Promise<MemberProcess> {
    if (character !== undefined) (this.#homes[i] as Home).character = character
    const member = this.spawn(i)
    ;(this.#homes[i] as Home).address = (await member.started()).address
    return member
  }

  /** Like `launch`, but does not wait until the member has started. */
  spawn(i: number): MemberProcess {
    const { character, directory, listen } = this.#homes[i] as Home
    const bootstrap = this.#homes.flatMap(({ address }, at) => (at === i || address === undefined ? [] : [address]))
    const member = new MemberProcess({ ...this.#common, ...character, name: `m${i}`, directory, listen, bootstrap })
    this.members[i] = member
    return member
  }

  directoryOf(i: number): string {
    return (this.#homes[i] as Home).directory
  }

  /** Returns each member's state. */
  lines(): Promise<(readonly string[])[]> {
    return Promise.all(this.members.map(async (member) => (await member.state()).lines ?? []))
  }

  /** Returns the leader that all of these members last reported. */
  async leaderOf(members: readonly MemberProcess[]): Promise<MemberProcess> {
    const ids = await Promise.all(members.map(async (member) => (await member.started()).id))
    for (;;) {
      const leaders = await Promise.all(members.map(async (member) => (await member.state()).leader))
      const at = ids.indexOf(leaders[0] ?? '')
      if (at >= 0 && leaders.every((leader) => leader === leaders[0])) return members[at] as MemberProcess
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()))
    await rm(this.#root, { recursive: true, force: true })
  }
}
