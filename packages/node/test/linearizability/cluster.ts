import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { makeLab, publicAddress } from '../../../libp2p/test/nat/lab.ts'
import type { Lab } from '../../../libp2p/test/nat/lab.ts'
import type { MemberMessage, MemberOptions, Outcome, Request, Subject } from './messages.ts'

const STOP_MS = 30_000

const hostOf = (member: number): string => `member${member}`
const ipOf = (member: number): string => publicAddress(member + 1)
const addressOf = (member: number): string => `/ip4/${ipOf(member)}/udp/4001/quic-v1`

interface Running {
  readonly child: ChildProcess
  readonly pending: Map<number, (outcome: Outcome) => void>
  readonly ended: Promise<void>
  isStarted: boolean
  wasReady: boolean
}

export interface ClusterShape {
  readonly size: number
  /** The option that the members set. */
  readonly option: 'quorum' | 'replicas'
  /** Number of clients. Every second one has no copies. Default: none. */
  readonly clients?: number
}

/** Members in processes of their own, each in a network namespace behind one router. Members are numbered from 0. */
export class Cluster implements AsyncDisposable {
  /** The members, one spare host for a surge, and the clients. */
  readonly hosts: readonly number[]
  readonly clients: readonly number[]
  spare: number
  /** More than half of the members. */
  readonly quorum: number
  /** Whether all members have become voters since the first start. */
  isFormed = false
  readonly #shape: ClusterShape
  /** How often each host has lost its disk and key. */
  readonly #retirements = new Map<number, number>()
  readonly #lab: Lab
  readonly #directory: string
  readonly #onFailure: (error: Error) => void
  readonly #running = new Map<number, Running>()
  readonly #leaders = new Map<Subject, { readonly member: number; readonly term: number }>()
  #requests = 0

  /** Creates the namespaces; `start` starts the members. `onFailure` is called when a process ends that was not killed. */
  static async create(shape: ClusterShape, directory: string, onFailure: (error: Error) => void): Promise<Cluster> {
    const hosts = Array.from({ length: shape.size + 1 + (shape.clients ?? 0) }, (_, i) => i)
    const lab = await makeLab(Object.fromEntries(hosts.map((member) => [hostOf(member), 'public'])))
    return new Cluster({ ...shape, hosts }, lab, directory, onFailure)
  }

  private constructor(shape: ClusterShape & Pick<Cluster, 'hosts'>, lab: Lab, directory: string, onFailure: (error: Error) => void) {
    this.#shape = shape
    this.hosts = shape.hosts
    this.clients = shape.hosts.slice(shape.size + 1)
    this.spare = shape.size
    this.quorum = (shape.size >> 1) + 1
    this.#lab = lab
    this.#directory = directory
    this.#onFailure = onFailure
  }

  get members(): number[] {
    return this.hosts.filter((host) => host !== this.spare && !this.clients.includes(host))
  }

  /** The hosts that make calls and run jobs. */
  get callers(): readonly number[] {
    return this.clients.length > 0 ? this.clients : this.members
  }

