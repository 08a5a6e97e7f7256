import { type Labels, shortId } from '@mosaik/core'
import { renderError, type TimeSlice, timeSlice, policyRevision } from '@mosaik/core/internal'
import { type Discovery, PeerContext, type PeerEntry, type PeerView } from '@mosaik/discovery'
import type { PeerRequirements } from '@mosaik/discovery/internal'
import type { FunctionParts } from '../define.ts'
import type { FunctionDescription } from '../types.ts'
import { CallDeadlines } from './deadlines.ts'
import { PieceBudget } from './piece-budget.ts'

const SYNC_MS = 10_000
/** Time for which refused tickets stay refused without being validated again, in ms. Validation can be expensive. */
const REFUSED_MS = 1_000

/** The services that all handlers and callers of one node share. */
export class FunctionsContext extends PeerContext {
  readonly deadlines: CallDeadlines
  readonly pieces: PieceBudget = new PieceBudget()
  readonly slice: TimeSlice

  constructor(discovery: Discovery) {
    super(discovery, 'mosaik:functions', SYNC_MS)
    this.slice = timeSlice(this.clock)
    this.deadlines = new CallDeadlines(this.clock)
  }

  labelsOf({ name }: FunctionParts): Labels {
    return { network: shortId(this.endpoint.networkId), function: name }
  }

  /** Returns `view` if it shows this entry and the current round-trip time, and otherwise a new view. */
  refreshed(view: PeerView | undefined, entry: PeerEntry): PeerView {
    // Each entry has its own `hasTag`, which its views share.
    const isCurrent = view?.hasTag === entry.hasTag && view.unreachableSince === entry.unreachableSince
    return isCurrent && view.rtt === this.rttOf(entry.peerId) ? view : this.viewOf(entry)
  }
}

/** Checks one peer against one set of rules. `require` runs every time; tickets are validated once while they last. */
export class PeerCheck {
  /** Wall-clock time until which the last verdict on the tickets holds. */
  until: number = Infinity
  readonly #context: FunctionsContext
  readonly #rules: PeerRequirements
  #tickets: PeerView['tickets'] | undefined
  #revision = 0
  #refusal: string | undefined

  constructor(context: FunctionsContext, rules: PeerRequirements) {
    this.#context = context
    this.#rules = rules
  }

  /** Returns why the peer is refused, or undefined if it passes. */
  refusal(view: PeerView): string | undefined {
    return this.#context.brokenRule(this.#rules, view) ?? this.ticketRefusal(view)
  }

  /** Like `refusal`, without the `require` rules. */
  ticketRefusal(view: PeerEntry): string | undefined {
    if (this.#rules.tickets.length === 0) return undefined
    const context = this.#context
    const now = context.clock.now()
    const revision = policyRevision(this.#rules.tickets)
    if (view.tickets === this.#tickets && revision === this.#revision && now < this.until) return this.#refusal
    this.#tickets = view.tickets
    this.#revision = revision
    try {
      const until = context.ticketsHold(this.#rules.tickets, view)
      this.until = until === 'never' ? Infinity : until
      return (this.#refusal = undefined)
    } catch (error) {
      this.until = now + REFUSED_MS
      return (this.#refusal = textOfThrown(error))
    }
  }
}

export function hasRules({ require, tickets }: PeerRequirements): boolean {
  return require.length + tickets.length > 0
}

export function describeFunction(
  parts: FunctionParts,
): Pick<FunctionDescription, 'id' | 'name' | 'version' | 'isStreaming' | 'isIdempotent'> {
  const { id, name, isStreaming, defaults } = parts
  return { id, name, version: defaults.version, isStreaming, isIdempotent: defaults.idempotent === true }
}

/**
 * Returns the text of a thrown value for a peer. It is never empty. Causes and fields stay in this node's log, because they
 * may hold what the peer must not see. Never throws.
 */
export function textOfThrown(thrown: unknown): string {
  try {
    if (Object(thrown) !== thrown) return renderError(thrown).message
    const { message, code, name } = thrown as Readonly<Record<string, unknown>>
    const text = [message, code, name].find((each): each is string => typeof each === 'string' && each !== '')
    return text ?? 'an object without a message; see the log of the node that threw it'
  } catch {
    return 'a value that cannot be shown as text'
  }
}
