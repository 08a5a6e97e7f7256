import type { Clock, PeerId } from '@mosaik/core'
import type { Effect, SendEffect } from '../../logic/effects.ts'
import { entryCountOf, sizeOf } from '../../logic/entry.ts'
import type { Event } from '../../logic/events.ts'
import type { Proposal } from '../../logic/messages.ts'

/**
 * Maximum number of entries and bytes that are proposed in one step, that is, in one event passed to the Raft core.
 * Further proposals go into the next step. A single proposal that exceeds a limit gets a step of its own.
 *
 * Both limits are far below what fits into one network frame or one write to the log.
 */
const MAX_STEP_ENTRIES = 4_096
const MAX_STEP_BYTES = 1024 * 1024
/**
 * Time budget for processing append messages in one event-loop iteration, ms. Further appends wait for the next
 * iteration. Without this budget, a member that is catching up would block the event loop, because it receives many
 * appends and applies each one synchronously.
 */
const APPEND_MS = 4
/**
 * Maximum number of queued events that may be postponed to the next event-loop iteration. A longer queue is processed
 * at once, so that it cannot keep growing.
 */
const MAX_POSTPONED = 256
/**
 * Number of event-loop iterations by which a leader delays a heartbeat that only announces a new commit index.
 *
 * The application often makes another call in that time. The resulting append carries the commit index too, so the
 * heartbeat need not be sent at all. If calls are already waiting to be proposed, such an append is about to follow, so
 * the delay starts again.
 */
const NOTIFY_ITERATIONS = 3

/** The part of the Raft core that a runner needs. */
export interface SteppedCore {
  step(event: Event, wallTime?: number): readonly Effect[]
}

/**
 * The application's pending calls on this member. A leader uses them to predict whether it will soon send another
 * append.
 */
export interface OwnCalls {
  readonly size: number
  /** Whether new calls are queued, and a task has been scheduled that will propose them. */
  readonly isFlushDue: boolean
}

export interface RunnerInit {
  readonly wallTime?: (() => number) | undefined
  readonly core: SteppedCore
  readonly clock: Clock
  readonly send: (effect: SendEffect) => void
  /** Runs a task later in this event-loop iteration, after the links have sent the pending frames. */
  readonly afterSends: (task: () => void) => void
  readonly calls: OwnCalls
  /** Called before each step. If it returns events, they take the place of `event` in the queue. */
  readonly intercept?: (event: Event) => readonly Event[] | undefined
  /** Executes any effect other than a send. */
  readonly perform: (effect: Exclude<Effect, SendEffect>) => void
  /**
   * Called when the Raft core becomes active. Handling any event counts as activity, except a tick that produces no
   * effects.
   *
   * After one call, further activity does not trigger this callback until `takeActivity` has been called.
   */
  readonly onActivity?: () => void
  /** Called after each step of the core, before its effects are executed. */
  readonly onStep?: () => void
  /** Called when a step or an effect throws, which fails the group on this node. */
  readonly onError: (error: unknown) => void
}

/**
 * Drives one Raft core: collects the events of an event-loop iteration, steps the core through them in order, and
 * dispatches the effects. Some messages, such as votes and acknowledgements, depend on a write. They are held until
 * that write is durable.
 */
export class Runner {
  readonly #init: RunnerInit
  #events: Event[] = []
  /**
   * The batch of events that the core is processing now. If `withdraw` discards one of them before its turn, that event
   * is added to `#withdrawn` and skipped.
   */
  #stepping: readonly Event[] = []
  readonly #withdrawn = new Set<Event>()
  #scheduled = false
  #running = false
  /** Time at which this event-loop iteration handled its first append. */
  #firstAppendAt: number | undefined
  #stopped = false
  /**
   * Whether the member is closing. Events may normally be postponed to the next event-loop iteration, but not while
   * this is true. A closing member may be stopped before that iteration, and the postponed events would be lost.
   */
  #isClosing = false
  #hasActivity = true
  #durable = 0
  /** Number of bytes, and of entries, in the most recently queued `propose` event. */
  #proposedBytes = 0
  #proposedEntries = 0
  /** Messages that wait for a write to become durable, in the order of their writes. */
  #held: SendEffect[] = []
  readonly #notifier: CommitNotifier

  constructor(init: RunnerInit) {
    this.#init = init
    this.#notifier = new CommitNotifier(init.clock, (effect) => this.#send(effect), init.calls)
  }

