import { EventEmitter, once } from 'node:events'
import type { IQueueBackend, WorkerOptions } from 'bullmq'
import type { QueueEvent } from '../logic/events.ts'
import type { QueueState } from '../logic/queue-state.ts'
import { workDueAt } from '../logic/reads.ts'
import { type RuleTerms, isOutage } from './batches.ts'
import type { QueueHost } from './host.ts'
import { WorkerOffer } from './offer.ts'

/** BullMQ recognizes a lost connection by this message, and then tries again without an `error` event. */
function lostConnection(cause?: unknown): Error {
  return new Error('Connection is closed.', { cause })
}

export interface ConnectionInit {
  readonly host: Promise<QueueHost>
  /** Empty for a FlowProducer. */
  readonly name: string
  readonly options: Partial<WorkerOptions>
  readonly isWorker: boolean
}

/** The part of a backend that stands in for a connection to Redis: its names, its calls, its waits and its end. */
export class QueueConnection extends EventEmitter {
  readonly minimumBlockTimeout = 0.001
  readonly qualifiedName: string
  readonly keys: IQueueBackend['keys'] = {}
  closing: Promise<void> | undefined
  protected readonly init: ConnectionInit
  /** The name under which a worker holds its locks. */
  protected holder = ''
  protected offer: WorkerOffer | undefined
  /** Resolves with the function that removes this connection from the list of workers. */
  #listing: Promise<() => Promise<unknown>> | undefined
  #isListed = false
  readonly #closed = new AbortController()
  readonly #running = new Set<Promise<unknown>>()
  #blocking = new AbortController()
  #isReady = false
  /** The id that `$` stands for. */
  #eventsFrom: Promise<string> | undefined
  readonly #patiently: RuleTerms = { isPatient: () => !this.isInterrupted }

