import { createWatch, type Duration, MosaikError, shortId, uniqueId } from '@mosaik/core'
import { Alarm, check, closedError, timeSlice } from '@mosaik/core/internal'
import type { LineageId } from '@mosaik/raft'
import { keyText } from '../../logic/keys/key-text.ts'
import type { ConsumerWakeups, WokenConsumer } from './consumer-wakeups.ts'
import { MAX_CURSORS, type TopicCursor, type TopicState } from './state.ts'
import type { WorkLoop } from '../../types/retention.ts'
import type { TopicConsumeOptions, TopicEntry } from './types.ts'
import type { Lease } from '../../host/time/lease-keeper.ts'
import { isOutOfRoom } from '../../host/memory-budget.ts'
import { type LocalCopy, isCreationRefused, NO_TIMEOUT_MS } from '../../host/local-copy.ts'

/** Time after an entry was handled at which the cursor is stored, ms. */
const STORE_AFTER_MS = 250
const FIRST_RETRY_MS = 1_000
const MAX_RETRY_MS = 60_000
/** Pause after a claim that was refused, ms. */
const CLAIM_AGAIN_MS = 50
/** Pause after a database has refused to create the topic, ms. */
const REFUSED_MS = 1_000
/** Minimum time that `close` waits for the cursor to be stored, ms. */
const LAST_STORE_MS = 1_000
/** Maximum of that wait, however long the timeout of `close` is, ms. */
const MAX_LAST_STORE_MS = 4_000

export type EntryHandler<T> = (entry: TopicEntry<T> & { readonly signal: AbortSignal }) => unknown

export interface ConsumerInit<T> {
  readonly replica: LocalCopy<TopicState<T>>
  readonly wakeups: ConsumerWakeups<T>
  readonly cursor: string
  readonly from: number | undefined
  readonly handler: EntryHandler<T>
  readonly attempts: number
  readonly onFailure: TopicConsumeOptions<T>['onFailure']
  /** Number of the consumer among those of its handle. */
  readonly number: number
  takeLease(): Lease
  /** Called when the consumer has closed and no longer needs its lease. */
  ended(): void
}

/** A period in which a consumer owns the cursor, under one lease and in one lineage. */
interface Turn {
  readonly lease: Lease
  readonly lineage: LineageId | undefined
  /** The handler's signal. */
  readonly signal: AbortSignal
  /** Cancels the turn's pending commands. */
  readonly commands: AbortController
  /** The cursor's `seeks` when the consumer last took over its position. */
  seeks: number
  /** Position after the last entry that was handled. */
  position: number
  /** Number of failed attempts at the next entry. */
  failures: number
}

/** The argument of a handler. */
class DeliveredEntry<T> implements TopicEntry<T> {
  readonly position: number
  readonly value: T
  readonly missed: number
  readonly appendedAt: number | undefined
  readonly #turn: Turn

  constructor(turn: Turn, position: number, value: T, appendedAt: number | undefined) {
    this.position = position
    this.value = value
    this.missed = position - turn.position
    this.appendedAt = appendedAt
    this.#turn = turn
  }

  get signal(): AbortSignal {
    void this.#turn.lease.signal // checks the clock, and aborts both signals if the lease has run out
    return this.#turn.signal
  }
}

/** Returns the name of a cursor for logs and metrics. A topic with a secret shows only a hash of it. */
export function publicCursorName({ name, publicName }: LocalCopy<unknown>, cursor: string): string {
  return name === publicName ? cursor : shortId(uniqueId(`${name} ${cursor}`))
}

/** Warns if a cursor, or else a `read` loop, is at a position beyond the end. The replica must be current. */
export function warnBeyondEnd<T>(replica: LocalCopy<TopicState<T>>, position: number, cursor?: string): void {
  const { end } = replica.machine.state.log
  if (position <= end) return
  replica.warn(
    'position %d is beyond the end of the topic (%d), so the next %d entries are skipped; unless that is intended, use a position up to the end\nby %s',
    position,
    end,
    position - end,
    cursor === undefined ? 'a read loop' : `the cursor ${JSON.stringify(publicCursorName(replica, cursor))}`,
  )
}

/** Returns a function that says whether the program may get the entry at a position. Entries that arrive together share one wait. */
export function entryArrivals<T>(replica: LocalCopy<TopicState<T>>): (position: number) => boolean {
  let arrived: { readonly end: number; mayDeliver(): boolean } | undefined
  return (position) => {
    const { end } = replica.machine.state.log
    if (position >= end) return false
    if (arrived === undefined || position >= arrived.end) arrived = { end, mayDeliver: replica.arrival() }
    return arrived.mayDeliver()
  }
}