  /** Starts a member with the disk and the key that it had before. Resolves when it accepts calls, or has ended. */
  async start(member: number): Promise<void> {
    const directory = join(this.#directory, `${hostOf(member)}.${this.#retirements.get(member) ?? 0}`)
    const bootstrap = this.members.filter((other) => other !== member).map(addressOf)
    const { size, option } = this.#shape
    const sizing = option === 'quorum' ? { quorum: this.quorum } : { replicas: size }
    const options: MemberOptions = { directory, listen: addressOf(member), bootstrap, size, sizing, role: this.#roleOf(member) }
    const program = [process.execPath, '--conditions=@mosaik/source', join(import.meta.dirname, 'member.ts'), JSON.stringify(options)]
    const [command, ...args] = [...this.#lab.on(hostOf(member)), ...program]
    const log = openSync(`${directory}.log`, 'a')
    const child = spawn(command as string, args, { stdio: ['ignore', log, log, 'ipc'] })
    closeSync(log)
    const ended = Promise.withResolvers<void>()
    const running: Running = { child, pending: new Map(), ended: ended.promise, isStarted: false, wasReady: false }
    this.#running.set(member, running)
    child.on('error', this.#onFailure)
    child.on('message', (message: MemberMessage) => this.#receive(member, running, message))
    child.on('close', (code, signal) => {
      if (this.#running.get(member) === running)
        this.#onFailure(new Error(`member ${member} ended with ${signal ?? code}; see ${directory}.log`))
      for (const settle of running.pending.values()) settle({ error: 'killed' })
      ended.resolve()
    })
    await Promise.race([new Promise((resolve) => child.once('message', resolve)), ended.promise])
  }

  async kill(member: number, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    const running = this.#running.get(member)
    this.#running.delete(member)
    running?.child.kill(signal)
    await running?.ended
  }

  /** Lets a member close, and kills it if it has not ended in time. */
  async stop(member: number): Promise<void> {
    const child = this.#running.get(member)?.child
    const timer = setTimeout(() => {
      this.#onFailure(new Error(`member ${member} has not closed within ${STOP_MS} ms`))
      child?.kill('SIGKILL')
    }, STOP_MS)
    await this.kill(member, 'SIGTERM')
    clearTimeout(timer)
  }

  /** Stops a member for good. The spare takes its place, and its host becomes the spare, with an empty disk. */
  async retire(member: number): Promise<void> {
    await this.stop(member)
    this.#retirements.set(member, (this.#retirements.get(member) ?? 0) + 1)
    this.spare = member
  }

  /** Whether the member has been ready since its latest start. */
  wasReady(member: number): boolean {
    return this.#running.get(member)?.wasReady === true
  }

  signal(member: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running.get(member)?.child.kill(signal)
  }

  /** Drops the packets from each of `from` to each of `to`, until `heal`. */
  block(from: readonly number[], to: readonly number[]): void {
    const rule = `ip saddr { ${from.map(ipOf).join()} } ip daddr { ${to.map(ipOf).join()} } drop`
    this.#lab.run('router', `nft 'table ip cuts { chain transit { type filter hook forward priority filter; ${rule}; }; }'`)
  }

  heal(): void {
    this.#lab.run('router', 'nft delete table ip cuts')
  }

  /** The member that has won the highest term. */
  leaderOf(subject: Subject): number {
    return this.#leaders.get(subject)?.member ?? 0
  }

  /** Returns undefined, and sends nothing, if the member is not running. */
  call(member: number, request: Request): Promise<Outcome> | undefined {
    const running = this.#running.get(member)
    if (running?.isStarted !== true || !running.child.connected) return undefined
    const id = ++this.#requests
    running.child.send({ id, request }, () => {}) // if the process has ended, `close` settles the call
    return new Promise((resolve) => running.pending.set(id, resolve))
  }

  /** Lets a member run a task of `accounts.ts`, outside the history. */
  async ask(member: number, key: 'sum' | 'import'): Promise<number> {
    const outcome = await this.call(member, { subject: 'accounts', key, kind: 'weak-read', expected: 0, value: 0 })
    if (outcome !== undefined && 'result' in outcome) return outcome.result
    throw new Error(`the ${key} has failed: ${outcome?.error}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.hosts.map((member) => this.kill(member)))
    await this.#lab[Symbol.asyncDispose]()
  }

  #roleOf(host: number): MemberOptions['role'] {
    if (!this.clients.includes(host)) return this.clients.length > 0 ? 'replica' : 'member'
    return this.clients.indexOf(host) % 2 === 0 ? 'client' : 'client without copies'
  }

  #receive(member: number, running: Running, message: MemberMessage): void {
    if (message.type === 'started') running.isStarted = true
    else if (message.type === 'ready') running.wasReady = true
    else if (message.type === 'formed') this.isFormed = true
    else if (message.type === 'reply') {
      running.pending.get(message.id)?.(message.outcome)
      running.pending.delete(message.id)
    } else if (message.term > (this.#leaders.get(message.subject)?.term ?? 0)) {
      this.#leaders.set(message.subject, { member, term: message.term })
    }
  }
}
