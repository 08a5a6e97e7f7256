/** One file of the write-ahead log. */
export interface Segment {
  readonly number: number
  readonly path: string
  /** Format of the file. This version writes format 2. */
  readonly format: number
  /** Number of entries in the segment that have not been pruned, truncated or replaced. */
  live: number
  /**
   * Whether this segment can be deleted. It becomes true when the next segment is started, provided that all entries of
   * this segment have been removed from the log by then.
   *
   * A segment also holds other data, such as the hard state. That data is not lost, because the next segment repeats
   * it.
   */
  isObsolete: boolean
}

const NAME = /^log-(\d{10})\.seg$/

export function newSegment(directory: string, number: number, format: number): Segment {
  return { number, path: segmentPath(directory, number), format, live: 0, isObsolete: false }
}

export function segmentPath(directory: string, number: number): string {
  return `${directory}/log-${String(number).padStart(10, '0')}.seg`
}

/** Returns the number in a segment's file name, or undefined for other files. */
export function segmentNumber(name: string): number | undefined {
  const digits = NAME.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}
