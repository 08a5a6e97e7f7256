// The part of a backend that stands in for a connection to Redis: its names, its calls, its waits and its end.
import { EventEmitter, once, setMaxListeners } from 'node:events'
import type { IQueueBackend, WorkerOptions } from 'bullmq'
import type { ArgumentsOf, ResultOf, RuleName } from '../logic/calls.ts'
import { eventsIn, MISSED } from '../logic/events.ts'
import { isOutage } from '../wire.ts'
import type { QueueHost } from './host.ts'

/** The names in `queue.keys`. The first is empty. */
const KEY_NAMES =
  ' active wait waiting-children paused id delayed prioritized stalled-check completed failed stalled repeat limiter meta events pc marker de'.split(
    ' ',
  )

const HAS_MISSED = 'a QueueEvents of %s has missed removed events, so waitUntilFinished may never return; give that call a ttl'

/** Each job of a worker may listen to the signal. */
function newInterruption(): AbortController {
  const controller = new AbortController()
  setMaxListeners(0, controller.signal)
  return controller
}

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

export class QueueConnection extends EventEmitter {
  readonly minimumBlockTimeout = 0.001
  readonly qualifiedName: string
  closing: Promise<void> | undefined
  protected readonly init: ConnectionInit
  /** The name under which a worker holds its locks. */
  protected holder = ''
  #listing: Promise<void> | undefined
  #isListed = false
  readonly #closed = new AbortController()
  readonly #running = new Set<Promise<unknown>>()
  #blocking = newInterruption()
  #isReady = false
  /** The id that `$` stands for. */
  #eventsFrom: Promise<string> | undefined
  readonly #isPatient = (): boolean => !this.isInterrupted

  constructor(init: ConnectionInit) {
    super()
    const { name, options, isWorker } = init
    this.init = init
    this.qualifiedName = `${options.prefix ?? 'bull'}:${name}`
    if (!isWorker) return
    this.#withHost((host) => (this.holder = host.newId()))
    void this.setName(this.clientName(options.name ? `:w:${options.name}` : ''))
  }

  get keys(): IQueueBackend['keys'] {
    const keys: IQueueBackend['keys'] = {}
    for (const name of KEY_NAMES) keys[name] = this.toKey(name)
    return keys
  }

  /** Runs a rule on this queue. A worker's call waits out an outage, because BullMQ would pause for 15 s after an error. */
  protected call<N extends RuleName>(rule: N, ...args: ArgumentsOf<N>): Promise<ResultOf<N>> {
    if (this.closing !== undefined) return Promise.reject(lostConnection())
    const { isWorker } = this.init
    const call: Promise<ResultOf<N>> = this.#run(rule, args, isWorker).then(
      (result) => (this.#running.delete(call), result),
      (error: unknown) => {
        this.#running.delete(call)
        throw isWorker && isOutage(error) ? lostConnection(error) : error
      },
    )
    this.#running.add(call)
    return call
  }

  #run<N extends RuleName>(rule: N, args: ArgumentsOf<N>, isPatient: boolean): Promise<ResultOf<N>> {
    return this.init.host.then((host) => host.batches.run(rule, this.qualifiedName, args, isPatient ? this.#isPatient : undefined))
  }

  /** If the database cannot be opened, the calls report that. */
  #withHost(task: (host: QueueHost) => unknown): void {
    this.init.host.then(task, () => {}).catch(() => {})
  }

  /** BullMQ awaits this before each completion, so it keeps no rejection. It awaits it before each flow too, which must not hang. */
  async waitUntilReady(): Promise<void> {
    if (this.#isReady) return
    const host = await this.init.host
    if (!host.batches.hasReplied) await this.#run('metaOf', [], this.init.name !== '')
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
    if (this.init.isWorker) this.#withHost(({ held }) => held.removeAllOf(this.holder))
    if (!force && this.#listing !== undefined) await this.init.host.then((host) => host.listSettled()).catch(() => {})
    this.emit('close')
  }

  disconnect(): Promise<void> {
    return this.disconnectBlocking()
  }

  async disconnectBlocking(): Promise<void> {
    this.#blocking.abort()
    this.#withHost(({ batches }) => batches.isIdle || batches.expire())
  }

  async reconnectBlocking(): Promise<void> {
    if (this.isInterrupted && this.closing === undefined) this.#blocking = newInterruption()
  }

  async setName(name: string): Promise<void> {
    // QueueEvents calls this first, and must see all that happens after its construction.
    if (!this.init.isWorker) this.#lastEventId().catch(() => {})
    this.#listing ??= this.init.host.then((host) => host.list(name, this.#closed.signal)).catch(() => {})
    await this.#listing
    this.#isListed = true
  }

  /** Whether the worker is closing or pausing. */
  protected get isInterrupted(): boolean {
    return this.#blocking.signal.aborted
  }

  protected get interruption(): AbortSignal {
    return this.#blocking.signal
  }

  /** Resolves when this connection is in the list of workers, or is interrupted. */
  protected async listed(): Promise<void> {
    if (!this.#isListed && !this.isInterrupted) await Promise.race([this.#listing, once(this.#blocking.signal, 'abort')])
  }

  /** Bull Board shows only the lines that have an `addr`. */
  async getClientList(): Promise<string[]> {
    const names = await (await this.init.host).request({ type: 'names' })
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
    return (this.#eventsFrom ??= this.#run('lastEventId', [], true).catch((error: unknown) => {
      this.#eventsFrom = undefined
      throw isOutage(error) ? lostConnection(error) : error
    }))
  }

  async readEvents(id: string, ms: number): ReturnType<IQueueBackend['readEvents']> {
    if (this.isInterrupted) throw lostConnection()
    const after = id === '$' ? await this.#lastEventId() : id
    const host = await this.init.host
    const request = { type: 'events', queue: this.qualifiedName.toWellFormed(), after } as const
    const events = eventsIn(await host.wait(request, ms > 0 ? ms : Infinity, this.interruption), after)
    if (events[0]?.[1][1] === MISSED) host.db.endpoint.logger.warn(HAS_MISSED, this.qualifiedName)
    return events.length > 0 ? [[this.toKey('events'), events]] : null
  }

  async waitForJob(seconds: number): Promise<{ member: string; score: number } | null> {
    if (this.isInterrupted) throw lostConnection()
    const host = await this.init.host
    const [ms, request] = [seconds * 1_000, { type: 'turn', queue: this.qualifiedName.toWellFormed(), holder: this.holder }] as const
    if (host.isClosing || !(await host.db.procedures.arrival(this.interruption))) await host.rest(ms, this.interruption)
    else await host.wait(request, ms, this.interruption).catch(() => {}) // the request for a job reports the error
    // A score in the future keeps a closing worker from taking a job.
    return this.isInterrupted ? { member: '0', score: Infinity } : null
  }
}
