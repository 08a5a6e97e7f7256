/**
 * The names of a history's files. docs/protocol/history.md describes them.
 *
 * Each name begins with a *stamp*: an epoch and a time. The epoch rises whenever the archiver's clock has stepped back, so stamps
 * sort in the order in which they were written.
 */
import type { GroupId } from '@mosaik/core'

const EPOCH_DIGITS = 6
const STAMP = String.raw`\d{${EPOCH_DIGITS}}\.\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}Z`
const STAMP_LENGTH = stampOf(0, 0).length
const LOG = new RegExp(String.raw`^(${STAMP}\.log)(\.open)?$`)
const BASE_FILE = new RegExp(String.raw`^(${STAMP}\.[\da-f]+)\.(json|gz)(\.part)?$`)

/** The ending of the log that still grows. */
export const OPEN = '.open'
/** The ending of a base's file while it is written. */
export const PARTIAL = '.part'

export function stampOf(epoch: number, ms: number): string {
  return `${String(epoch).padStart(EPOCH_DIGITS, '0')}.${new Date(ms).toISOString().replaceAll(':', '-')}`
}

export function stampIn(name: string): string {
  return name.slice(0, STAMP_LENGTH)
}

export function epochIn(name: string): number {
  return Number(name.slice(0, EPOCH_DIGITS))
}

export function timeIn(name: string): number {
  return Date.parse(name.slice(EPOCH_DIGITS + 1, STAMP_LENGTH).replace(/T(\d\d)-(\d\d)-/, 'T$1:$2:'))
}

/** The name has the full id, because any node can report a group that has the short id of another, and would overwrite its files. */
export function baseName(stamp: string, group: GroupId): string {
  return `${stamp}.${group}`
}

export function isBaseOf(base: string, group: GroupId): boolean {
  return baseName(stampIn(base), group).startsWith(base)
}

/** Returns the name of the base that a file belongs to, if it does. */
export function baseOfFile(file: string): string | undefined {
  return BASE_FILE.exec(file)?.[1]
}

/** Returns the logs among a directory's files, oldest first and without `OPEN`. A copy of the directory may have one under both names. */
export function logsAmong(files: readonly string[]): string[] {
  return [...new Set(files.flatMap((file) => LOG.exec(file)?.[1] ?? []))].sort()
}

/** Returns the position of the log that was open at the stamp of `name`, or 0 if all are later. */
export function logAt(logs: readonly string[], name: string): number {
  const stamp = stampIn(name)
  const found = logs.findLastIndex((log) => stampIn(log) <= stamp)
  return Math.max(0, found)
}
