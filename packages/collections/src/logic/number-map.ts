const SHARD_BITS = 8

/** Spreads the low 32 bits of an integer over `bits` bits. */
export function spread(key: number, bits: number): number {
  return Math.imul(key, 0x9e37_79b1) >>> (32 - bits)
}

/** A map of integers that grows in small steps. One `Map` with a million entries blocks for tens of milliseconds when it doubles. */
export class NumberMap {
  readonly #shards: (Map<number, number> | undefined)[] = Array.from({ length: 2 ** SHARD_BITS })

  get(key: number): number | undefined {
    return this.#shards[spread(key, SHARD_BITS)]?.get(key)
  }

  set(key: number, value: number): void {
    const shard = (this.#shards[spread(key, SHARD_BITS)] ??= new Map())
    shard.set(key, value)
  }
}
