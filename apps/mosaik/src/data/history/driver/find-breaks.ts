/** Finds the groups of a moment whose replicas have left the log that the archiver followed, as after a start with empty disks. */
import type { GroupId } from '@mosaik/core'
import { collectionTitle } from '../../backup/selection.ts'
import { utcText } from '../logic/times.ts'
import { baseOfFile, logAt, stampIn, timeIn } from '../wire/names.ts'
import type { History, JudgedRound } from './reader.ts'

/** Returns a warning for each such group, because an earlier moment may have data that this one lacks. */
export async function findBreaks(history: History, moment: JudgedRound): Promise<string[]> {
  const { disk, directory } = history.options
  // Each break makes the archiver begin a base, so only the logs of those rounds are read.
  const bases = (await disk.list(directory)).flatMap((file) => baseOfFile(file) ?? []).filter((base) => stampIn(base) <= moment.stamp)
  const logs = new Set(bases.sort().map((base) => logAt(history.logs, base)))
  const seen = new Set<string>()
  const lastBreaks = new Map<GroupId, number>()
  for (const log of logs)
    for await (const { groups, to } of history.rounds(log, log))
      for (const { subject, parts } of groups) {
        const ended = parts.find((part) => part.ended === 'differs' && !seen.has(part.base))
        if (ended === undefined || to > moment.to) continue
        seen.add(ended.base)
        // This round may already have a moment of the new base.
        const next = parts.find((part) => part.ended === undefined)
        lastBreaks.set(subject.group, next === undefined ? to : timeIn(next.base))
      }
  return moment.restorable.flatMap(({ subject }) => {
    const at = lastBreaks.get(subject.group)
    if (at === undefined) return []
    const time = utcText(at)
    const cause = 'as after a start with empty or restored disks, a recovery or a merge'
    return `the ${collectionTitle(subject)} had changed to another log by ${time}, ${cause}, so its latest state may lack earlier data; to list the times before that, pass "--until ${time}" instead of --at and --out`
  })
}
