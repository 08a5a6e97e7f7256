/** One file of a log. */
export interface Segment {
  readonly number: number
  readonly path: string
  /** 2 for those that this version writes. */
  readonly format: number
  /** Entries in it that have not been pruned, truncated or replaced. */
  live: number
  /** It had none when the next segment began, which repeats everything else. */
  isObsolete: boolean
}

const NAME = /^log-(\d{10})\.seg$/

export function newSegment(directory: string, number: number, format: number): Segment {
  return { number, path: segmentPath(directory, number), format, live: 0, isObsolete: false }
}

export function segmentPath(directory: string, number: number): string {
  return `${directory}/log-${String(number).padStart(10, '0')}.seg`
}

/** The number in the name of a segment; undefined for other files. */
export function segmentNumber(name: string): number | undefined {
  const digits = NAME.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}
