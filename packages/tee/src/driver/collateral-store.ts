import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, type Logger, type Metrics, MosaikError, noMetrics, type WaitOptions } from '@mosaik/core'
import { abortable, createScope, type Scope } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import { collateralKey, isTdxCollateral, lifetimeOf, newerOf } from '../pki/collateral-key.ts'
import type { Collateral, CollateralSource, CollateralStore, CollateralStoreOptions, Evidence } from '../types.ts'
import { readBundle, writeBundle, type Bundle } from '../wire/collateral.ts'
import { copyOfCollateral, copyOfEvidence, isUnchanged } from '../wire/copies.ts'
import { expiryText, hourlyWarnings, teeLogger, type Warn } from './warnings.ts'

const FILE = 'collateral.bundle'

type StoreWarn = Warn<'refresh' | 'source' | 'expiry' | 'cache'>

/**
 * Reads the collateral (vendor certificates and revocation lists) that is cached in `directory`. Creates the directory
 * if needed. Logs and ignores a corrupt file.
 */
async function readDiskCache(directory: string, logger: Logger): Promise<Bundle> {
  const path = join(directory, FILE)
  try {
    await mkdir(directory, { recursive: true })
    return readBundle(await readFile(path))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return new Map()
    if (!MosaikError.is(cause)) throw new MosaikError('ERR_STORAGE', `${path} cannot be read: ${(cause as Error).message}`, { cause })
    logger.warn('ignoring the corrupt file %s: %s', path, cause.message)
    return new Map()
  }
}

/** Replaces the cache file atomically. A failure is only logged, because the collateral can be fetched again. */
async function writeDiskCache(directory: string, bundle: Uint8Array, warn: StoreWarn): Promise<void> {
  const path = join(directory, FILE)
  try {
    await writeFile(`${path}.new`, bundle)
    await rename(`${path}.new`, path)
  } catch (error) {
    warn('cache', 'cannot write the cache file %s: %s', path, (error as Error).message)
  }
}

interface Entry {
  /**
   * The store's private copy of the collateral (vendor certificates and revocation lists). It is never handed to
   * callers.
   */
  readonly collateral: Collateral
  /**
   * The copy of the collateral that is returned to callers. All callers get the same object, because verification
   * caches its results by object identity. If a caller has modified this copy, the store makes a new one.
   */
  shared: Collateral
  readonly ends: number
  /**
   * Time after which a call to `find` or `fetch` starts to refresh this collateral (the vendor's certificates and
   * lists).
   */
  refreshAt: number
}

/** Maximum number of entries in the store. Beyond that, the oldest are removed. */
const MAX_ENTRIES = 1024
/**
 * Maximum number of concurrent background fetches. At the limit, a new fetch is not queued but skipped. A later call of
 * `find` for the same collateral tries again.
 */
const MAX_FETCHING = 4
/** Minimum time between two refreshes of an entry. */
const RETRY_AFTER_MS = 60_000
/** Time before its expiry from which the store warns of collateral that it cannot replace. */
const EXPIRY_NOTICE_MS = 7 * 86_400_000

export async function openCollateralStore(
  options: CollateralStoreOptions & { readonly sources: readonly CollateralSource[] },
): Promise<CollateralStore> {
  const store = new Store(options)
  const bundle = options.bundle === undefined ? undefined : readBundle(options.bundle)
  if (options.directory !== undefined) {
    const cached = await readDiskCache(options.directory, store.logger)
    try {
      store.merge(cached)
    } catch (error) {
      store.logger.warn('ignoring invalid collateral (vendor certificates and lists) in %s: %s', options.directory, String(error))
    }
  }
  if (bundle !== undefined) store.merge(bundle)
  store.checkFixed()
  return store
}

class Store implements CollateralStore {
  readonly logger: Logger
  readonly #sources: readonly CollateralSource[]
  readonly #directory: string | undefined
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #metrics: Metrics
  readonly #warn: StoreWarn
  readonly #scope: Scope = createScope()
  readonly #entries = new Map<string, Entry>()
  readonly #fetching = new Map<string, Promise<Entry>>()
  readonly #retryAt = new Map<string, number>()
  /** Resolves when the latest write to the directory has finished. */
  #cacheWritten: Promise<void> = Promise.resolve()

