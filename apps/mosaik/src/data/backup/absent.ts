/** Finds the groups that no node has open, but of which a backup can know: from a store on a node, or from the file that it would replace. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { type GroupId, shortId, uniqueId } from '@mosaik/core'
import type { Logger } from '@mosaik/node'
import { groupOfBackup } from '@mosaik/sqlite/internal'
import type { NodeState, Overview, StoreState } from '../../monitor/types.ts'
import { sanitize } from '../../terminal/text.ts'
import { plural } from '../../terminal/units.ts'
import { type Failure, hasNoMachine, isDatabaseFile, PLAIN_NAME, readBackup } from './file.ts'
import { type Candidate, collectionTitle } from './selection.ts'

/** A group that cannot be saved, or a collection of it. `failure` says why, and has the word that excludes it. */
export interface AbsentGroup extends Candidate {
  readonly failure: Failure
}

/** What the file has that a backup would replace. `plain` stands for a SQLite file that does not name its group. */
export type EarlierContents = readonly Candidate[] | 'plain'

/** Minimum number of digits of a group's id in the path of a store that its node reports. */
const MIN_ID_DIGITS = 6
const IN_EARLIER_FILE = 'the earlier file has it, but no running node does; start its nodes'
const UNPROVED = 'the earlier file has it, but no running node has proved its key; start its nodes, and pass that key'

/** Returns nothing for a file that does not exist, or that is not a readable backup. */
export async function readEarlier(
  file: string,
  { signal, logger }: { readonly signal: AbortSignal; readonly logger: Logger },
): Promise<EarlierContents> {
  const stats = file === '-' ? undefined : await stat(file).catch(() => undefined)
  if (stats?.isFile() !== true || stats.size === 0) return []
  try {
    if (await isDatabaseFile(file)) return contentsOfPlain(file)
    await using source = createReadStream(file, { signal })
    const backup = await readBackup(source, sanitize(file))
    if ('path' in backup) return 'plain'
    const { collections, groups = [], files = [] } = backup
    return [
      ...collections.map(({ id, name, kind, group, definition, database }) => ({
        id,
        name,
        kind,
        group,
        definition,
        ...(database && { database }),
      })),
      ...[...groups.filter((each) => !hasNoMachine(each)), ...files].map(({ name, kind, group }) => ({ name, kind, group })),
    ]
  } catch (error) {
    signal.throwIfAborted()
    logger.warn('the earlier file cannot be read, so the backup is not compared with it: %s', (error as Error).message)
    return []
  }
}

function contentsOfPlain(file: string): EarlierContents {
  const group = groupOfBackup(file)
  return group === undefined ? 'plain' : [{ name: PLAIN_NAME, kind: 'group', group }]
}

/** Returns the groups with a state that no node has open. One group may appear several times. */
export function absentGroups(overview: Overview, earlier: EarlierContents = []): AbsentGroup[] {
  const { groups, unopened, nodes } = overview
  const open = new Set(groups.map(({ id }) => id))
  // A path that a program has chosen may have only the start of the group's id.
  const isOpen = ({ id, directory }: StoreState): boolean =>
    id === undefined ? groups.some((group) => directory?.includes(group.id.slice(0, MIN_ID_DIGITS))) : open.has(id)
  const stores = unopened.filter((store) => store.kind !== 'locks' && store.machine !== 'none' && !isOpen(store))
  const stored = [...stores.map(ofStore), ...nodes.flatMap(ofUnlistedStores)]
  if (earlier !== 'plain')
    return [...stored, ...earlier.filter(({ group }) => !open.has(group)).map((each) => ofEarlierFile(each, IN_EARLIER_FILE))]
  if ([...groups, ...stores].some(({ machine }) => machine === 'disk')) return stored
  const failure = { title: 'the SQLite database', reason: IN_EARLIER_FILE, exclude: PLAIN_NAME }
  return [...stored, { name: PLAIN_NAME, kind: 'group', group: '' as GroupId, failure }]
}

/**
 * Returns the groups with a key or secret that the earlier file has, and whose key no node has proved now. Any node can report
 * such a group as one without data, while its replicas are down.
 */
export function unprovedGroups(earlier: EarlierContents = [], isProved: (group: GroupId) => boolean): AbsentGroup[] {
  if (earlier === 'plain') return []
  const isProtected = ({ kind, definition }: Candidate): boolean => kind === 'group' || definition?.hasSecret === true
  return earlier.filter((each) => isProtected(each) && !isProved(each.group)).map((each) => ofEarlierFile(each, UNPROVED))
}

/** A store whose path lacks the group's id goes by the id of its node. */
function ofStore({ id, name, kind, peerId, node, directory }: StoreState): AbsentGroup {
  const group = (id ?? peerId) as GroupId
  const candidate = { name, kind, group, ...(kind === 'database' && name !== undefined && { id: uniqueId(name) }) }
  const where = sanitize(directory === undefined ? node : `${node} in ${directory}`)
  const reason = `no node has it open, but its store is on ${where}; open it in the program, or move its stores away if it is retired`
  return { ...candidate, failure: { title: titleWithId(candidate), reason, exclude: shortId(group) } }
}

/** A report lists a limited number of groups, and only counts the other stores. */
function ofUnlistedStores({ peerId, name, report }: NodeState): AbsentGroup[] {
  const listed = report?.groupList.filter(({ role }) => role === 'stored').length ?? 0
  const unlisted = (report?.unopenedStores?.count ?? 0) - listed
  if (unlisted <= 0) return []
  const title = `${plural(unlisted, 'store')} on ${sanitize(name)}`
  const failure = { title, reason: 'that node has not opened them, and has too many groups to list them', exclude: shortId(peerId) }
  return [{ name: undefined, kind: 'stores', group: peerId as string as GroupId, failure }]
}

function ofEarlierFile(saved: Candidate, reason: string): AbsentGroup {
  const { group, database } = saved
  const title = titleWithId(database === undefined ? saved : { name: database.name, kind: 'database', group })
  return { ...saved, failure: { title, reason, exclude: shortId(group) } }
}

/** A retired group can have the name of the live one. */
function titleWithId(candidate: Candidate): string {
  const title = collectionTitle(candidate)
  const id = shortId(candidate.group)
  return candidate.name === undefined || title.includes(id) ? title : `${title} (${id})`
}