  constructor(init: ConnectionInit) {
    super()
    const { name, options, isWorker } = init
    this.init = init
    this.qualifiedName = `${options.prefix ?? 'bull'}:${name}`
    if (!isWorker) return
    this.#withHost((host) => {
      this.holder = host.newId()
      host.workers.set(this.holder, (this.offer = new WorkerOffer(host, this.qualifiedName, this.holder)))
    })
    void this.setName(this.clientName(options.name ? `:w:${options.name}` : ''))
  }

  /** Runs a rule on this queue. A worker's call waits out an outage, because BullMQ would pause for 15 s after an error. */
  protected call<R>(rule: (q: QueueState, host: QueueHost) => R, terms?: RuleTerms): Promise<R> {
    if (this.closing !== undefined) return Promise.reject(lostConnection())
    const { isWorker } = this.init
    const call: Promise<R> = this.#run(rule, isWorker ? { ...this.#patiently, ...terms } : terms).then(
      (result) => (this.#running.delete(call), result),
      (error: unknown) => {
        this.#running.delete(call)
        throw isWorker && isOutage(error) ? lostConnection(error) : error
      },
    )
    this.#running.add(call)
    return call
  }

  #run<R>(rule: (q: QueueState, host: QueueHost) => R, terms: RuleTerms | undefined): Promise<R> {
    return this.init.host.then((host) => host.batches.run(this.qualifiedName, (q) => rule(q, host), terms))
  }

  /** If the database cannot be opened, the calls report that. */
  #withHost(task: (host: QueueHost) => unknown): void {
    this.init.host.then(task, () => {}).catch(() => {})
  }

  /** BullMQ awaits this before each completion, so it keeps no rejection. It awaits it before each flow too, which must not hang. */
  async waitUntilReady(): Promise<void> {
    if (this.#isReady) return
    const host = await this.init.host
    if (!host.batches.hasCommitted) await this.#run(() => {}, this.init.name === '' ? undefined : this.#patiently)
    await this.#listing
    await this.#eventsFrom?.catch(() => {})
    if (!this.#isReady) this.emit('ready')
    this.#isReady = true
  }

  close(force: boolean = false): Promise<void> {
    return (this.closing ??= this.#close(force))
  }

  async #close(force: boolean): Promise<void> {
    this.#closed.abort()
    await this.disconnect()
    if (!force) await Promise.allSettled(this.#running)
    const withdrawn = this.offer?.withdraw()
    if (!force) await withdrawn
    this.#withHost((host) => host.workers.delete(this.holder) && host.review())
    const unlisted = this.#listing?.then((unlist) => unlist())
    if (!force) await unlisted
    this.emit('close')
  }

  disconnect(): Promise<void> {
    return this.disconnectBlocking()
  }

  async disconnectBlocking(): Promise<void> {
    this.#blocking.abort()
    void this.offer?.withdraw()
    this.#withHost(({ batches }) => batches.isIdle || batches.expire())
  }

  async reconnectBlocking(): Promise<void> {
    if (this.isInterrupted && this.closing === undefined) this.#blocking = new AbortController()
  }

  async setName(name: string): Promise<void> {
    // QueueEvents calls this first, and must see all that happens after its construction.
    if (!this.init.isWorker) this.#lastEventId().catch(() => {})
    this.#listing ??= this.init.host.then((host) => host.announce(name, this.#closed.signal)).catch(() => async () => {})
    await this.#listing
    this.#isListed = true
  }

  /** Whether the worker is closing or pausing. */
  protected get isInterrupted(): boolean {
    return this.#blocking.signal.aborted
  }

  protected get hasPendingCalls(): boolean {
    return this.#running.size > 0
  }

  /** Resolves when this connection is in the list of workers, or is interrupted. */
  protected async listed(): Promise<void> {
    if (!this.#isListed && !this.isInterrupted) await Promise.race([this.#listing, once(this.#blocking.signal, 'abort')])
  }

  /** Bull Board shows only the lines that have an `addr`. */
  async getClientList(): Promise<string[]> {
    const names = await (await this.init.host).listings()
    return [names.map((name, i) => `id=${i} addr=mosaik name=${name}`).join('\n')]
  }

  clientName(suffix: string = ''): string {
    return `${this.init.options.prefix ?? 'bull'}:${Buffer.from(this.init.name).toString('base64')}${suffix}`
  }

  toKey(type: string): string {
    return `${this.qualifiedName}:${type}`
  }

  parseNodeKey(key: string): { prefix: string; queueName: string; id: string } {
    const parts = key.split(':')
    return { id: parts.pop() as string, queueName: parts.pop() ?? '', prefix: parts.join(':') }
  }

  #lastEventId(): Promise<string> {
    return (this.#eventsFrom ??= this.call((q) => q.events.lastId, this.#patiently).catch((error: unknown) => {
      this.#eventsFrom = undefined
      throw isOutage(error) ? lostConnection(error) : error
    }))
  }

  async readEvents(id: string, ms: number): ReturnType<IQueueBackend['readEvents']> {
    if (this.isInterrupted) throw lostConnection()
    const after = id === '$' ? await this.#lastEventId() : id
    const host = await this.init.host
    let events: QueueEvent[] = []
    const dueAt = (): number => {
      if (events.length === 0) events = host.peek(this.qualifiedName)?.events.after(after) ?? []
      return events.length > 0 ? -Infinity : Infinity
    }
    await host.wait(dueAt, ms > 0 ? ms : Infinity, this.#blocking.signal)
    return events.length > 0 ? [[this.toKey('events'), events]] : null
  }

  async waitForJob(seconds: number): Promise<{ member: string; score: number } | null> {
    if (this.isInterrupted) throw lostConnection()
    const host = await this.init.host
    const dueAt = (): number => {
      const q = host.isClosing ? undefined : host.peek(this.qualifiedName)
      if (q === undefined) return Infinity
      return this.offer?.isAnswered(q) === true ? -Infinity : workDueAt(q)
    }
    await host.wait(dueAt, seconds * 1_000, this.#blocking.signal).catch(() => {}) // the request for a job reports the error
    // A score in the future keeps a closing worker from taking a job.
    return this.isInterrupted ? { member: '0', score: Infinity } : null
  }

  /** Waits for `ms`, or until the worker closes. */
  protected async rest(ms: number): Promise<void> {
    await (await this.init.host).wait(() => Infinity, ms, this.#blocking.signal)
  }
}
