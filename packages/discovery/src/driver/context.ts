import { type ByteStream, type Clock, CloseReasons, createLink, type Endpoint, type Logger, type Watch } from '@mosaik/core'
import type { Scope } from '@mosaik/core/internal'
import type { DiscoveryConfig } from '../config.ts'
import type { CatalogState } from './catalog/catalog-state.ts'
import type { StatementIngress } from './catalog/statement-ingress.ts'
import type { DiscoveryMetrics } from './metrics.ts'

/** The state and services that all parts of one node's discovery share. */
export interface DiscoveryContext {
  readonly endpoint: Endpoint
  readonly config: DiscoveryConfig
  readonly state: CatalogState
  readonly ingress: StatementIngress
  readonly metrics: DiscoveryMetrics
  readonly log: Logger
  readonly scope: Scope
}

/**
 * Calls `each` with the watch's current value and every later one, until the watch ends or the signal aborts. Never
 * rejects.
 */
export async function forEachValue<T>(watch: Watch<T>, signal: AbortSignal, each: (value: T) => void): Promise<void> {
  while (!signal.aborted) {
    each(watch.value)
    try {
      await watch.changed({ signal })
    } catch {
      return // the watch was closed, or the signal aborted
    }
  }
}

/** Ends a stream with `TooManyRequests`. */
export function refuseStream(stream: ByteStream, clock: Clock): void {
  createLink(stream, { clock, maxMessageBytes: 0 }).abort(CloseReasons.TooManyRequests)
}
