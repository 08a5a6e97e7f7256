import { warnWhenLate } from '@mosaik/core/internal'
import type { Network } from './types.ts'

/** Warns if a search for peers by the network's name finds none, since the name may be misspelt. */
export function warnIfNoPeers({ discovery: { catalog, endpoint, bootstrapAddresses: bootstrap } }: Network): void {
  const { clock, logger } = endpoint
  const isAlone = (): boolean => catalog.value.size === 0
  const stop = warnWhenLate({ clock, logger, bootstrap, isAlone, what: () => (isAlone() ? '' : undefined) })
  catalog.until(() => false).catch(stop) // The promise rejects when the network closes, which cancels the warning.
}
