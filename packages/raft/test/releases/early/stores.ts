import { readFileSync } from 'node:fs'
import { nextPlace, putFiles, type StoredGroup } from '../format-2/stores.ts'
import { current, type Part, type Place } from '../mixed.ts'
import type { Upgrade } from '../upgrade.ts'

/** The directories of a group's members, and what that release has read from them. */
export interface EarlyGroup extends Omit<StoredGroup, 'kind'> {
  /** Simulated time at which the members ended, ms. */
  readonly now: number
  /** Further contents, for the kinds that hold more than lines. */
  readonly shown?: unknown
}

export const earlyFile = (name: string): string => `${import.meta.dirname}/${name}.json`

/** Starts members of the present version on the stores of an early release, and expects their lines. The world's seed must not be `name`, with which they were made. */
export async function startOn<P extends Part>(group: Upgrade<P>, name: string): Promise<EarlyGroup & { readonly places: Place<P>[] }> {
  const stored = (JSON.parse(readFileSync(earlyFile('groups'), 'utf8')) as Record<string, EarlyGroup>)[name] as EarlyGroup
  await group.world.run(stored.now)
  for (const line of stored.lines) group.expected.add(line)
  for (const files of stored.members) {
    const place = await nextPlace(group)
    putFiles(place.disk, files)
    await group.start(place, current)
  }
  return { ...stored, places: [...group.places] }
}
