import { check } from '@mosaik/core'
import type { Clock, Logger, Metrics, WaitOptions } from '@mosaik/core'
import { openStore } from './driver/store.ts'
import { checkNames } from './logic/options.ts'
import type { Collateral, Evidence, Platform } from './types.ts'

/** Synchronous lookup of collateral. */
export interface CollateralLookup {
  /** Returns undefined when none is known. */
  find(evidence: Evidence): Collateral | undefined
}

/** Fetches collateral for one platform: `intelPcs()`, `amdKds()`, or your own implementation. */
export interface CollateralSource {
  readonly platform: Platform
  /** Rejects with `ERR_UNREACHABLE`, naming the service and the cause. */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
}

/** Collateral in memory, by machine type. Fetches what is missing, and refreshes an entry after half of its validity. */
export interface CollateralStore extends CollateralLookup, AsyncDisposable {
  /** If nothing is known and a source exists, starts a fetch in the background and returns undefined. */
  find(evidence: Evidence): Collateral | undefined
  /**
   * Returns the entry in memory, after fetching it if it is missing or due for a refresh. If all sources fail and no valid entry exists, rejects with
   * `ERR_UNREACHABLE`, naming the service and the cause.
   */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
  /** All entries as one file, for the `bundle` option on a machine without a network. */
  export(): Uint8Array
  /** Cancels running fetches. `find` continues to return entries in memory. Idempotent. */
  close(): Promise<void>
}

export interface CollateralStoreOptions {
  /** Tried in this order, until one returns collateral that is valid and newer than the store's. Default: none, so the store makes no requests. */
  readonly sources?: readonly CollateralSource[]
  /** Output of another store's `export()`. */
  readonly bundle?: Uint8Array
  /** Directory that keeps the entries across restarts. Default: memory only. */
  readonly directory?: string
  /** Default: the system's. */
  readonly clock?: Pick<Clock, 'now' | 'after'>
  readonly logger?: Logger
  /** Counts `mosaik.tee.collateral.fetches{result}`. */
  readonly metrics?: Metrics
}

const OPTIONS = [
  'sources',
  'bundle',
  'directory',
  'clock',
  'logger',
  'metrics',
] as const satisfies readonly (keyof CollateralStoreOptions)[]
const MAX_SOURCES = 16

/** Rejects with `ERR_INVALID_OPTION` for an invalid bundle, and with `ERR_STORAGE` if the directory cannot be read. */
export async function createCollateralStore(options: CollateralStoreOptions = {}): Promise<CollateralStore> {
  checkNames('options', options, OPTIONS)
  const source = (name: string, one: CollateralSource): CollateralSource => check.having(name, one, ['fetch']) ?? one
  return openStore({ ...options, sources: check.list('sources', options.sources, source, { max: MAX_SOURCES }) })
}
