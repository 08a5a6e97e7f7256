const MIB = 2 ** 20

/** Growth that still counts as level: compiled code and bounded caches keep filling for some minutes. */
export const TOLERANCE = { heapUsed: 4 * MIB, heapData: 1.5 * MIB, external: 1 * MIB, arrayBuffers: 1 * MIB } as const
/** A run has this many parts of equal length. */
export const PARTS = 5
/** Number of parts at the start that are not checked. */
export const WARM_UP_PARTS = 2

/** The median of each part of a series. One sample may include whatever is in flight; a median does not. */
export function mediansOf(series: readonly number[]): number[] {
  return Array.from({ length: PARTS }, (_, i) => {
    const part = series.slice(Math.floor((i * series.length) / PARTS), Math.floor(((i + 1) * series.length) / PARTS))
    return part.toSorted((a, b) => a - b)[Math.floor(part.length / 2)] ?? Number.NaN
  })
}

/** Growth from the first part after the warm-up to the last part. NaN when there are too few samples. */
export function growthOf(series: readonly number[]): number {
  const medians = mediansOf(series)
  return (medians.at(-1) as number) - (medians[WARM_UP_PARTS] as number)
}