  constructor(options: CollateralStoreOptions & { readonly sources: readonly CollateralSource[] }) {
    this.logger = teeLogger(options.logger)
    this.#sources = options.sources
    this.#directory = options.directory
    this.#clock = options.clock ?? systemClock
    this.#metrics = options.metrics ?? noMetrics
    this.#warn = hourlyWarnings(this.logger, this.#clock)
  }

  /**
   * Adds the bundle's entries to the store. If the store already has collateral for a machine type, the newer version
   * of each document is kept. Throws `ERR_INVALID_OPTION` for invalid collateral.
   */
  merge(bundle: ReadonlyMap<string, Collateral>): void {
    for (const [key, collateral] of bundle) {
      try {
        this.#add(key, collateral)
      } catch (cause) {
        throw new MosaikError('ERR_INVALID_OPTION', `bundle contains invalid collateral for ${key}: ${(cause as Error).message}`, { cause })
      }
    }
  }

  /** Warns if collateral that no source refreshes expires soon, and names the entry that expires first. */
  checkFixed(): void {
    for (const [key, entry] of [...this.#entries].sort(([, a], [, b]) => a.ends - b.ends)) this.#warnIfFixed(key, entry)
  }

  find(evidence: Evidence): Collateral | undefined {
    if (evidence.platform === 'cca') return undefined
    const key = collateralKey(evidence)
    const entry = this.#entries.get(key)
    this.#warnIfFixed(key, entry)
    if (this.#isDue(key)) this.#fetchBehind(key, evidence)
    return entry && share(entry)
  }

  async fetch(evidence: Evidence, { signal }: WaitOptions = {}): Promise<Collateral> {
    const key = collateralKey(evidence)
    const valid = (): Entry | undefined => {
      const entry = this.#entries.get(key)
      return entry !== undefined && this.#clock.now() < entry.ends ? entry : undefined
    }
    this.#warnIfFixed(key, this.#entries.get(key))
    const entry = valid()
    if (entry !== undefined && (!this.#isDue(key) || !this.#hasSource(evidence))) return share(entry)
    const fetched = this.#fetch(key, evidence).catch((error: unknown) => {
      const current = valid()
      if (current === undefined) throw error
      this.#warnOfFailure(key, error)
      return current
    })
    return share(await abortable(fetched, signal))
  }

  export(): Uint8Array {
    return writeBundle(new Map(Array.from(this.#entries, ([key, { collateral }]) => [key, collateral])))
  }

  async close(): Promise<void> {
    await this.#scope.close(new MosaikError('ERR_CLOSED', 'the collateral store was closed'))
    await this.#cacheWritten
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #isDue(key: string): boolean {
    return this.#clock.now() >= Math.max(this.#entries.get(key)?.refreshAt ?? 0, this.#retryAt.get(key) ?? 0)
  }

  #hasSource(evidence: Pick<Evidence, 'platform'>): boolean {
    return this.#sources.some(({ platform }) => platform === evidence.platform)
  }

  #fetchBehind(key: string, evidence: Evidence): void {
    if (this.#fetching.has(key) || this.#fetching.size >= MAX_FETCHING || !this.#hasSource(evidence)) return
    this.#scope.spawn(() => this.#fetch(key, evidence).catch((error: unknown) => this.#warnOfFailure(key, error)))
  }

  #warnIfFixed(key: string, entry: Entry | undefined): void {
    if (entry === undefined || this.#hasSource({ platform: isTdxCollateral(entry.collateral) ? 'tdx' : 'snp' })) return
    this.#warnIfEnding(key, entry, 'replace the bundle, or add a source to the store')
  }

  #warnIfEnding(key: string, { ends }: Entry, advice: string): void {
    const now = this.#clock.now()
    if (ends - now > EXPIRY_NOTICE_MS) return
    const text = 'the newest collateral (vendor certificates and lists) for %s %s, and validators refuse these hosts from then on; %s'
    this.#warn('expiry', text, key, expiryText(ends, now), advice)
  }

  #warnOfFailure(key: string, error: unknown): void {
    if (this.#scope.signal.aborted) return
    const ends = this.#entries.get(key)?.ends
    this.#warn(
      'refresh',
      'cannot fetch collateral (vendor certificates and lists) for %s; %s; retrying in %d ms at the earliest: %s',
      key,
      ends === undefined ? 'the store has no copy' : `the store's copy ${expiryText(ends, this.#clock.now())}`,
      RETRY_AFTER_MS,
      String(error),
    )
  }

  /** Fetches the collateral for this cache key. Concurrent callers share one request. */
  #fetch(key: string, evidence: Evidence): Promise<Entry> {
    return this.#fetching.getOrInsertComputed(key, () =>
      this.#fetchFromSources(key, copyOfEvidence(evidence)).finally(() => this.#fetching.delete(key)),
    )
  }

  /**
   * Fetches collateral (the vendor's certificates and lists) by trying the sources in order.
   *
   * A source may be a caching service that returns old or expired collateral. So the search does not simply end at the
   * first response. It ends when a source returns collateral that is still valid, and that expires later than the
   * stored collateral.
   */
  async #fetchFromSources(key: string, evidence: Evidence): Promise<Entry> {
    this.#scope.signal.throwIfAborted()
    const failures: unknown[] = []
    let entry: Entry | undefined
    let isRenewed = false
    for (const source of this.#sources.filter(({ platform }) => platform === evidence.platform)) {
      try {
        const collateral = await source.fetch(evidence, { signal: this.#scope.signal })
        const toExceed = Math.max(this.#clock.now(), this.#entries.get(key)?.ends ?? 0)
        entry = this.#add(key, collateral)
        isRenewed = entry.ends > toExceed
        this.#count(isRenewed ? 'fetched' : 'stale')
        if (isRenewed) break
      } catch (error) {
        this.#scope.signal.throwIfAborted()
        this.#count('failed')
        failures.push(error)
      }
    }
    const now = this.#clock.now()
    if (entry === undefined) throw this.#failure(key, evidence, failures)
    // Refresh the collateral halfway to its expiry, but not sooner than `RETRY_AFTER_MS`. Without that minimum,
    // refreshes would become ever more frequent, because a vendor may return the same collateral until shortly before
    // it expires.
    entry.refreshAt = now + Math.max(RETRY_AFTER_MS, (entry.ends - now) / 2)
    this.#keep()
    if (failures.length > 0) {
      const text = "a source of collateral (vendor certificates and lists) for %s has failed; the store's copy %s: %s"
      this.#warn('source', text, key, expiryText(entry.ends, now), failures.map(String).join('; '))
    }
    if (now < entry.ends) this.logger.info('fetched collateral (vendor certificates and lists) for %s', key)
    // A caching service that has lost its own source keeps returning the same collateral, without an error.
    if (!isRenewed) this.#warnIfEnding(key, entry, 'check the sources and the clock')
    return entry
  }

  /** Handles a failed fetch: postpones the next refresh, and returns the error to reject the callers with. */
  #failure(key: string, { platform }: Evidence, failures: readonly unknown[]): MosaikError {
    this.#retryAt.delete(key)
    this.#retryAt.set(key, this.#clock.now() + RETRY_AFTER_MS)
    if (this.#retryAt.size > MAX_ENTRIES) this.#retryAt.delete(this.#retryAt.keys().next().value as string)
    const why =
      failures.length === 0 ? `no source is configured for ${platform}` : failures.map((error) => (error as Error).message).join('; ')
    return new MosaikError('ERR_UNREACHABLE', `no collateral for ${key}: ${why}`, { cause: failures[0] })
  }

  #count(result: 'fetched' | 'stale' | 'failed'): void {
    this.#metrics.counter('mosaik.tee.collateral.fetches', { result }).add()
  }

  /**
   * Merges collateral into the store's entry for `key`, keeping the newer version of each document, and returns the
   * entry. Throws if the collateral cannot be parsed.
   */
  #add(key: string, given: Collateral): Entry {
    const known = this.#entries.get(key)
    const newest = known === undefined ? given : newerOf(share(known), given)
    if (newest === known?.shared) return known
    const { issued, ends } = lifetimeOf(newest)
    const entry = { collateral: copyOfCollateral(newest), shared: newest, ends, refreshAt: (issued + ends) / 2 }
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    if (this.#entries.size > MAX_ENTRIES) this.#entries.delete(this.#entries.keys().next().value as string)
    return entry
  }

  #keep(): void {
    const directory = this.#directory
    if (directory !== undefined) this.#cacheWritten = this.#cacheWritten.then(() => writeDiskCache(directory, this.export(), this.#warn))
  }
}

function share(entry: Entry): Collateral {
  if (!isUnchanged(entry.shared, entry.collateral)) entry.shared = copyOfCollateral(entry.collateral)
  return entry.shared
}