/** One call of `consume`. It waits until the cursor is free, claims it, and then passes entries to the handler. */
export class TopicConsumer<T> implements WorkLoop {
  readonly #init: ConsumerInit<T>
  readonly #state: TopicState<T>
  readonly #key: string
  /** The cursor's name in log lines. */
  readonly #publicName: string
  readonly #wakeups = createWatch(0)
  /** Aborts when `close` no longer waits for the handler. */
  readonly #abandoned = new AbortController()
  readonly #ended = new AbortController()
  readonly #wakeAlarm: Alarm
  readonly #storeAlarm: Alarm
  readonly #woken: WokenConsumer
  /** The position of the entry for which the consumer waits in its turn. */
  #awaited: number | undefined
  #from: number | undefined
  /** The replica's `drops` when it was first current. `#from` does not apply to a topic that is created after a drop. */
  #drops: number | undefined
  /** The lease under which the cursor is, or may be, claimed. */
  #lease: Lease | undefined
  #turn: Turn | undefined
  #isHandling = false
  #hasSeenEntries = false
  /** Monotonic time at which `close` stops waiting. `Infinity` until `close` is called. */
  #closeBy = Infinity
  #closing: Promise<void> | undefined

  constructor(init: ConsumerInit<T>) {
    const { replica } = init
    this.#init = init
    this.#state = replica.machine.state
    this.#key = keyText(init.cursor)
    this.#publicName = publicCursorName(replica, init.cursor)
    this.#from = init.from
    this.#wakeAlarm = new Alarm(replica.clock, this.#ended.signal, () => this.#wake())
    this.#storeAlarm = new Alarm(replica.clock, this.#ended.signal, () => this.#storeProgress())
    this.#woken = { key: this.#key, onChange: () => this.#onChange() }
    init.wakeups.add(this.#woken)
    // `from` was a position in the lineage that has ended. In the other lineage, it could lie behind unseen entries.
    replica.onReplaced((cause) => {
      if (cause !== 'superseded') return
      if (this.#hasSeenEntries) this.#from = undefined
      this.#drops = undefined
    }, this.#ended.signal)
    replica.signal.addEventListener('abort', () => void this.close({ timeout: 0 }), { signal: this.#ended.signal })
    this.#run().catch((error: unknown) => this.#fail(error))
  }

  needsLease(id: string): boolean {
    return this.#lease?.id === id
  }

  async close(options?: { timeout?: Duration }): Promise<void> {
    const timeout = check.duration('timeout', check.options('options', options).timeout, { default: '4s' })
    this.#closeBy = Math.min(this.#closeBy, this.#now() + timeout)
    this.#wake()
    await (this.#closing ??= this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  get #isClosing(): boolean {
    return this.#closeBy !== Infinity
  }

  get #lacksCopy(): boolean {
    return this.#init.replica.log.client?.lacksCopy === true
  }

  get #cursor(): TopicCursor | undefined {
    return this.#state.cursors.get(this.#key)
  }

  async #run(): Promise<void> {
    const { replica } = this.#init
    for (let hasWarned = false; !this.#isClosing;) {
      try {
        await replica.retry(() => this.#takeTurn(), this.#abandoned.signal)
        hasWarned = false
      } catch (error) {
        if (!isCreationRefused(error)) throw error
        if (!hasWarned) replica.warn('a consumer waits\ncursor %j: %s', this.#publicName, error.message)
        hasWarned = true
        this.#lease = undefined
        await this.#pause(REFUSED_MS, () => this.#isClosing)
      }
    }
  }

  async #takeTurn(): Promise<void> {
    const { replica, cursor, number } = this.#init
    await this.#untilFree()
    if (this.#isClosing) return
    const lease = (this.#lease = this.#init.takeLease())
    const { lineage } = replica.log
    const limits = { timeout: NO_TIMEOUT_MS, signal: lease.signal }
    const from = this.#from
    const { result: isActive } = await replica.execute<boolean>('claim', [cursor, lease.id, number, from ?? null], limits)
    this.#noteDrop()
    // The claim has followed a drop, and has put the cursor at a position of the old topic.
    if (isActive && from !== this.#from && from === this.#cursor?.position) await replica.execute('seek', [cursor, 0], limits)
    if (isActive) {
      await lease.ready()
      if (!this.#isClosing) await this.#deliver(lease, lineage)
    } else if (!this.#isClosing) {
      this.#lease = undefined
      await this.#pause(CLAIM_AGAIN_MS, () => this.#isClosing)
    }
  }

  /** Waits until the cursor can be claimed, or the consumer closes. */
  async #untilFree(): Promise<void> {
    const { replica } = this.#init
    let hasWarned = false
    await this.#until(() => {
      if (this.#isClosing || !replica.isOnline || this.#lacksCopy) return this.#isClosing
      this.#noteDrop()
      if (this.#state.hasRoomFor(this.#key)) return this.#state.ownerOf(this.#cursor) === undefined || this.#isOwner()
      if (hasWarned) return false
      hasWarned = true
      replica.warn(
        'the topic already has %d cursors, so the consumer of a new cursor waits; remove unused cursors with seek(name, undefined)\ncursor: %j',
        MAX_CURSORS,
        this.#publicName,
      )
      return false
    })
  }

  #noteDrop(): void {
    const { drops } = this.#init.replica
    if ((this.#drops ??= drops) !== drops) this.#from = undefined
  }

  #isOwner(): boolean {
    const owner = this.#cursor?.owner
    return owner !== undefined && owner.lease === this.#lease?.id && owner.consumer === this.#init.number && !this.#lease.signal.aborted
  }

  /** Passes entries to the handler until the consumer closes, loses its lease or a copy, or its node enters another lineage. */
  async #deliver(lease: Lease, lineage: LineageId | undefined): Promise<void> {
    const { replica, handler, cursor } = this.#init
    const slice = timeSlice(replica.clock)
    const signal = AbortSignal.any([lease.signal, this.#abandoned.signal])
    const turn: Turn = { lease, lineage, signal, commands: new AbortController(), seeks: -1, position: 0, failures: 0 }
    const isOver = (): boolean => this.#isClosing || this.#lacksCopy || replica.log.lineage !== lineage || !this.#isOwner()
    const isMoved = (): boolean => this.#cursor?.seeks !== turn.seeks
    const hasArrived = entryArrivals(replica)
    const onLost = (): void => (turn.commands.abort(), this.#wake())
    this.#turn = turn
    lease.signal.addEventListener('abort', onLost, { signal: turn.commands.signal })
    // `next` is ahead of `turn.position` by the entries that retention has removed before they were handled.
    for (let next = 0; ;) {
      if (slice.isOver) await slice.next()
      if (isOver()) break
      if (isMoved()) {
        const { seeks, position } = this.#cursor as TopicCursor
        Object.assign(turn, { seeks, position, failures: 0 })
        next = position
        warnBeyondEnd(replica, position, cursor)
      }
      const { start } = this.#state.log
      if (next < start) {
        replica.metrics.counter('topic.missed').add(start - next)
        next = start
        turn.failures = 0
      }
      if (!hasArrived(next) || replica.isHeld) {
        await this.#awaitEntry(next, () => (hasArrived(next) && !replica.isHeld) || isMoved() || isOver())
        continue
      }
      this.#isHandling = this.#hasSeenEntries = true
      let entry: DeliveredEntry<T> | undefined
      let isDone = true
      try {
        entry = new DeliveredEntry(turn, next, this.#state.valueAt(next), this.#state.log.timeAt(next))
        const handling = handler(entry)
        if (handling !== undefined) await Promise.resolve(handling)
      } catch (error) {
        isDone = await this.#onFailure(turn, next, entry, error)
      }
      this.#isHandling = false
      if (isDone) {
        turn.position = ++next
        turn.failures = 0
        this.#storeAlarm.ringBy(this.#now() + STORE_AFTER_MS)
      } else await this.#pause(retryDelay(turn.failures), () => isMoved() || isOver())
    }
    if (this.#lacksCopy && !this.#isClosing) await this.#release()
    if (this.#isClosing) return this.#wake()
    this.#turn = undefined
    turn.commands.abort()
  }

  async #awaitEntry(position: number, isDone: () => boolean): Promise<void> {
    this.#awaited = position
    try {
      await this.#until(isDone)
    } finally {
      this.#awaited = undefined
      this.#init.wakeups.rouse(this.#woken)
    }
  }

  /** See `WokenConsumer`. */
  #onChange(): boolean {
    // A position means something else in another lineage, so it must not be stored there.
    if (this.#turn !== undefined && this.#turn.lineage !== this.#init.replica.log.lineage) this.#turn.commands.abort()
    this.#wake()
    return this.#awaited !== undefined && this.#awaited >= this.#state.log.end
  }

  #storeProgress(): void {
    const turn = this.#turn
    if (turn === undefined || this.#abandoned.signal.aborted) return
    // A failure needs no report: the turn has ended, and the entries after the last stored position are delivered again.
    this.#store(turn.lease, turn, false).catch(() => {})
  }

  /** Stores the position that `turn` has reached, if there is a turn. `isLast` frees the cursor for other consumers. */
  #store(lease: Lease, turn: Turn | undefined, isLast: boolean): Promise<unknown> {
    const { replica, cursor, number } = this.#init
    const reached = turn === undefined || turn.seeks < 0 ? [0, null] : [turn.seeks, turn.position]
    const limits = { timeout: NO_TIMEOUT_MS, signal: turn?.commands.signal ?? lease.signal }
    return replica.execute('store', [cursor, lease.id, number, ...reached, isLast], limits)
  }

  async #close(): Promise<void> {
    const { replica, cursor } = this.#init
    await this.#until(() => !this.#isHandling || this.#hasPassed(this.#closeBy))
    this.#abandoned.abort(closedError(`the consumer of the cursor ${JSON.stringify(cursor)}`))
    let isReleased = false
    const released = this.#release().then(() => ((isReleased = true), this.#wake()))
    const earliest = this.#now() + LAST_STORE_MS
    this.#closeBy = Math.min(this.#closeBy, this.#now() + MAX_LAST_STORE_MS)
    const isPointless = (): boolean => replica.signal.aborted || (this.#turn === undefined && !replica.log.isOnline)
    await this.#until(() => isReleased || isPointless() || this.#hasPassed(Math.max(earliest, this.#closeBy)))
    // If the leader is slow to reply, the release continues after `close` has returned.
    void released.then(() => {
      this.#turn?.commands.abort()
      this.#ended.abort()
      this.#init.wakeups.delete(this.#woken)
      this.#init.ended()
    })
  }

  /** Stores the position for the last time, and frees the cursor. Never rejects. */
  async #release(): Promise<void> {
    const lease = this.#lease
    if (lease === undefined || lease.signal.aborted) return
    // If a change of lineage cancels the first command, the second one frees the cursor without storing a position. If
    // both fail, the lease has ended, which frees the cursor too.
    await this.#store(lease, this.#turn, true)
      .catch(() => this.#store(lease, undefined, true))
      .catch(() => {})
  }

  #fail(error: unknown): void {
    if (!this.#isClosing && !MosaikError.is(error, 'ERR_CLOSED'))
      this.#init.replica.logError('a consumer has stopped\ncursor %j: %o', this.#publicName, error)
    void this.close({ timeout: 0 })
  }

  /** Reports a failed attempt, and returns whether the entry is skipped. `entry` is undefined if its codec has thrown. */
  async #onFailure(turn: Turn, position: number, entry: DeliveredEntry<T> | undefined, error: unknown): Promise<boolean> {
    const { replica, attempts, onFailure } = this.#init
    const isAborted = (): boolean => turn.lease.signal.aborted || turn.signal.aborted
    // Other nodes can read the first line of a warning, and the error may quote the entry.
    const warn = (text: string, cause: unknown, ...numbers: number[]): void =>
      replica.warn(`${text}\ncursor %j: %o`, position, ...numbers, this.#publicName, cause)
    if (isAborted()) return false
    if (this.#isClosing) {
      warn('a handler failed at position %d while its consumer was closing; the next consumer gets that entry again', error)
      return false
    }
    // A lack of room is not the entry's fault, and would otherwise skip every entry.
    if (!isOutOfRoom(error)) turn.failures++
    const isFinal = turn.failures >= attempts
    const seconds = retryDelay(turn.failures) / 1_000
    if (isFinal) warn('a handler failed at position %d in the last of %d attempts, so that entry is skipped', error, attempts)
    else warn('a handler failed at position %d, and gets that entry again in %d s; to skip the entry, seek past it', error, seconds)
    try {
      if (entry !== undefined) await onFailure?.(entry, error, { isFinal })
    } catch (thrown) {
      warn('onFailure has thrown for the entry at position %d', thrown)
      if (this.#isClosing) return false
    }
    if (!isFinal || isAborted()) return false
    replica.metrics.counter('topic.skipped').add()
    return true
  }

  #pause(ms: number, isCutShort: () => boolean): Promise<unknown> {
    const end = this.#now() + ms
    return this.#until(() => isCutShort() || this.#hasPassed(end))
  }

  /** Whether the monotonic time `at` has been reached. If not, the waits of `#until` are checked again at that time. */
  #hasPassed(at: number): boolean {
    if (this.#now() >= at) return true
    this.#wakeAlarm.ringBy(at)
    return false
  }

  #until(holds: () => boolean): Promise<unknown> {
    return this.#wakeups.until(holds)
  }

  #wake(): void {
    this.#wakeups.set(this.#wakeups.value + 1)
  }

  #now(): number {
    return this.#init.replica.clock.monotonic()
  }
}

function retryDelay(failures: number): number {
  return Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** Math.max(0, failures - 1))
}
