import type { PeerId } from '@mosaik/core'
import type { CollectionReport } from '@mosaik/inspect'
import { formatCount, formatDate, formatDuration, plural } from '../terminal/units.ts'
import { byName, type NameOf, type ObservedNode } from './observed-node.ts'
import type { CollectionState, GroupState, Overview, ReplicaState } from './types.ts'

/** Number of jobs in each state. The page uses this type, and so cannot take it from `@mosaik/node`. */
export type JobCounts = NonNullable<NonNullable<CollectionState['details']>['jobs']>

/** The states of a job, in the order in which a job passes through them. */
export const JOB_STATE_ORDER: readonly (keyof JobCounts)[] = ['delayed', 'waiting', 'active', 'completed', 'failed']

interface Replica {
  readonly by: ObservedNode
  readonly report: Omit<CollectionReport, 'kind'> & Pick<CollectionState, 'kind' | 'database'> & { readonly isOnClient?: boolean }
}

/**
 * Returns the state of every collection that some node has open. Collections with the same name but different options
 * are listed separately.
 */
export function collectionStates(
  observed: readonly ObservedNode[],
  groups: readonly GroupState[],
  nameOf: NameOf,
): readonly CollectionState[] {
  return statesOf(observed, groups, nameOf, ({ collections, databases = [], clientOf = [] }) => [
    ...collections,
    ...clientOf.flatMap(({ collections: own }) => own.map((each) => ({ ...each, isOnClient: true }))),
    ...databases.flatMap(({ id, name, collections: own }) => own.map((each) => ({ ...each, database: { id, name } }))),
  ])
}

export function databaseStates(
  observed: readonly ObservedNode[],
  groups: readonly GroupState[],
  nameOf: NameOf,
): readonly CollectionState[] {
  return statesOf(observed, groups, nameOf, ({ databases = [] }) => databases.map((each) => ({ ...each, kind: 'database' })))
}

/** Returns a text that tells a collection from all others of its network. */
export function referenceOf({ group, id, database }: Pick<CollectionState, 'group' | 'id' | 'database'>): string {
  return database === undefined ? group : `${group}-${id}`
}

/** Returns how many collections of a database no report lists. One that is open but was never written does not exist. */
export function unreportedCount(database: CollectionState, { collections }: { readonly collections: readonly CollectionState[] }): number {
  return Math.max(0, database.size - collections.filter(({ group, version }) => group === database.group && version > 0).length)
}

/** Whether reports may leave out collections of a database, also ones that are open and unwritten. */
export function isCutShort(database: CollectionState, overview: Pick<Overview, 'collections' | 'nodes'>): boolean {
  const reports = overview.nodes.flatMap(({ report }) => report?.databases ?? [])
  return (
    unreportedCount(database, overview) > 0 || reports.some(({ group, isCutShort: isCut }) => group === database.group && isCut === true)
  )
}

function statesOf(
  observed: readonly ObservedNode[],
  groups: readonly GroupState[],
  nameOf: NameOf,
  reportsIn: (report: NonNullable<ObservedNode['report']>) => readonly Replica['report'][],
): readonly CollectionState[] {
  const byReference = new Map<string, Replica[]>()
  const onClients = new Map<string, Replica[]>()
  for (const by of observed)
    for (const report of by.report === undefined ? [] : reportsIn(by.report)) {
      const holders = report.isOnClient === true ? onClients : byReference
      holders.getOrInsertComputed(report.group + report.id, () => []).push({ by, report })
    }
  const states = Array.from(byReference, ([key, replicas]) =>
    collectionState(replicas, onClients.get(key) ?? [], groups.find(({ id }) => id === replicas[0]?.report.group)?.leader, nameOf),
  )
  const namesakeKey = (state: CollectionState): string => (state.database === undefined ? state.id : referenceOf(state))
  const namesakes = Map.groupBy(states, namesakeKey)
  return states
    .map((state) => ({
      ...state,
      strangers: (namesakes.get(namesakeKey(state)) ?? []).map(({ group }) => group).filter((group) => group !== state.group),
    }))
    .toSorted(byName)
}

/** Returns what a database requires all definitions of a collection to agree on. */
export function shapeOf({ kind, definition }: Pick<CollectionState, 'kind' | 'definition'>): string {
  const { capacity } = definition.options
  return kind === 'priority-queue' && capacity !== undefined ? `${kind} of capacity ${capacity}` : kind
}

