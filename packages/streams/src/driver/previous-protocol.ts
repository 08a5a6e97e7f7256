/** All that this package needs to work with nodes of version 0.14, which do not know `REPORTS_PROTOCOL`. */
import type { ByteStream, Endpoint, Link, PeerId } from '@mosaik/core'
import { REPORTS_PROTOCOL, STREAMS_PROTOCOL } from '../wire/protocol.ts'

/** The protocols on which a node accepts subscriptions. */
export const SERVED_PROTOCOLS: readonly string[] = [REPORTS_PROTOCOL, STREAMS_PROTOCOL]

/** Opens a stream for a subscription, with the newest protocol that the producer's node serves. */
export async function openToProducer(endpoint: Endpoint, producer: PeerId, signal: AbortSignal): Promise<ByteStream> {
  try {
    return await endpoint.open(producer, REPORTS_PROTOCOL, { signal })
  } catch (error) {
    const isUnsupported = error instanceof Error && error.cause instanceof Error && error.cause.name === 'UnsupportedProtocolError'
    if (!isUnsupported) throw error
    return await endpoint.open(producer, STREAMS_PROTOCOL, { signal })
  }
}

/** Whether the peer neither sends nor accepts the Several and Reading messages. Its silence then does not show that it has stopped reading. */
export function isPreviousProtocol(link: Link): boolean {
  return link.protocol === STREAMS_PROTOCOL
}
