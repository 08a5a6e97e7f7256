import { warnWhenLate } from '@mosaik/core/internal'
import type { DiscoveryOptions } from '@mosaik/discovery'
import type { BaseNode } from './types.ts'

/** Warns if a search for peers by the network's name finds none, since the name may be misspelt. */
export function warnIfNoPeers({ discovery }: BaseNode, { dht }: DiscoveryOptions = {}): void {
  const { catalog, endpoint, bootstrapAddresses: bootstrap = [] } = discovery
  // The first node of a DHT, such as `mosaik-bootstrap`, is alone until others dial it.
  if (typeof dht === 'object' && dht.serve !== false && dht.bootstrap.length + bootstrap.length === 0) return
  const { clock, logger } = endpoint
  const isAlone = (): boolean => catalog.value.size === 0
  const stop = warnWhenLate({ clock, logger, bootstrap, isAlone, what: () => (isAlone() ? '' : undefined) })
  catalog.until(({ size }) => size > 0).then(stop, stop) // The promise rejects when the network closes.
}
