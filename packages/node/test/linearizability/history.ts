import { setTimeout as sleep } from 'node:timers/promises'
import type { Prng } from '@mosaik/core'
import type { Cluster } from './cluster.ts'
import { JOBS, SUBJECTS } from './messages.ts'
import type { Request, Subject } from './messages.ts'

/** Keys of each subject. Few enough for calls to collide, and enough to spread the open calls, each of which doubles the checker's search. */
const KEYS = 12
/** Mean pause between two calls of a loop, ms. */
const PAUSE_MS = 80
/** A reader sends its next call after this time even without a reply, so that a stopped member finds fresh reads when it continues. */
const READ_PATIENCE_MS = 1_500
/** Unanswered reads of one reader; it waits when it has this many. */
const MAX_OPEN_READS = 6
/** Time after a fault within which every member must acknowledge a write. */
const RESUME_MS = 60_000

/** A call as the checker reads it. Times are microseconds of this process's clock, taken before sending and after receiving. */
export interface Call extends Request {
  readonly member: number
  readonly call: number
  /** Both are absent if the outcome is unknown. */
  readonly return?: number
  readonly result?: number
}

const now = (): number => Math.round(performance.now() * 1_000)

/** Runs loops of calls on the clients of a cluster, or else on its members, and records the calls. */
export class History {
  readonly calls: Call[] = []
  readonly #cluster: Cluster
  readonly #prng: Prng
  readonly #loops: Promise<void>[] = []
  /** The newest value written to each key, which `cas` expects. */
  readonly #latest = new Map<string, number>()
  #values = 0
  #hotKey = 0
  #isStopped = false

  constructor(cluster: Cluster, prng: Prng) {
    this.#cluster = cluster
    this.#prng = prng
    for (const member of cluster.clients.length > 0 ? cluster.clients : cluster.hosts) {
      this.#loops.push(this.#writeHotKey(member))
      for (const subject of SUBJECTS)
        this.#loops.push(this.#write(member, subject), this.#read(member, subject, 'weak-read'), this.#read(member, subject, 'read'))
    }
  }

  /** Resolves when every caller has acknowledged a new write to all subjects. Rejects if one does not in time. */
  async resumed(signal: AbortSignal): Promise<void> {
    const [since, from] = [now(), this.calls.length]
    const waiting = new Set(this.#cluster.callers.flatMap((member) => SUBJECTS.map((subject) => `${subject} on member ${member}`)))
    while (waiting.size > 0) {
      if (now() - since > RESUME_MS * 1_000) throw new Error(`no write was acknowledged for ${RESUME_MS} ms by ${[...waiting].join(', ')}`)
      await sleep(100, undefined, { signal })
      for (const { subject, member, kind, call, result } of this.calls.slice(from)) {
        if (kind === 'swap' && call > since && result !== undefined) waiting.delete(`${subject} on member ${member}`)
      }
    }
  }

  /** Removes every key, which reveals its last value. Rejects if the jobs have a wrong sum. */
  async drain(): Promise<void> {
    const member = this.#cluster.callers[0] as number
    const sum = await this.#cluster.ask(member, 'sum')
    if (sum !== JOBS) throw new Error(`${JOBS} jobs have added ${sum}`)
    for (const subject of SUBJECTS) {
      for (let i = 0; i < KEYS; i++) await this.#call(member, { subject, key: `${subject}/${i}`, kind: 'swap', expected: 0, value: 0 })
    }
  }

  /** Resolves when all calls are recorded. Stopped members must be continued or killed for that. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  async #write(member: number, subject: Subject): Promise<void> {
    while (!this.#isStopped) {
      const key = this.#drawKey(subject)
      const draw = this.#prng.float()
      const expected = this.#latest.get(key) ?? 0
      await this.#call(member, { subject, key, kind: draw < 0.6 ? 'swap' : 'cas', expected, value: draw < 0.1 ? 0 : ++this.#values })
      await this.#pause()
    }
  }

  /** All callers swap one key in bursts of transactions, which form chains. After a failure they move to a new key, to bound the search. */
  async #writeHotKey(member: number): Promise<void> {
    while (!this.#isStopped) {
      const [number, from] = [this.#hotKey, this.calls.length]
      const key = `map/hot ${number}`
      await Promise.all(
        Array.from({ length: 4 }, () => this.#call(member, { subject: 'map', key, kind: 'swap', expected: 0, value: ++this.#values })),
      )
      if (this.calls.slice(from).some((call) => call.key === key && call.result === undefined))
        this.#hotKey = Math.max(this.#hotKey, number + 1)
      await this.#pause()
    }
  }

  async #read(member: number, subject: Subject, kind: 'read' | 'weak-read'): Promise<void> {
    const open = new Set<Promise<unknown>>()
    while (!this.#isStopped) {
      const read: Promise<unknown> = this.#call(member, { subject, key: this.#drawKey(subject), kind, expected: 0, value: 0 }).then(() =>
        open.delete(read),
      )
      open.add(read)
      await Promise.race(open.size < MAX_OPEN_READS ? [read, sleep(READ_PATIENCE_MS)] : open)
      await this.#pause()
    }
    await Promise.all(open)
  }

  async #call(member: number, request: Request): Promise<void> {
    const call = now()
    const outcome = await this.#cluster.call(member, request)
    if (outcome === undefined) return
    const isWrite = request.kind === 'swap' || request.kind === 'cas'
    if ('result' in outcome) {
      this.calls.push({ ...request, member, call, return: now(), result: outcome.result })
      if (request.kind === 'swap' || (isWrite && outcome.result === 1)) this.#latest.set(request.key, request.value)
    } else if (isWrite && outcome.error !== 'ERR_OFFLINE') {
      // ERR_OFFLINE promises that the write has no effect. It is left out, so the checker rejects the history if its value appears.
      this.calls.push({ ...request, member, call })
    }
  }

  #drawKey(subject: Subject): string {
    return `${subject}/${Math.floor(this.#prng.float() * KEYS)}`
  }

  #pause(): Promise<void> {
    return sleep(2 * PAUSE_MS * this.#prng.float())
  }
}
