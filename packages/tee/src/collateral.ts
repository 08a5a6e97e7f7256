import { check } from '@mosaik/core/internal'
import { openCollateralStore } from './driver/collateral-store.ts'
import { checkNames } from './logic/options.ts'
import type { CollateralSource, CollateralStore, CollateralStoreOptions } from './types.ts'

const OPTIONS = [
  'sources',
  'bundle',
  'directory',
  'clock',
  'logger',
  'metrics',
] as const satisfies readonly (keyof CollateralStoreOptions)[]
const MAX_SOURCES = 16

/**
 * Creates a store that fetches and caches collateral: the certificates, revocation lists and firmware status that a
 * vendor publishes for verifying evidence.
 *
 * Rejects with `ERR_INVALID_OPTION` for an invalid bundle, and with `ERR_STORAGE` if the directory cannot be read.
 */
export async function createCollateralStore(options: CollateralStoreOptions = {}): Promise<CollateralStore> {
  checkNames('options', options, OPTIONS)
  const source = (name: string, one: CollateralSource): CollateralSource => check.having(name, one, ['fetch']) ?? one
  return openCollateralStore({ ...options, sources: check.list('sources', options.sources, source, { max: MAX_SOURCES }) })
}
