import { type ByteStream, type Clock, CloseReasons, createLink, type Endpoint, type Logger, type Scope, type Watch } from '@mosaik/core'
import type { DiscoveryConfig } from '../config.ts'
import type { Keeper } from './catalog/catalog-state.ts'
import type { Intake } from './catalog/statement-ingress.ts'
import type { Meters } from './metrics.ts'

/** What every driver of one node shares. */
export interface NodeContext {
  readonly endpoint: Endpoint
  readonly config: DiscoveryConfig
  readonly keeper: Keeper
  readonly intake: Intake
  readonly meters: Meters
  readonly log: Logger
  readonly scope: Scope
}

/** Hands on the present value and every later one, until the watch ends or the signal aborts. Never rejects. */
export async function follow<T>(watch: Watch<T>, signal: AbortSignal, each: (value: T) => void): Promise<void> {
  while (!signal.aborted) {
    each(watch.value)
    try {
      await watch.changed({ signal })
    } catch {
      return // the watch was closed by its owner, or we are
    }
  }
}

/** Ends a stream with `TooManyRequests`. */
export function turnAway(stream: ByteStream, clock: Clock): void {
  createLink(stream, { clock, maxMessageBytes: 0 }).abort(CloseReasons.TooManyRequests)
}
