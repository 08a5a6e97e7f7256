import type { Logger, PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { type PeerRequirements, sameContent } from '@mosaik/discovery/internal'
import type { StreamMetrics } from './metrics.ts'

/**
 * Maximum number of distinct refusal reasons that get their own metric series; further ones are counted as `other`.
 * Without a limit, the application's validators could create any number of series.
 */
const MAX_NAMES = 64

/**
 * The refusals of one peer's tickets (credentials) that have already been logged and counted. They are remembered to
 * avoid reporting them twice, and forgotten when the content of the peer's catalog entry changes.
 */
interface Reported {
  readonly entry: PeerEntry
  readonly names: WeakMap<PeerRequirements, string>
}

/**
 * Logs refused tickets, and counts them in a metric by reason. Each producer or consumer reports a peer's refusal only
 * once, however often it checks the peer. It reports again if the peer's catalog entry changes, or if the reason does
 * (for example, when the ticket expires).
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

  report(rules: PeerRequirements, entry: PeerEntry, error: unknown): void {
    const name = refusalName(error)
    const { names } = this.#reportedFor(entry)
    if (names.get(rules) === name) return
    names.set(rules, name)
    this.#metrics.ticketsRefused(this.#bounded(name)).add()
    this.#logger.info('tickets of %s were refused (%s): %s', entry.peerId, name, error instanceof Error ? error.message : String(error))
  }

  /** Drops the state of a peer that has left. */
  forget(peerId: PeerId): void {
    this.#reported.delete(peerId)
  }

  #reportedFor(entry: PeerEntry): Reported {
    const known = this.#reported.get(entry.peerId)
    const reported =
      known !== undefined && sameContent(known.entry, entry) ? known : { entry, names: new WeakMap<PeerRequirements, string>() }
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
 * Returns a short reason for a ticket refusal, suitable as a metric label. It is the first of these that applies:
 * - The `value.reason` of the validator's error. For example, `jwtValidator` sets `expired` or `bad-signature`.
 * - `missing`, if the peer has no ticket for that validator.
 * - `invalid`.
 */
function refusalName(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  return givenName(error) ?? givenName(cause) ?? (cause === undefined ? 'missing' : 'invalid')
}

function givenName(error: unknown): string | undefined {
  const reason = (error as { readonly value?: { readonly reason?: unknown } | null } | null | undefined)?.value?.reason
  return typeof reason === 'string' && NAME.test(reason) ? reason : undefined
}
