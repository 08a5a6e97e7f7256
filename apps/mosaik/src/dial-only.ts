import type { ConnectionOptions } from '@mosaik/cli'
import { isOnThisMachine } from '@mosaik/core/internal'
import type { NetworkOptions } from '@mosaik/node'

const LOOPBACK = ['/ip4/127.0.0.1/udp/0/quic-v1', '/ip4/127.0.0.1/tcp/0/tls']

/**
 * Completes a command's options so that, without a network secret, it may dial a network that is open already, while no other
 * machine can dial the command. If a flag would let one do so, the options stay as they are, and `createNetwork` refuses them.
 */
export function dialOnly<Options extends NetworkOptions>(flags: ConnectionOptions, options: Options): Options {
  const { listen = flags.listen.length > 0 ? flags.listen : LOOPBACK, announce = flags.announce ?? [] } = options
  const inbound = [listen, announce, flags.relays].flat().map(String)
  if (flags.networkSecretText !== undefined || !inbound.every(isOnThisMachine)) return options
  // `--zero-config internet` would otherwise make the command reachable through the relays that it finds.
  return { secret: false, listen, ...(flags.relays.length === 0 && { relay: 'off' }), ...options }
}
