// `Date` is used only to parse and format timestamps, never to read the clock.
// oxlint-disable-next-line no-restricted-globals
const Timestamp = Date

const TEXT = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/

/** Parses a time like `2026-01-31T12:00:00Z` into ms since the epoch. Returns undefined for other text. */
export function parseTimestamp(text: string): number | undefined {
  const time = TEXT.test(text) ? Timestamp.parse(text) : Number.NaN
  return Number.isNaN(time) ? undefined : time
}

/** Parses a time like `Sat, 31 Jan 2026 12:00:00 GMT` into ms since the epoch. Returns undefined for other text. */
export function parseHttpDate(text: string): number | undefined {
  const time = text.endsWith(' GMT') ? Timestamp.parse(text) : Number.NaN
  return Number.isNaN(time) ? undefined : time
}

/** Formats a time like `2026-01-31T12:00:00Z`, in whole seconds. */
export function formatTimestamp(time: number): string {
  return `${new Timestamp(time).toISOString().slice(0, 19)}Z`
}