  /** Queues an event. It is processed at the end of this event-loop iteration. */
  submit(event: Event): void {
    if (this.#stopped) return
    this.#events.push(event)
    if (event.type === 'close') this.#isClosing = true
    if (!this.#running) this.#schedule()
  }

  /**
   * Queues proposals. Consecutive proposals share one step of the Raft core, up to a size limit. On a follower, each
   * step becomes one forwarded message. On a leader, it becomes one write.
   */
  propose(proposals: readonly Proposal[]): void {
    for (const proposal of proposals) {
      const bytes = sizeOf(proposal.data)
      const entries = entryCountOf(proposal.data)
      const last = this.#events.at(-1)
      const gathered = last?.type === 'propose' ? (last.proposals as Proposal[]) : undefined
      this.#proposedBytes += bytes
      this.#proposedEntries += entries
      if (gathered !== undefined && this.#proposedEntries <= MAX_STEP_ENTRIES && this.#proposedBytes <= MAX_STEP_BYTES) {
        gathered.push(proposal)
      } else {
        this.submit({ type: 'propose', proposals: [proposal] })
        this.#proposedBytes = bytes
        this.#proposedEntries = entries
      }
    }
  }

  /**
   * Discards all proposals that the Raft core has not processed yet. Called when the leader changes, before all pending
   * proposals are submitted again in order.
   *
   * Keeping them could change the order. For example, the old leader has lost proposal 1, and proposal 2 is still
   * queued here. Proposal 2 would then reach the new leader before proposal 1 is submitted again.
   */
  withdraw(): void {
    for (const event of this.#stepping) if (event.type === 'propose') this.#withdrawn.add(event)
    this.#events = this.#events.filter(({ type }) => type !== 'propose')
  }

  /** Called when the write with this sequence number and all earlier writes are durable. */
  stored(write: number): void {
    this.#durable = write
    this.submit({ type: 'stored', write })
  }

  /** Returns whether there was any activity since the previous call. */
  takeActivity(): boolean {
    const had = this.#hasActivity
    this.#hasActivity = false
    return had
  }

  /** Stops processing events and sending messages for good. */
  stop(): void {
    this.#stopped = true
    this.#events = []
    this.#held = []
    this.#notifier.clear()
  }

  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    this.#init.clock.turn(() => {
      this.#scheduled = false
      this.#run()
    })
  }

  /**
   * Postpones the events in `rest` to the next event-loop iteration. They will run before any events submitted since.
   */
  #postpone(rest: readonly Event[]): void {
    this.#putBack(rest)
    this.#schedule()
  }

  #putBack(rest: readonly Event[]): void {
    if (rest.length > 0) this.#events = [...rest.filter((event) => !this.#withdrawn.has(event)), ...this.#events]
  }

  /**
   * Processes the queued events. Outgoing messages should be sent before committed entries are applied to the state
   * machine, so the work may be split over two calls:
   *
   * 1. The first call stops at the first event that produces an `apply` effect (a request to apply entries). The
   *    outgoing messages are then sent.
   * 2. The second call gets, as `deferred`, the effects that the first call did not execute. It executes them, and
   *    processes the remaining events without stopping for `apply` effects again.
   */
  #run(deferred?: readonly Effect[]): void {
    if (deferred === undefined) this.#firstAppendAt = undefined
    this.#running = true
    try {
      if (deferred !== undefined) for (const effect of deferred) this.#dispatch(effect)
      while (this.#events.length > 0 && !this.#stopped) {
        const events = this.#events
        this.#events = []
        this.#stepping = events
        if (this.#withdrawn.size > 0) this.#withdrawn.clear()
        for (let i = 0; i < events.length; i++) {
          const event = events[i] as Event
          if (this.#withdrawn.has(event)) continue
          if (event.type === 'message' && event.message.type === 'append' && events.length <= MAX_POSTPONED && !this.#isClosing) {
            const now = this.#init.clock.monotonic()
            if (now - (this.#firstAppendAt ??= now) >= APPEND_MS) return this.#postpone(events.slice(i))
          }
          const instead = this.#init.intercept?.(event)
          if (instead !== undefined) {
            events.splice(i--, 1, ...instead)
            continue
          }
          const effects = this.#step(event)
          if (deferred === undefined && effects.some(isApply)) return this.#deferApply(effects, events.slice(i + 1))
          for (const effect of effects) this.#dispatch(effect)
        }
      }
    } catch (error) {
      this.#init.onError(error)
    } finally {
      this.#running = false
      this.#stepping = []
    }
  }

  #step(event: Event): readonly Effect[] {
    if (event.type === 'stored') this.#release()
    const effects = this.#init.core.step(event, this.#init.wallTime?.())
    this.#init.onStep?.()
    if (!this.#hasActivity && (event.type !== 'tick' || effects.length > 0)) {
      this.#hasActivity = true
      this.#init.onActivity?.()
    }
    return effects
  }

  /**
   * Lets the outgoing messages leave before log entries are applied, so that the peers can work while this member's
   * state machine runs. The work has two phases:
   * 1. Now: all `send` effects, and the other effects that come before the first `apply`.
   * 2. Once the messages have been written: the remaining effects, and then the unhandled events in `rest`.
   */
  #deferApply(effects: readonly Effect[], rest: readonly Event[]): void {
    const deferred: Effect[] = []
    for (const effect of effects) {
      if (effect.type === 'send' || (deferred.length === 0 && !isApply(effect))) this.#dispatch(effect)
      else deferred.push(effect)
    }
    this.#putBack(rest)
    this.#scheduled = true
    this.#init.afterSends(() => {
      this.#scheduled = false
      this.#run(deferred)
    })
  }

  #dispatch(effect: Effect): void {
    if (this.#stopped) return
    if (effect.type !== 'send') this.#init.perform(effect)
    else if (!this.#notifier.takes(effect)) this.#send(effect)
  }

  #send(effect: SendEffect): void {
    // Hold a message back until the disk write that it depends on (`after`) is durable. Also hold it back if an earlier
    // held message `precedes` it.
    //
    // A `departure` message that depends on no write is sent at once, because the member may stop right afterwards.
    if (effect.message.type === 'departure' && effect.after === 0) this.#init.send(effect)
    else if (effect.after > this.#durable || this.#held.some((held) => precedes(held, effect))) this.#held.push(effect)
    else this.#init.send(effect)
  }

  #release(): void {
    const held = this.#held
    if (held.length === 0) return
    this.#held = []
    for (const effect of held) this.#send(effect)
  }
}

