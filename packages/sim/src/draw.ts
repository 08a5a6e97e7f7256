import { seededPrng } from '@mosaik/core'

/**
 * A named, seeded source of random values. Sources with different names are independent: using one never changes the
 * values of another.
 */
export interface Draw {
  /** Returns an integer from `min` to `max`, both included. */
  int(min: number, max: number): number
  float(min: number, max: number): number
  chance(probability: number): boolean
  /** Returns an exponentially distributed value with this mean, capped at eight times the mean. */
  around(mean: number): number
  pick<T>(items: readonly T[]): T
  /** Returns `count` distinct items, or all items if there are fewer. */
  some<T>(items: readonly T[], count: number): T[]
  bytes(length: number): Uint8Array
  under(name: string): Draw
}

export function createDraw(name: string): Draw {
  const prng = seededPrng(name)
  const int: Draw['int'] = (min, max) => min + Math.floor(prng.float() * (max - min + 1))
  const pick: Draw['pick'] = (items) => items[int(0, items.length - 1)] as (typeof items)[number]
  return {
    int,
    pick,
    float: (min, max) => min + prng.float() * (max - min),
    chance: (probability) => prng.float() < probability,
    around: (mean) => Math.min(8, -Math.log(1 - prng.float())) * mean,
    some: (items, count) => {
      const rest = [...items]
      return Array.from(
        { length: Math.min(count, rest.length) },
        () => rest.splice(int(0, rest.length - 1), 1)[0] as (typeof items)[number],
      )
    },
    bytes: (length) => prng.bytes(length),
    under: (inner) => createDraw(`${name} ${inner}`),
  }
}
