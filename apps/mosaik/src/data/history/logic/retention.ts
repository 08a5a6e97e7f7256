/** Decides which files a history no longer needs. */
import { baseOfFile, isBaseOf, logAt, logsAmong, stampIn, timeIn } from '../wire/names.ts'
import type { Round } from '../wire/rounds.ts'

/** Returns the log in which the window of `--keep` begins, unless all logs are later. */
export function firstKeptLog(files: readonly string[], since: number): string | undefined {
  return logsAmong(files).findLast((log) => timeIn(log) <= since)
}

/**
 * Returns the files that no round from the log `first` on needs. `round` is the first one of that log.
 *
 * Each part of that round needs its base, and the logs from the base's stamp up to its last entries. So a group that has been
 * missing for long keeps its last state, but not the logs that were written since.
 */
export function unneededFiles(files: readonly string[], first: string, round: Round): string[] {
  const logs = logsAmong(files)
  const parts = round.groups.flatMap((group) => group.parts)
  const ranges = parts.map(({ base, idleSince = first }) => ({ from: logAt(logs, base), to: logAt(logs, idleSince) }))
  const oldLogs = logs.filter((log, at) => log < first && !ranges.some(({ from, to }) => from <= at && at <= to))

  const isNeeded = (base: string): boolean => {
    if (stampIn(base) >= stampIn(first)) return true
    const group = round.groups.find(({ subject }) => isBaseOf(base, subject.group))
    // A base that has begun before the round may get its first part after it.
    return group !== undefined && base >= (group.parts[0]?.base ?? '')
  }
  const oldBases = files.filter((file) => {
    const base = baseOfFile(file)
    return base !== undefined && !isNeeded(base)
  })
  // A base's description goes first, so that a crash leaves no description without its bytes.
  return [...oldBases.toReversed(), ...oldLogs]
}
