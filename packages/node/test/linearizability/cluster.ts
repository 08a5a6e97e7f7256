import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { makeLab, publicAddress } from '../../../libp2p/test/nat/lab.ts'
import type { Lab } from '../../../libp2p/test/nat/lab.ts'
import type { MemberMessage, MemberOptions, Outcome, Request, Subject } from './messages.ts'

const hostOf = (member: number): string => `member${member}`
const ipOf = (member: number): string => publicAddress(member + 1)
const addressOf = (member: number): string => `/ip4/${ipOf(member)}/udp/4001/quic-v1`

interface Running {
  readonly child: ChildProcess
  readonly pending: Map<number, (outcome: Outcome) => void>
  readonly ended: Promise<void>
  isStarted: boolean
}

/** Members in processes of their own, each in a network namespace behind one router. Members are numbered from 0. */
export class Cluster implements AsyncDisposable {
  readonly members: readonly number[]
  /** More than half of the members. */
  readonly quorum: number
  /** Whether all members have become voters since the first start. */
  isFormed = false
  readonly #lab: Lab
  readonly #directory: string
  readonly #onFailure: (error: Error) => void
  readonly #running = new Map<number, Running>()
  readonly #leaders = new Map<Subject, { readonly member: number; readonly term: number }>()
  #requests = 0

  /** Creates the namespaces; `start` starts the members. `onFailure` is called when a process ends that was not killed. */
  static async create(size: number, directory: string, onFailure: (error: Error) => void): Promise<Cluster> {
    const members = Array.from({ length: size }, (_, i) => i)
    const lab = await makeLab(Object.fromEntries(members.map((member) => [hostOf(member), 'public'])))
    return new Cluster(members, lab, directory, onFailure)
  }

  private constructor(members: readonly number[], lab: Lab, directory: string, onFailure: (error: Error) => void) {
    this.members = members
    this.quorum = (members.length >> 1) + 1
    this.#lab = lab
    this.#directory = directory
    this.#onFailure = onFailure
  }

  /** Starts a member with the disk and the key that it had before. Resolves when it accepts calls, or has ended. */
  async start(member: number): Promise<void> {
    const directory = join(this.#directory, hostOf(member))
    const bootstrap = this.members.filter((other) => other !== member).map(addressOf)
    const options: MemberOptions = { directory, listen: addressOf(member), bootstrap, quorum: this.quorum }
    const program = [process.execPath, '--conditions=@mosaik/source', join(import.meta.dirname, 'member.ts'), JSON.stringify(options)]
    const [command, ...args] = [...this.#lab.on(hostOf(member)), ...program]
    const log = openSync(`${directory}.log`, 'a')
    const child = spawn(command as string, args, { stdio: ['ignore', log, log, 'ipc'] })
    closeSync(log)
    const ended = Promise.withResolvers<void>()
    const running: Running = { child, pending: new Map(), ended: ended.promise, isStarted: false }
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

  async kill(member: number): Promise<void> {
    const running = this.#running.get(member)
    this.#running.delete(member)
    running?.child.kill('SIGKILL')
    await running?.ended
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

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => this.kill(member)))
    await this.#lab[Symbol.asyncDispose]()
  }

  #receive(member: number, running: Running, message: MemberMessage): void {
    if (message.type === 'started') running.isStarted = true
    else if (message.type === 'formed') this.isFormed = true
    else if (message.type === 'reply') {
      running.pending.get(message.id)?.(message.outcome)
      running.pending.delete(message.id)
    } else if (message.term > (this.#leaders.get(message.subject)?.term ?? 0)) {
      this.#leaders.set(message.subject, { member, term: message.term })
    }
  }
}
