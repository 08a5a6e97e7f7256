import type { Clock, PeerId } from '@mosaik/core'
import type { Effect, SendEffect } from '../logic/effects.ts'
import { entryCountOf, sizeOf } from '../logic/entry.ts'
import type { Event } from '../logic/events.ts'
import type { Proposal } from '../logic/messages.ts'

/** Proposals of one step; one that has more bytes goes alone. Far below what a frame, and a write of the log, may have. */
const MAX_STEP_ENTRIES = 4_096
const MAX_STEP_BYTES = 1024 * 1024
/** Once appends have taken this long, the next one waits for an iteration of the event loop. A member that catches up applies each at once. */
const APPEND_MS = 4
/** A longer queue of events is handled without a pause, so that it cannot keep growing. */
const MAX_POSTPONED = 256

/** The part of a core that a runner needs. */
export interface SteppedCore {
  step(event: Event): readonly Effect[]
}

export interface RunnerInit {
  readonly core: SteppedCore
  readonly clock: Clock
  readonly send: (effect: SendEffect) => void
  /** Everything but sends and writes that the core wants done. */
  readonly perform: (effect: Exclude<Effect, SendEffect>) => void
  /** Anything but time has passed, for the first time since `takeActivity`. */
  readonly onActivity?: () => void
  /** A step threw: this is a fault of ours, and the group ends on this node. */
  readonly onError: (error: unknown) => void
}

/**
 * Runs one core: gathers what happens in a turn of the event loop, steps through it in order, and has the effects carried
 * out. A message that says what must not be lost waits here until the write that it names is durable.
 */
export class Runner {
  readonly #init: RunnerInit
  #events: Event[] = []
  /** Those that it is just stepping through, and which of them are withdrawn. */
  #stepping: readonly Event[] = []
  readonly #withdrawn = new Set<Event>()
  #scheduled = false
  #running = false
  #stopped = false
  /** A closing member may be stopped after any turn, so it postpones nothing. */
  #isClosing = false
  #hasActivity = true
  #durable = 0
  /** Bytes and entries of the newest event with proposals. */
  #proposedBytes = 0
  #proposedEntries = 0
  /** In order of the writes they wait for. */
  #held: SendEffect[] = []
  readonly #notifier: CommitNotifier

  constructor(init: RunnerInit) {
    this.#init = init
    this.#notifier = new CommitNotifier(init.clock, (effect) => this.#send(effect))
  }

  /** Something happened; it is handled when this turn is over. */
  submit(event: Event): void {
    if (this.#stopped) return
    this.#events.push(event)
    if (event.type === 'close') this.#isClosing = true
    if (!this.#running) this.#schedule()
  }

  /** Proposals of one turn travel together, or are written together by a leader, as many as may: a step is one forward, or one write. */
  propose(proposals: readonly Proposal[]): void {
    for (const proposal of proposals) {
      const [bytes, entries] = [sizeOf(proposal.data), entryCountOf(proposal.data)]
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
   * What is proposed and not stepped through yet will not be. There is another leader, and whoever has proposed it does so again, in order,
   * with what the last leader may have lost: it must not come to the new one before that.
   */
  withdraw(): void {
    for (const event of this.#stepping) if (event.type === 'propose') this.#withdrawn.add(event)
    this.#events = this.#events.filter(({ type }) => type !== 'propose')
  }

  /** Everything up to this write is durable. */
  stored(write: number): void {
    this.#durable = write
    this.submit({ type: 'stored', write })
  }

  /** Whether anything but time has passed since this was last asked. */
  takeActivity(): boolean {
    const had = this.#hasActivity
    this.#hasActivity = false
    return had
  }

  /** Nothing is stepped or sent from now on. */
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

  /** Leaves `rest` to the next iteration of the event loop, ahead of the events that have been submitted since. */
  #postpone(rest: readonly Event[]): void {
    this.#events = [...rest.filter((event) => !this.#withdrawn.has(event)), ...this.#events]
    this.#schedule()
  }

  #run(): void {
    let firstAppendAt: number | undefined
    this.#running = true
    try {
      while (this.#events.length > 0 && !this.#stopped) {
        const events = this.#events
        this.#events = []
        this.#stepping = events
        if (this.#withdrawn.size > 0) this.#withdrawn.clear()
        for (const event of events) {
          if (this.#withdrawn.has(event)) continue
          if (event.type === 'message' && event.message.type === 'append' && events.length <= MAX_POSTPONED && !this.#isClosing) {
            const now = this.#init.clock.monotonic()
            if (now - (firstAppendAt ??= now) >= APPEND_MS) return this.#postpone(events.slice(events.indexOf(event)))
          }
          if (event.type === 'stored') this.#release()
          const effects = this.#init.core.step(event)
          if (!this.#hasActivity && (event.type !== 'tick' || effects.length > 0)) {
            this.#hasActivity = true
            this.#init.onActivity?.()
          }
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

  #dispatch(effect: Effect): void {
    if (this.#stopped) return
    if (effect.type !== 'send') this.#init.perform(effect)
    else if (!this.#notifier.takes(effect)) this.#send(effect)
  }

  #send(effect: SendEffect): void {
    // Nothing overtakes what is held for the same peer: messages keep their order. A departure does, since the member may stop right after it.
    if (effect.message.type === 'departure') this.#init.send(effect)
    else if (effect.after > this.#durable || this.#held.some(({ to }) => to === effect.to)) this.#held.push(effect)
    else this.#init.send(effect)
  }

  #release(): void {
    const held = this.#held
    if (held.length === 0) return
    this.#held = []
    const blocked = new Set<string>()
    for (const effect of held) {
      if (effect.after > this.#durable || blocked.has(effect.to)) {
        blocked.add(effect.to)
        this.#held.push(effect)
      } else this.#init.send(effect)
    }
  }
}

/**
 * What is committed, for followers that are told nothing else: held for two turns of the event loop. A caller that waited for the commit
 * gives its next command within them, and the append says it, too: half as many messages for one caller after another.
 */
export class CommitNotifier {
  readonly #clock: Clock
  readonly #send: (effect: SendEffect) => void
  #held = new Map<PeerId, SendEffect>()

  constructor(clock: Clock, send: (effect: SendEffect) => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Whether it holds the message. To be asked of all: what else tells a follower about commits replaces what is held for it. */
  takes(effect: SendEffect): boolean {
    const { to, message } = effect
    if (message.type === 'append') this.#held.delete(to)
    if (message.type !== 'heartbeat') return false
    this.#held.delete(to)
    if (message.answer || !message.leading) return false
    if (this.#held.size === 0) this.#clock.turn(() => this.#clock.turn(() => this.#flush()))
    this.#held.set(to, effect)
    return true
  }

  clear(): void {
    this.#held.clear()
  }

  #flush(): void {
    const held = this.#held
    this.#held = new Map()
    for (const effect of held.values()) this.#send(effect)
  }
}
