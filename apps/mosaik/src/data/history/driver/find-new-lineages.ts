/** Finds the groups of a moment whose saved history has a break, as after their replicas have started with empty disks. */
import { collectionTitle } from '../../backup/selection.ts'
import type { Restorable, Verdict } from '../logic/moments.ts'
import { utcText } from '../logic/times.ts'
import { baseOfFile, isBaseOf, timeIn } from '../wire/names.ts'
import { readDescription } from './base-files.ts'
import type { Place } from './files.ts'

/** Returns a warning for each group that has an older base of another lineage. That base may have data which the moment lacks. */
export async function findNewLineages(place: Place, { restorable }: Verdict): Promise<string[]> {
  const files = await place.disk.list(place.directory)
  const bases = [...new Set(files.flatMap((file) => baseOfFile(file) ?? []))].sort()
  const warnings: string[] = []
  for (const group of restorable) {
    const first = await firstOfLineage(place, group, bases)
    if (first === undefined) continue
    const time = utcText(timeIn(first))
    warnings.push(
      `the ${collectionTitle(group.subject)} has had another log (lineage) since ${time}, as after a start with empty disks, a recovery or a merge, ` +
        `so its latest state may lack earlier data; "mosaik history ${place.directory} --until ${time}" lists the times before that change`,
    )
  }
  return warnings
}

/** Returns the first base of the group's present lineage, if a base of another lineage precedes it. */
async function firstOfLineage(place: Place, { subject, base }: Restorable, bases: readonly string[]): Promise<string | undefined> {
  let first = base.name
  for (const name of bases.filter((each) => each < base.name && isBaseOf(each, subject.group)).toReversed()) {
    const older = await readDescription(place, name)
    if ('problem' in older) continue
    if (older.lineage !== base.lineage) return first
    first = name
  }
  return undefined
}