/**
 * Whether `later` must wait for the held message `earlier`. Messages to one peer keep their order, except that other kinds
 * pass the acknowledgements of appends. Otherwise a slow disk would delay proposals, and make its member seem dead.
 */
function precedes(earlier: SendEffect, later: SendEffect): boolean {
  return earlier.to === later.to && (earlier.message.type !== 'append-answer' || later.message.type === 'append-answer')
}

function isApply(effect: Effect): boolean {
  return effect.type === 'apply'
}

/**
 * Saves messages by delaying heartbeats that only announce a new commit index.
 *
 * Such a heartbeat waits for a few event-loop iterations. The application usually makes its next call within that time.
 * The append message for that call carries the commit index too, so the heartbeat is dropped. This halves the number of
 * messages when an application makes its calls one after another.
 */
export class CommitNotifier {
  readonly #clock: Clock
  readonly #send: (effect: SendEffect) => void
  readonly #calls: OwnCalls
  #held = new Map<PeerId, SendEffect>()

  constructor(clock: Clock, send: (effect: SendEffect) => void, calls: OwnCalls) {
    this.#calls = calls
    this.#clock = clock
    this.#send = send
  }

  /**
   * Delays a heartbeat whose only purpose is to tell a follower the commit index. Returns true if the message was
   * delayed, and false if the caller must send it now.
   *
   * Call this for every outgoing message. A later append or heartbeat to the same follower makes the delayed heartbeat
   * unnecessary, so this method then drops the delayed one.
   */
  takes(effect: SendEffect): boolean {
    const { to, message } = effect
    if (message.type === 'append') this.#held.delete(to)
    if (message.type !== 'heartbeat') return false
    this.#held.delete(to)
    if (message.answer || !message.leading || message.stored !== undefined) return false
    if (this.#calls.size === 0) return false // the caller is on a follower, and waits for this message
    if (this.#held.size === 0) this.#flushAfter(NOTIFY_ITERATIONS)
    this.#held.set(to, effect)
    return true
  }

  clear(): void {
    this.#held.clear()
  }

  #flushAfter(iterations: number): void {
    this.#clock.turn(() => {
      if (this.#held.size === 0) return
      if (this.#calls.isFlushDue) this.#flushAfter(NOTIFY_ITERATIONS)
      else if (iterations > 1) this.#flushAfter(iterations - 1)
      else this.#flush()
    })
  }

  /** Sends the delayed heartbeats now. */
  #flush(): void {
    const held = this.#held
    this.#held = new Map()
    for (const effect of held.values()) this.#send(effect)
  }
}
