import { secretOfTexts } from '@mosaik/core'
import { secretKey } from '@mosaik/node'
import type { NetworkOptions } from '@mosaik/node'
import type { ConnectionOptions } from './flags.ts'

/**
 * What `createNetwork` takes for these flags: identity, the network's secret, where to listen, what to announce, whom to dial, how far to look for others, through
 * whom to be dialled, tags, label. The name is `networkId`.
 */
export function networkOptionsOf({
  secret,
  networkSecretText,
  previousNetworkSecretText,
  listen,
  announce = [],
  peers,
  zeroConfig,
  relays,
  tags,
  nodeLabel,
}: ConnectionOptions): NetworkOptions {
  const networkSecret = secretOfTexts(networkSecretText, previousNetworkSecretText)
  return {
    ...(networkSecret !== undefined && { secret: networkSecret }),
    ...(secret !== undefined && { secretKey: secretKey(secret) }),
    ...(listen.length > 0 && { listen }),
    ...(announce.length > 0 && { announce }),
    ...(zeroConfig !== undefined && { zeroConfig }),
    ...(relays.length > 0 && { relay: { servers: relays } }),
    discovery: { bootstrap: [...peers], tags: [...tags], ...(nodeLabel !== undefined && { about: { label: nodeLabel } }) },
  }
}
