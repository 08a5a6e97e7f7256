import type { EntryData } from '../../logic/entry.ts'
import type { Event } from '../../logic/events.ts'
import type { State } from '../../logic/state.ts'

/** Maximum number of events with proposals that a new leader holds. Beyond it, the leader refuses them, and their senders retry. */
export const MAX_HELD_EVENTS = 256

/** What a `ProposalGate` needs of `MemberLeadership`. */
export interface EntriesAhead {
  readonly beforeCalls: unknown
  /** Calls `beforeCalls`, and returns the entries for its commands, if there are any. */
  entriesAhead(): readonly EntryData[] | undefined
}

/**
 * Lets `GroupLeadership.beforeCalls` put commands into a leader's log directly ahead of any proposal. That hook decides by the
 * applied state, so a new leader holds proposals until it has applied the entries of earlier terms. It does not refuse them, because a
 * follower would then retry only at its next heartbeat.
 *
 * A leader that has lost its state holds proposals too, until another member leads. It does not know the group's level, so its
 * commands would lack their time.
 */
export class ProposalGate {
  readonly #state: Readonly<State>
  readonly #leadership: EntriesAhead
  readonly #lacksState: () => boolean
  #held: Event[] = []
  #heldIn = 0

  constructor(state: Readonly<State>, leadership: EntriesAhead, lacksState: () => boolean = () => false) {
    this.#lacksState = lacksState
    this.#state = state
    this.#leadership = leadership
  }

  /** Returns the events that replace `event`, and that pass this gate in their turn. Undefined lets the core handle `event`. */
  intercept(event: Event): readonly Event[] | undefined {
    const { leading, term, applied, log } = this.#state
    // Members send their proposals again when the leader changes.
    if (this.#held.length > 0 && (leading === undefined || term !== this.#heldIn)) this.#held = []
    if (leading === undefined || leading.isClosed === true) return undefined
    const isProposal = event.type === 'propose' || (event.type === 'message' && event.message.type === 'forward')
    if (isProposal && this.#lacksState()) return this.#hold(event)
    if (this.#leadership.beforeCalls === undefined) return undefined
    if (event.type === 'applied' && this.#held.length > 0) return [event, ...this.#held.splice(0)]
    if (!isProposal) return undefined
    if (applied < leading.start - 1) return this.#hold(event)
    // Such a leader appends neither the proposals nor the hook's commands.
    if (leading.transfer !== undefined || log.yieldIndex !== undefined) return undefined
    const entries = this.#leadership.entriesAhead()
    return entries && [{ type: 'leadership', term, isClosed: false, entries }, event]
  }

  #hold(event: Event): readonly Event[] {
    const { term } = this.#state
    this.#heldIn = term
    if (this.#held.push(event) <= MAX_HELD_EVENTS) return []
    const close = { type: 'leadership', term, isClosed: true, entries: [] } as const
    return [close, ...this.#held.splice(0), { ...close, isClosed: false }]
  }
}
