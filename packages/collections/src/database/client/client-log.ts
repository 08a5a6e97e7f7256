import { type CanonicalValue, createWatch, type Endpoint, type GroupId, MosaikError, type PeerId, type WatchSource } from '@mosaik/core'
import { abortable, check, deadline } from '@mosaik/core/internal'
import type { CallOptions, LineageId } from '@mosaik/raft'
import type { FeedSink, GroupClient } from '@mosaik/raft/internal'
import { type ClientSide, type CollectionLog, type Execution, GatheringLog, type LocalPart, retryTransient } from '../../host/log.ts'
import { LineageGraph } from '../../host/logic/lineage-graph.ts'
import type { MemoryBudget } from '../../host/memory-budget.ts'
import { replicaLoggerOf } from '../../host/local-copy.ts'
import type { CollectionGroup, Version } from '../../types/collection.ts'
import type { Question } from '../feed/records.ts'
import { type DatabaseCommand, transactionParts } from '../machine/commands.ts'
import type { DatabaseMachine } from '../machine/machine.ts'
import type { Slot } from '../machine/slots.ts'
import { ClientHoldings } from './holdings.ts'

export interface ClientLogInit {
  readonly endpoint: Endpoint
  readonly memory: MemoryBudget
  readonly machine: DatabaseMachine
  /** Whether the names of collections may appear in logs and in reports. */
  readonly isPublic: boolean
  use(sink: FeedSink): GroupClient
}

/** The log of a database's client. Its state machine holds only the collections that are open on this node. */
export class ClientLog extends GatheringLog implements CollectionLog, ClientSide {
  readonly id: GroupId
  readonly group = undefined
  readonly client: ClientSide = this
  readonly isEarly = false
  readonly isRebuilding = false
  readonly wakeups: WatchSource<number> = createWatch(0)
  readonly view: CollectionGroup
  readonly #init: ClientLogInit
  readonly #client: GroupClient
  readonly #holdings: ClientHoldings
  readonly #lineages = new LineageGraph()
  /** What the last wakeup has shown. */
  #shown: readonly unknown[] = []
  /** Set from the moment at which the replica has lost its leader or the state has become stale, until a strong read has succeeded. */
  #catchingUp: AbortController | undefined
  #whyStale: string | undefined
  #wasComplete = false
  /** Number of times that a collection has arrived or was closed. */
  #arrivals = 0

