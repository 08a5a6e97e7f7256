import { deriveId, toBytes, uniqueId } from '@mosaik/core'
import type { UniqueId } from '@mosaik/core'
import { MemoCache } from '../memo-cache.ts'

/** Number of buckets. The first byte of a peer's hashed id selects its bucket. */
export const BUCKETS = 256
/** Size of one bucket's hash, in bytes. */
export const BUCKET_HASH_BYTES = 8
const ROOT_DOMAIN = uniqueId('mosaik/discovery/catalog/1')
const BUCKET_DOMAIN = uniqueId('mosaik/discovery/bucket/1')
const hashes = new MemoCache<Uint8Array>(1024)

/**
 * A two-level hash of a catalog. The root hash shows whether two catalogs are equal, and the bucket hashes show where
 * they differ. Hashes are computed on demand, and only for buckets that have changed.
 */
export interface CatalogDigest {
  /**
   * Records which version of a peer's catalog entry is current. `key` is the hash of the peer id, and `id` identifies
   * the version. For a peer that has left, `id` identifies its departure notice instead.
   */
  set(key: string, id: UniqueId): void
  delete(key: string): void
  /**
   * Returns the hash of each bucket, concatenated. The catalog's entries are divided into `BUCKETS` buckets, and each
   * hash has `BUCKET_HASH_BYTES` bytes. The hash of an empty bucket is all zeros. The caller must not modify the
   * result.
   */
  hashes(): Uint8Array
  root(): UniqueId
  /** Returns the keys (hashed peer ids) in a bucket. */
  keysIn(bucket: number): Iterable<string>
}

export function createDigest(): CatalogDigest {
  return new BucketDigest()
}

class BucketDigest implements CatalogDigest {
  readonly #buckets: Map<string, UniqueId>[] = Array.from({ length: BUCKETS }, () => new Map<string, UniqueId>())
  readonly #changed = new Set<number>()
  #hashes: Uint8Array = new Uint8Array(BUCKETS * BUCKET_HASH_BYTES)
  #root: UniqueId | undefined

  set(key: string, id: UniqueId): void {
    const bucket = bucketOf(key)
    this.#bucket(bucket).set(key, id)
    this.#touch(bucket)
  }

  delete(key: string): void {
    const bucket = bucketOf(key)
    if (this.#bucket(bucket).delete(key)) this.#touch(bucket)
  }

  hashes(): Uint8Array {
    if (this.#changed.size > 0) {
      this.#hashes = this.#hashes.slice()
      for (const bucket of this.#changed) this.#hashes.set(hashBucket(this.#bucket(bucket)), bucket * BUCKET_HASH_BYTES)
      this.#changed.clear()
    }
    return this.#hashes
  }

  root(): UniqueId {
    this.#root ??= deriveId(ROOT_DOMAIN, this.hashes())
    return this.#root
  }

  keysIn(bucket: number): Iterable<string> {
    return this.#bucket(bucket).keys()
  }

  #bucket(bucket: number): Map<string, UniqueId> {
    return this.#buckets[bucket] as Map<string, UniqueId>
  }

  #touch(bucket: number): void {
    this.#changed.add(bucket)
    this.#root = undefined
  }
}

function bucketOf(key: string): number {
  return Number.parseInt(key.slice(0, 2), 16)
}

/** Returns the buckets in which two lists of hashes differ. */
export function differingBuckets(a: Uint8Array, b: Uint8Array): number[] {
  const differing: number[] = []
  for (let bucket = 0; bucket < BUCKETS; bucket++) {
    const at = bucket * BUCKET_HASH_BYTES
    for (let i = at; i < at + BUCKET_HASH_BYTES; i++) {
      if (a[i] === b[i]) continue
      differing.push(bucket)
      break
    }
  }
  return differing
}

/**
 * Returns the truncated hash of one bucket of the catalog. The hash covers the ids of the bucket's entries and
 * departure notices, sorted by hashed peer id.
 */
function hashBucket(bucket: ReadonlyMap<string, UniqueId>): Uint8Array {
  if (bucket.size === 0) return new Uint8Array(BUCKET_HASH_BYTES)
  const keys = [...bucket.keys()].sort()
  const ids = keys.map((key) => bucket.get(key)).join('')
  return hashes.get(ids) ?? hashes.add(ids, toBytes(deriveId(BUCKET_DOMAIN, Buffer.from(ids, 'hex'))).subarray(0, BUCKET_HASH_BYTES))
}
