const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const

/** Formats a duration with its two largest units, such as `3 d 4 h`. */
export function formatDuration(ms: number): string {
  const largest = UNITS.findIndex(([, size]) => ms >= size)
  if (largest === -1) return '0 s'
  let left = ms
  const parts = UNITS.slice(largest, largest + 2).map(([unit, size]) => {
    const count = Math.floor(left / size)
    left -= count * size
    return count === 0 ? '' : `${count} ${unit}`
  })
  return parts.filter((part) => part !== '').join(' ')
}

/** Formats a latency, with one decimal below 10 ms. */
export function formatLatency(ms: number | undefined): string {
  if (ms === undefined) return '-'
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
}

/** Formats a number with spaces between thousands, such as `12 500`. A fraction below ten keeps one decimal. */
export function formatCount(value: number): string {
  const rounded = value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value))
  return rounded.replaceAll(/\B(?=(?:\d{3})+(?!\d))/g, ' ')
}

export function formatBytes(value: number): string {
  const power = Math.min(4, Math.max(0, Math.floor(Math.log2(Math.max(1, value)) / 10)))
  return `${formatCount(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Formats a timestamp as local time, such as `14:03:59`. */
export function timeOfDay(at: number): string {
  return new Date(at).toTimeString().slice(0, 8)
}

/** Formats a timestamp in ISO 8601, such as `2031-05-04T14:03:59Z`. Returns undefined if there is no valid one. */
export function formatDate(at: number | undefined): string | undefined {
  return (new Date(at ?? Number.NaN).toJSON() as string | null)?.replace(/\.\d+/, '')
}

const NAMED = 4

/** Joins the first four names, followed by the number of remaining ones. */
export function formatList(names: readonly string[]): string {
  return names.length > NAMED ? `${names.slice(0, NAMED).join(', ')} and ${names.length - NAMED} more` : names.join(', ')
}

/** Formats an amount with its noun, such as `3 nodes`. */
export function plural(amount: number, one: string, many: string = `${one}s`): string {
  return `${formatCount(amount)} ${amount === 1 ? one : many}`
}