  constructor(init: ClientLogInit) {
    super()
    const { endpoint, machine, memory, isPublic } = init
    const logger = replicaLoggerOf(endpoint)
    const ending = new AbortController()
    this.#init = init
    this.#holdings = new ClientHoldings(endpoint, machine.state, memory, {
      ended: ending.signal,
      arrived: () => void this.#arrivals++,
      ask: (question, options) => this.#ask(question as CanonicalValue, options),
      wake: () => this.#client.wake(),
      changed: () => endpoint.clock.turn(() => this.#client.settle()),
      settled: () => this.#settled(),
      warn: (text) => logger.warn(isPublic ? '%s' : 'a copy does not fit into memory\n%s', text),
      fail: (error) => (logger.error('this client has failed: %o', error), this.#client.fail(error)),
    })
    const client = (this.#client = init.use(this.#holdings))
    this.id = client.id
    this.view = viewOf(client)
    client.view.position
      .until(() => false)
      .catch((error: unknown) => {
        ending.abort()
        this.wakeups.close(error as Error)
      })
  }

  get lineage(): LineageId | undefined {
    return this.#client.view.lineage
  }
  get term(): number {
    return this.#client.term
  }
  get level(): number {
    return this.#client.level
  }
  get applied(): number {
    return this.#client.view.position.value.index
  }
  get committed(): number {
    return this.applied
  }
  get leader(): PeerId | undefined {
    return this.#client.leader
  }
  get isOnline(): boolean {
    return this.leader !== undefined
  }
  /** On a new link, the replica makes the strong read, and the client names no leader until its copies have followed. */
  get isCaughtUp(): boolean {
    return this.isOnline && this.#catchingUp === undefined && this.#client.whyStale === undefined
  }
  get isReady(): boolean {
    return this.#wasComplete && this.#holdings.dropped === undefined
  }
  get missing(): string | undefined {
    return this.isOnline ? (this.#client.whyStale ?? this.#holdings.missing(this.#init.isPublic)) : this.#client.missing()
  }
  get replica(): PeerId | undefined {
    return this.#client.replica
  }
  get feedLineage(): LineageId | undefined {
    return this.#client.feedLineage
  }
  get isReader(): boolean {
    return this.#client.isReader
  }
  get setbacks(): number {
    return this.#client.setbacks
  }
  get error(): Error | undefined {
    const { ended } = this.#client
    if (ended !== undefined) return MosaikError.is(ended, 'ERR_CLOSED') ? undefined : ended
    return this.#holdings.dropped
  }
  get isFull(): boolean {
    return this.#client.isFull
  }
  get hasCopies(): boolean {
    return this.#holdings.prefersFollower
  }
  get lacksCopy(): boolean {
    return this.#holdings.lacksCopy
  }
  get route(): CollectionLog['route'] {
    return this.#client.route
  }
  get now(): number {
    return this.#holdings.now
  }

  allowReads(): void {}

  open(slot: Slot, wantsCopy: boolean): LocalPart {
    return this.#holdings.open(slot, wantsCopy)
  }

  arrival(): () => boolean {
    return this.#holdings.arrival()
  }

  hurry(): void {
    if (this.isOnline) this.#holdings.hurry()
  }

  countFailure(call: 'command' | 'query', error: MosaikError): void {
    this.#client.metrics.failed(call, error)
  }

  release(slot: Slot): void {
    if (this.#client.ended === undefined) this.#holdings.close(slot)
  }

  list(options: CallOptions | undefined): Promise<CanonicalValue> {
    return this.#ask([null, null] satisfies Question, options)
  }

  room(slot: Slot, maxBytes: number, options: CallOptions): Promise<CanonicalValue> {
    return this.#ask([slot.address, null, maxBytes] satisfies Question, options)
  }

  compare(version: Version): 'reached' | 'ahead' | 'never' {
    return this.#lineages.compare(version, { lineage: this.lineage, index: this.applied })
  }

  execute(command: DatabaseCommand, options?: CallOptions): Execution {
    this.sendGathered()
    const slots = (transactionParts(command) ?? [command]).flatMap(({ to }) => to ?? [])
    const parts = command.to === undefined && command.method === 'drop' ? (command.args as string[]) : slots.map(({ identity }) => identity)
    const mustWait = (): boolean => slots.some((slot) => this.#holdings.partOf(slot)?.isOnline === false)
    const needsRoom = !this.#init.memory.jobCredit.hasPaid(command.args)
    return this.#client.execute(command, options, { parts, mustWait, needsRoom }) as Execution
  }

  async read(options?: CallOptions, hasArrived?: () => boolean): Promise<void> {
    const { clock } = this.#init.endpoint
    const began = clock.monotonic()
    await this.#ask(null, options)
    if (hasArrived === undefined || hasArrived()) return
    const left = began + check.duration('timeout', options?.timeout, { default: 15_000 }) - clock.monotonic()
    const late = (): Error => {
      const error = new MosaikError('ERR_OFFLINE', `the query timed out: ${this.missing ?? 'a copy has not arrived yet'}`)
      this.countFailure('query', error)
      return error
    }
    const arrival = (signal: AbortSignal): Promise<unknown> => this.wakeups.until(hasArrived, { signal })
    await deadline(clock, Math.max(0, left), arrival, late, options?.signal && { signal: options.signal })
  }

  close(): Promise<void> {
    this.sendGathered()
    return this.#client.close()
  }

  protected beforeFlush(task: () => void): void {
    this.#client.beforeFlush(task)
  }

  #ask(question: CanonicalValue, options: CallOptions | undefined): Promise<CanonicalValue> {
    this.sendGathered()
    return this.#client.ask(question, options)
  }

  /** A replica that knows a leader again may still lack writes. */
  #catchUp(): void {
    this.#catchingUp?.abort()
    const { signal } = (this.#catchingUp = new AbortController())
    const done = (): void => {
      if (signal.aborted) return
      this.#catchingUp = undefined
      this.#settled()
    }
    // This rejects when a later read replaces it, or when the client ends.
    retryTransient(this.#init.endpoint.clock, () => this.#client.ask(null, { signal }), signal, signal).then(done, () => {})
  }

  #settled(): void {
    const { lineage, applied, leader, term } = this
    if (leader === undefined && this.#shown[2] !== undefined && this.replica !== undefined) this.#catchUp()
    const { whyStale } = this.#client
    if (whyStale !== undefined && whyStale !== this.#whyStale) this.#catchUp()
    this.#whyStale = whyStale
    this.#wasComplete ||= this.missing === undefined
    if (this.#arrivals !== this.#shown[4]) this.#client.unblock()
    const shown = [lineage, applied, leader, term, this.#arrivals, this.isCaughtUp]
    const { origin } = this.#client
    if (lineage !== undefined && lineage !== this.#shown[0]) this.#lineages.entered(lineage, origin.parent, origin.shared ?? origin.fork)
    if (this.#init.machine.state.touched.size === 0 && shown.every((each, i) => each === this.#shown[i])) return
    this.#shown = shown
    this.wakeups.set(this.wakeups.value + 1)
    this.#client.wake() // the replica may have to be told of keys that are no longer followed
  }
}

/** Returns the group as a client's programs see it. The client is no member, and has no bonds. */
function viewOf(client: GroupClient): CollectionGroup {
  const { id, when, view } = client
  const { committed, position, members, bonds } = view
  return {
    ...{ id, when, committed, position, members, bonds, isLeader: false },
    get lineage() {
      return view.lineage
    },
    get leader() {
      return client.leader
    },
    get isOnline() {
      return client.leader !== undefined
    },
    get term() {
      return client.term
    },
    get level() {
      return client.level
    },
    status: () => client.status(),
    events: (options) => client.events(options),
    transferLeadership: (peer) => client.steer('transfer', peer),
    recover: () => client.steer('recover'),
    upgrade: async (options) => {
      options?.signal?.throwIfAborted()
      await abortable(client.steer('upgrade'), options?.signal)
    },
  }
}
