import { NotFoundError } from '@libp2p/interface'
import type { KadDHTComponents } from '@libp2p/kad-dht'

export type Datastore = KadDHTComponents['datastore']
type Key = Parameters<Datastore['get']>[0]

export interface RecordStoreLimits {
  /** Lifetime of a record after it was last put, ms. */
  readonly validity: number
  /** Maximum number of records. The oldest is evicted first. */
  readonly records: number
  /**
   * Maximum number of records per provider. Beyond it, that provider's oldest record is evicted. The last segment of a
   * record's key names its provider.
   */
  readonly perProvider: number
  /** Maximum size of a value, bytes. A larger one is refused. */
  readonly valueBytes: number
}

interface Entry {
  readonly provider: string
  readonly value: Uint8Array
  readonly expires: number
}

/**
 * Creates the bounded in-memory store for the records that peers put into the DHT.
 *
 * The store enforces expiry itself, and never returns an expired record. kad-dht's own expiry is too slow: it keeps
 * records for days, and checks them only once an hour.
 */
export function createRecordStore(limits: RecordStoreLimits, now: () => number): Datastore {
  const entries = new Map<string, Entry>()
  const byProvider = new Map<string, Set<string>>()

  const remove = (name: string): void => {
    const entry = entries.get(name)
    if (entry === undefined) return
    entries.delete(name)
    const names = byProvider.get(entry.provider)
    names?.delete(name)
    if (names?.size === 0) byProvider.delete(entry.provider)
  }
  const oldest = (names: Iterable<string>): void => {
    for (const name of names) return remove(name)
  }
  const live = (name: string): Entry | undefined => {
    const entry = entries.get(name)
    if (entry === undefined || entry.expires > now()) return entry
    remove(name)
    return undefined
  }

  const put = (key: Key, value: Uint8Array): Key => {
    if (value.byteLength > limits.valueBytes)
      throw new RangeError(`the DHT record is too large: it may have at most ${limits.valueBytes} bytes, not ${value.byteLength}`)
    const name = key.toString()
    const provider = name.slice(name.lastIndexOf('/') + 1)
    remove(name)
    const names = byProvider.get(provider) ?? new Set<string>()
    if (names.size >= limits.perProvider) oldest(names)
    if (entries.size >= limits.records) oldest(entries.keys())
    // The key and the value may be views of pooled buffers, so only copies are kept.
    entries.set(name, { provider, value: new Uint8Array(value), expires: now() + limits.validity })
    byProvider.set(provider, names.add(name))
    return key
  }
  const get = (key: Key): Uint8Array => {
    const entry = live(key.toString())
    if (entry === undefined) throw new NotFoundError(`no DHT record is stored under the key ${key}`)
    return entry.value
  }
  async function* query({ prefix = '' }: { prefix?: string }): AsyncGenerator<{ key: string; value: Uint8Array }> {
    for (const name of [...entries.keys()]) {
      const entry = name.startsWith(prefix) ? live(name) : undefined
      // A plain string can serve as the key, because kad-dht only calls `toString` on it.
      if (entry !== undefined) yield { key: name, value: entry.value }
    }
  }

  // kad-dht calls only these methods of a datastore. It uses neither batches nor key streams.
  return {
    put: async (key: Key, value: Uint8Array) => put(key, value),
    get: async (key: Key) => get(key),
    has: async (key: Key) => live(key.toString()) !== undefined,
    delete: async (key: Key) => remove(key.toString()),
    query,
  } as unknown as Datastore
}
