import { CloseReasons, createLink } from '@mosaik/core'
import type { ByteStream, Clock } from '@mosaik/core'

/** Ends a stream with `TooManyRequests`. */
export function turnAway(stream: ByteStream, clock: Clock): void {
  createLink(stream, { clock, maxMessageBytes: 0 }).abort(CloseReasons.TooManyRequests)
}
