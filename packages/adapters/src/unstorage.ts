/**
 * A driver for unstorage, and so for the storage and the cache of Nitro and Nuxt.
 *
 * ```ts
 * import { unstorageDriver } from '@mosaik/adapters/unstorage'
 *
 * const storage = createStorage({ driver: unstorageDriver(db) })
 * ```
 *
 * @module
 */
import type { MapReader } from '@mosaik/collections'
import { callUser, check } from '@mosaik/core/internal'
import type { Driver, WatchCallback } from 'unstorage'
import { checkLibrary } from './shared/library-version.ts'
import { KEEP_MARK } from './shared/store-limits.ts'
import { type CacheOptions, fromText, openCache, type StoreMap, type StoreSource } from './shared/store-map.ts'

/** The default `name` is `unstorage`. */
export interface UnstorageOptions extends CacheOptions {
  /** Default lifetime of an item, in seconds as everywhere in unstorage. Default: none. */
  ttl?: number
}

const KIND = {
  factory: 'unstorageDriver',
  name: 'unstorage',
  refusesAtDefault: true,
  mayBeCache: true,
  optionNames: ['reads', 'ttl'],
  instead: { base: 'name' },
}

/** Creates a driver for data that every replica holds. It evicts nothing without `maxBytes` or `maxEntries`. Throws `ERR_INVALID_OPTION`. */
export function unstorageDriver(source: StoreSource, options?: UnstorageOptions): Driver {
  checkLibrary('unstorage')
  const defaultTtl = check.number<number>('ttl', fromText(options?.ttl ?? undefined), { min: 0, default: 0 })
  const opened = openCache(source, KIND, options)
  const read = async (keys: readonly string[]) => await (await opened).read(keys)
  const watches = new Set<AbortController>()
  const setIn = async (store: StoreMap<unknown>, key: string, value: unknown, given?: { ttl?: number }): Promise<void> => {
    const seconds = fromText(given?.ttl ?? defaultTtl) || undefined
    if (seconds !== Infinity) check.number('ttl', seconds, { default: undefined })
    await store.set(key, value, seconds && 1_000 * seconds)
  }
  const set = async (key: string, value: unknown, given?: { ttl?: number }): Promise<void> => await setIn(await opened, key, value, given)
  return {
    name: 'mosaik',
    options,
    flags: { ttl: true },
    hasItem: async (key) => (await read([key])).has(key),
    getItem: async (key) => itemOf((await read([key])).get(key)),
    getItems: (items) =>
      read(items.map(({ key }) => key)).then((store) => items.map(({ key }) => ({ key, value: itemOf(store.get(key)) }))),
    getItemRaw: async (key) => rawItemOf((await read([key])).get(key)),
    getMeta: async (key) => {
      const ms = (await read([key])).ttlOf(key)
      return ms === undefined ? {} : { ttl: Math.ceil(ms / 1_000) }
    },
    getKeys: async (base) => await (await opened).keys(base),
    setItem: set,
    setItemRaw: set,
    setItems: async (items, common) => {
      await (
        await opened
      ).writeAll(
        items,
        ({ key }) => key,
        (store, item) => setIn(store, item.key, item.value, { ...common, ...item.options }),
      )
    },
    removeItem: async (key) => (await opened).delete(key),
    clear: async (base) => await (await opened).clear(base),
    watch: async (report) => {
      const [store, watch] = [await opened, new AbortController()]
      const map = await store.copy()
      watches.add(watch)
      callUser('the watch of unstorage', () =>
        follow(map, new Set(store.localKeys('')), report, watch.signal).finally(() => watches.delete(watch)),
      )
      return () => watch.abort()
    },
    dispose: () => watches.forEach((watch) => watch.abort()),
  }
}

function rawItemOf(value: unknown): unknown {
  return value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.length) : (value ?? null)
}

function itemOf(value: unknown): string | null {
  return value instanceof Uint8Array ? String(rawItemOf(value)) : ((value ?? null) as string | null)
}

/** Reports the changes of all replicas. After a gap, it reports every key that may have changed. */
async function follow(map: MapReader<string, unknown>, known: Set<string>, report: WatchCallback, signal: AbortSignal): Promise<void> {
  const changed = (key: string, exists: boolean): void => {
    if (key === KEEP_MARK) return
    if (exists) known.add(key)
    else known.delete(key)
    callUser('a watcher of unstorage', () => report(exists ? 'update' : 'remove', key))
  }
  // The Map's own version may be older than the changes that a replica keeps.
  const { lineage = map.version.lineage, position } = map.group
  try {
    for await (const { type, entries } of map.watch({ since: { lineage, index: position.value.index }, signal })) {
      if (type === 'reset') for (const key of known.difference(new Set(entries.map((entry) => entry.key)))) changed(key, false)
      for (const { key, value } of entries) changed(key, value !== undefined)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}
