const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const

/** The two largest units, as in `3 d 4 h`, and seconds alone below ten minutes' worth of them. */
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

/** Of a round trip. */
export function formatLatency(ms: number | undefined): string {
  if (ms === undefined) return '-'
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
}

/** With thousands apart, as in `12 500`, and a decimal below ten unless it is whole. */
export function formatCount(value: number): string {
  const rounded = value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value))
  return rounded.replaceAll(/\B(?=(?:\d{3})+(?!\d))/g, ' ')
}

export function formatBytes(value: number): string {
  const power = Math.min(4, Math.max(0, Math.floor(Math.log2(Math.max(1, value)) / 10)))
  return `${formatCount(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Local time, as in `14:03:59`. */
export function timeOfDay(at: number): string {
  return new Date(at).toTimeString().slice(0, 8)
}

const NAMED = 4

/** The first four names, and the number of the others. */
export function formatList(names: readonly string[]): string {
  return names.length > NAMED ? `${names.slice(0, NAMED).join(', ')} and ${names.length - NAMED} more` : names.join(', ')
}

/** As in `3 nodes`. */
export function plural(amount: number, one: string, many: string = `${one}s`): string {
  return `${formatCount(amount)} ${amount === 1 ? one : many}`
}
