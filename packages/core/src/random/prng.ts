/**
 * A source of random numbers. All code outside `@mosaik/core/system` and `@mosaik/libp2p` gets its randomness through
 * this interface.
 */
export interface Prng {
  /** Returns a uniformly distributed integer in [0, 2³²). */
  uint32(): number
  /** Returns a uniformly distributed number in [0, 1). */
  float(): number
  /** Returns `length` random bytes in a new array. */
  bytes(length: number): Uint8Array
}
