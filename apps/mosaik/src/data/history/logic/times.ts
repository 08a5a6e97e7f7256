/** Reads and writes the times of `mosaik history`. */
import { toMs, type Duration } from '@mosaik/core'

const AGO = /^(\d+(?:\.\d+)?(?:ms|s|m|h|d))(?: ago)?$/
const DAY = String.raw`(?<date>\d{4}-\d\d-\d\d)|(?<word>today|yesterday)`
const TIME = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?`
const ZONE = String.raw`(?<utc>z|utc|gmt)?(?:(?<sign>[+-])(?<zoneHour>\d\d?)(?::?(?<zoneMinute>\d\d))?)?`
const DATE_AND_TIME = new RegExp(String.raw`^(?:(?:${DAY})(?:t| +))?${TIME} *${ZONE}$`)
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
/** No zone is further from UTC. */
const MAX_ZONE_MS = 14 * 60 * MINUTE_MS
const NO_SUCH_TIME = { problem: 'there is no such date or time' }

/** A time in ms since 1970, or why the text is none. */
export type ParsedTime = { readonly ms: number } | { readonly problem: string }

/** Reads a date and time with or without a zone, a time of today, or a duration before `now`. */
export function parseTime(text: string, now: number): ParsedTime {
  const typed = text.trim().toLowerCase()
  const duration = AGO.exec(typed)?.[1]
  if (duration !== undefined) {
    const ms = Math.floor(now - toMs(duration as Duration))
    return ms < 0 ? NO_SUCH_TIME : { ms }
  }
  const fields = DATE_AND_TIME.exec(/^\d{4}-\d\d-\d\d$/.test(typed) ? `${typed} 00:00` : typed)?.groups
  if (fields === undefined)
    return {
      problem: 'write a local time like "2027-01-08 14:02:59" or 14:02, one with its zone like 2027-01-08T14:02:59Z, or an age like 10m',
    }

  const { date, word, hour = '', minute, second = '00', fraction = '', zoneMinute = '0' } = fields
  const zone = zoneIn(fields)
  if (Math.abs(zone ?? 0) > MAX_ZONE_MS || Number(zoneMinute) >= 60)
    return { problem: 'there is no such zone; write an offset of at most 14 hours, such as +01:00' }
  const today = now + (zone ?? localOffsetAt(now))
  const day = date ?? utcText(word === 'yesterday' ? today - DAY_MS : today).slice(0, 10)
  const iso = `${day}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}Z`
  const onClock = Date.parse(iso)
  // `Date.parse` would turn February 30 into a day of March.
  if (Number.isNaN(onClock) || utcText(onClock) !== iso) return NO_SUCH_TIME
  return zone === undefined ? fromLocal(onClock) : { ms: onClock - zone }
}

/** Returns the offset from UTC that the text has, in ms. */
function zoneIn({ utc, sign, zoneHour, zoneMinute = '0' }: Readonly<Record<string, string | undefined>>): number | undefined {
  if (sign === undefined) return utc === undefined ? undefined : 0
  return Number(`${sign}1`) * (60 * Number(zoneHour) + Number(zoneMinute)) * MINUTE_MS
}

/** When daylight saving time begins or ends, a local time occurs never or twice. */
function fromLocal(onClock: number): ParsedTime {
  const offsets = new Set([localOffsetAt(onClock - DAY_MS), localOffsetAt(onClock + DAY_MS)])
  const [ms, other] = [...offsets].map((offset) => onClock - offset).filter((each) => each + localOffsetAt(each) === onClock)
  if (ms === undefined) return { problem: 'the local clocks skipped that time; write it with its zone' }
  if (other !== undefined) return { problem: `the local clocks showed that time twice; write ${utcText(ms)} or ${utcText(other)}` }
  return { ms }
}

function localOffsetAt(ms: number): number {
  return -new Date(ms).getTimezoneOffset() * MINUTE_MS
}

export function utcText(ms: number): string {
  return new Date(ms).toISOString()
}

/** Returns a text such as `2027-01-08 15:02:59.120 +01:00`, which `parseTime` reads. */
export function localText(ms: number): string {
  const offset = localOffsetAt(ms)
  const onClock = utcText(ms + offset).slice(0, -1)
  const zone = utcText(Math.abs(offset)).slice(11, 16)
  return `${onClock.replace('T', ' ')} ${offset < 0 ? '-' : '+'}${zone}`
}
