import { warnWhenLate } from '@mosaik/core'
import type { Network } from './types.ts'

/** Warns of a network that looks for others by its name and finds none: the name may be misspelt. */
export function warnIfNoPeers({ discovery: { catalog, endpoint } }: Network): void {
  const { clock, logger } = endpoint
  const isAlone = (): boolean => catalog.value.size === 0
  const stop = warnWhenLate({ clock, logger, isAlone, what: () => (isAlone() ? '' : undefined) })
  catalog.until(() => false).catch(stop) // the end of the network
}
