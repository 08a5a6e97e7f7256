import type { MessageStream, Upgrader } from '@libp2p/interface'
import { withOverrides } from '../host.ts'

/** Maximum number of replies in one protocol negotiation. A real peer needs fewer than ten. */
const MAX_REPLIES = 32

/**
 * Aborts an inbound stream or connection whose negotiation does not end. libp2p replies to any number of proposals without yielding,
 * so 150 kB of them would block the event loop for seconds.
 */
export function limitNegotiation(stream: MessageStream, hasEnded: () => boolean): void {
  const send = stream.send.bind(stream)
  let replies = 0
  stream.send = (data) => {
    if (!hasEnded() && ++replies > MAX_REPLIES) stream.abort(new Error(`the peer has agreed on no protocol after ${MAX_REPLIES} replies`))
    return send(data)
  }
}

/** Returns an upgrader that limits the negotiation of each inbound connection's encryption and multiplexer. */
export function withNegotiationLimit(upgrader: Upgrader): Upgrader {
  return withOverrides(upgrader, {
    upgradeInbound: async (connection, options) => {
      let isUpgraded = false
      limitNegotiation(connection, () => isUpgraded)
      await upgrader.upgradeInbound(connection, options as never)
      isUpgraded = true
    },
  })
}
