import type { Logger, PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { PeerRules } from '../config.ts'
import { sameContent } from '../logic/entry-equality.ts'
import type { StreamMetrics } from './metrics.ts'

/** Names that get a series of their own; validators are the application's, and may make up names without end. */
const MAX_NAMES = 64

/** What was told of one peer, for as long as its entry says the same. */
interface Reported {
  readonly entry: PeerEntry
  readonly names: WeakMap<PeerRules, string>
}

/**
 * Makes refused tickets visible: the reason in words in the log, its name in a counter. Each is told once for each end
 * and content of the peer's entry, however often it is judged; an expiry later is told as well.
 */
export class TicketRefusals {
  readonly #logger: Logger
  readonly #metrics: StreamMetrics
  readonly #reported = new Map<PeerId, Reported>()
  readonly #names = new Set<string>()

  constructor(logger: Logger, metrics: StreamMetrics) {
    this.#logger = logger
    this.#metrics = metrics
  }

  report(rules: PeerRules, entry: PeerEntry, error: unknown): void {
    const name = refusalName(error)
    const { names } = this.#reportedFor(entry)
    if (names.get(rules) === name) return
    names.set(rules, name)
    this.#metrics.ticketsRefused(this.#bounded(name)).add()
    this.#logger.info('tickets of %s were refused (%s): %s', entry.peerId, name, error instanceof Error ? error.message : String(error))
  }

  /** The peer has left. */
  forget(peerId: PeerId): void {
    this.#reported.delete(peerId)
  }

  #reportedFor(entry: PeerEntry): Reported {
    const known = this.#reported.get(entry.peerId)
    const reported = known !== undefined && sameContent(known.entry, entry) ? known : { entry, names: new WeakMap<PeerRules, string>() }
    this.#reported.set(entry.peerId, reported)
    return reported
  }

  #bounded(name: string): string {
    if (this.#names.size < MAX_NAMES) this.#names.add(name)
    return this.#names.has(name) ? name : 'other'
  }
}

const NAME = /^[a-z][a-z0-9-]{0,39}$/

/**
 * A short name for why tickets were refused, fit for a label: the `value.reason` that the validator gave its error (as
 * `jwtValidator` does: `expired`, `bad-signature` …), `missing` when the peer has no ticket of the class, else `invalid`.
 */
function refusalName(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  return givenName(error) ?? givenName(cause) ?? (cause === undefined ? 'missing' : 'invalid')
}

function givenName(error: unknown): string | undefined {
  const reason = (error as { readonly value?: { readonly reason?: unknown } | null } | null | undefined)?.value?.reason
  return typeof reason === 'string' && NAME.test(reason) ? reason : undefined
}