/** Of the reports of `clients`, only the definitions count. */
function collectionState(
  all: readonly Replica[],
  clients: readonly Replica[],
  leader: PeerId | undefined,
  nameOf: NameOf,
): CollectionState {
  const isLeaders = ({ by }: Replica): number => Number(by.peerId === leader)
  const [best] = all.toSorted((a, b) => isLeaders(b) - isLeaders(a) || byProgress(a, b)) as [Replica, ...Replica[]]
  const { same = [], other = [] } = Object.groupBy([...all, ...clients], ({ report }) =>
    shapeOf(report) === shapeOf(best.report) ? 'same' : 'other',
  )
  const replicas = same.filter(({ report }) => report.isOnClient !== true)
  const { id, kind, group, size, bytes, writeRate, version, details, database } = best.report
  // Commands that write send this definition's retention. The default one could remove what another node wants to keep.
  // A member of a database that has not opened a queue knows none of its settings.
  const withAny = (...names: readonly string[]): Replica | undefined =>
    [best, ...same].find(({ report }) =>
      Object.entries(report.definition.options).some(([name, value]) => value !== undefined && names.includes(name)),
    )
  const { definition } = (withAny('retention') ?? (database && withAny('attempts', 'backoff', 'capacity', 'failedRetention')) ?? best)
    .report
  const [displaced] = replicas
    .flatMap(({ report }) => report.displaced ?? [])
    .toSorted((a, b) => b.count - a.count || b.latest.length - a.latest.length)
  const [memory] = replicas
    .flatMap(({ by }) => (by.report?.memory === undefined ? [] : [{ ...by.report.memory, node: nameOf(by.peerId) }]))
    .toSorted((a, b) => b.used / b.limit - a.used / a.limit)
  return {
    id,
    name: replicas.find(({ report }) => report.name !== undefined)?.report.name,
    kind,
    group,
    ...(database !== undefined && { database }),
    size,
    ...(bytes !== undefined && bytes > 0 && { bytes }),
    ...(writeRate !== undefined && { writeRate }),
    ...(memory !== undefined && { memory }),
    version: version.index,
    replicas: replicas.map((replica) => replicaState(replica, nameOf)).toSorted(byName),
    ...(displaced !== undefined && { displaced }),
    ...(details !== undefined && { details }),
    definition,
    strangers: [],
    ...(other.length > 0 && { misfits: other.map(({ by, report }) => ({ node: nameOf(by.peerId), shape: shapeOf(report) })) }),
  }
}

function replicaState({ by: { peerId }, report: { size, version, isCurrent } }: Replica, nameOf: NameOf): ReplicaState {
  return { peerId, name: nameOf(peerId), size, version: version.index, isCurrent }
}

/**
 * Compares two replicas, so that the most up-to-date one sorts first.
 *
 * The order can be wrong if the replicas are in different lineages (diverged Raft logs), because their log indexes are
 * then not comparable. The caller therefore picks the leader's replica if there is one, and relies on this order only
 * otherwise.
 */
function byProgress({ report: a }: Replica, { report: b }: Replica): number {
  return Number(b.isCurrent) - Number(a.isCurrent) || b.version.index - a.version.index
}

/** Summarizes what goes on in Locks, a WorkQueue or a Topic, such as `3 waiting, 1 failed`. Empty for other kinds. */
export function activityOf({ details: { locks, jobs, queue, topic } = {} }: CollectionState): string {
  if (locks !== undefined) return `${formatCount(locks.holding)} holding, ${formatCount(locks.waiting)} waiting`
  if (topic !== undefined) return plural(topic.cursorCount, 'cursor') + (topic.cursorCount > 0 ? `, lag ${formatCount(topic.maxLag)}` : '')
  if (jobs === undefined) return ''
  const open = JOB_STATE_ORDER.filter((state) => state !== 'completed' && jobs[state] > 0)
  const parts = open.map((state) => `${formatCount(jobs[state])} ${state}`)
  return (queue?.isPaused === true ? ['paused', ...parts] : parts).join(', ') || 'idle'
}

/** Describes the limits and the oldest waiting job of a WorkQueue. A fact that does not apply is undefined. */
export function queueFacts({ queue }: CollectionState['details'] = {}): Readonly<Record<string, string | undefined>> {
  const { concurrency, rateLimit, waitingSince } = queue ?? {}
  const period = (ms: number): string => (ms % 1_000 === 0 ? formatDuration(ms) : `${formatCount(ms)} ms`)
  return {
    Concurrency: concurrency === undefined ? undefined : `${plural(concurrency, 'job')} at a time`,
    'Rate limit': rateLimit && `${plural(rateLimit.max, 'start')} per ${period(rateLimit.per)}`,
    'Waiting since': formatDate(waitingSince),
  }
}

/** Describes the latest values that a collection lost in merge conflicts, one line each. */
export function displacedLines({ displaced }: CollectionState): readonly string[] {
  return (displaced?.latest ?? []).map(({ key, kept, value }) => {
    const cause = kept === undefined ? 'exceeded the capacity' : `was displaced by ${kept}`
    return `${key === undefined ? '' : `${key}: `}${value} ${cause}`
  })
}
