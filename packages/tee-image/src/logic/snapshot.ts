import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'

/**
 * URL of Ubuntu's snapshot service, which provides the package archive as it was at any time since March 2023.
 * Snapshots are needed because the current archive removes a package soon after it is superseded.
 */
export const SNAPSHOT_SERVICE = 'https://snapshot.ubuntu.com/ubuntu/'

const ARCHIVE = /^\s*https?:\/\/(?:archive|security)\.ubuntu\.com\/ubuntu(?=[/\s])/
const ID = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/
const HOUR = 3_600_000
// This module converts given times, and never reads the clock.
// oxlint-disable-next-line no-restricted-globals
const Timestamp = Date

/** Returns the id of the snapshot of Ubuntu's package archive at the last full hour, like `20260301T030000Z`. */
export function latestSnapshot(now: number): string {
  return idOf(now - (now % HOUR))
}

/**
 * Validates the id of a snapshot of Ubuntu's package archive. The id is a UTC time. Throws `ERR_INVALID_OPTION` unless
 * that time is in the past, because the packages for a future time can still change.
 */
export function checkSnapshot(value: string | undefined, now: number): string | undefined {
  const id = check.text('snapshot', value, { default: undefined })
  if (id === undefined) return undefined
  const time = Timestamp.parse(id.replace(ID, '$1-$2-$3T$4:$5:$6Z'))
  if (time <= now && idOf(time) === id) return id
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `snapshot is ${JSON.stringify(id)}; it must be a past time in UTC, like ${latestSnapshot(now)}`,
  )
}

/** Whether a URL or a repository line names Ubuntu's current archive. */
export function isInArchive(address: string): boolean {
  return ARCHIVE.test(address)
}

/**
 * Rewrites a URL or an apt repository line so that it points to a dated snapshot of Ubuntu's package archive, instead
 * of the current archive. Addresses outside that archive stay as they are.
 */
export function atSnapshot(address: string, snapshot: string | undefined): string {
  return snapshot === undefined ? address : address.replace(ARCHIVE, `${SNAPSHOT_SERVICE}${snapshot}`)
}

function idOf(time: number): string {
  return new Timestamp(time).toISOString().replaceAll(/[-:]|\.\d+/g, '')
}
