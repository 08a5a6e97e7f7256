/** A day, or a time in UTC with at most milliseconds. */
const ISO_TIME = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])(?:[ T](?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,3})?Z?)?$/
/** The days that SQLite may move into the next month. */
const LATE_DAY = /^.{5}(?:02-(?:29|3)|(?:0[469]|11)-31)/
const SIMPLE_FORMAT = /^(?:[ -$&-~]|%[YmdHMS])+$/
const PLACES: Readonly<Record<string, number>> = { Y: 0, m: 5, d: 8, H: 11, M: 14, S: 17 }

/** Returns the result of a date function that only cuts a time in ISO form, and otherwise undefined. That saves a call of SQLite. */
export function cutIsoTime(name: string, values: readonly unknown[]): string | undefined {
  const time = values.at(-1)
  if (values.length !== (name === 'strftime' ? 2 : 1) || typeof time !== 'string' || !ISO_TIME.test(time) || LATE_DAY.test(time))
    return undefined
  if (name === 'date') return time.slice(0, 10)
  const whole = `${time.slice(0, 10)} ${time.slice(11, 19) || '00:00:00'}`
  if (name === 'datetime') return whole
  if (name === 'time') return whole.slice(11)
  const [format] = values
  if (name !== 'strftime' || typeof format !== 'string' || !SIMPLE_FORMAT.test(format)) return undefined
  let text = ''
  for (let i = 0; i < format.length; i++) {
    const place = format[i] === '%' ? PLACES[format.charAt(++i)] : undefined
    text += place === undefined ? format.charAt(i) : whole.slice(place, place === 0 ? 4 : place + 2)
  }
  return text
}
