import type { CollectionReport, FunctionReport, GroupReport, HistoryEvent, NodeReport, StreamReport } from '../report.ts'

type ListName = keyof NodeReport['omitted']

/** Maximum length of each list in a report. */
export const MAX_ITEMS: Readonly<Record<ListName, number>> = {
  links: 256,
  streams: 256,
  functions: 256,
  groups: 256,
  groupList: 256,
  collections: 256,
  databases: 256,
  clientOf: 256,
  warnings: 100,
  disks: 16,
}
/** Maximum number of peers that a report lists for each stream or function, and of members for each group. */
export const MAX_REPORT_PEERS = 64
/** Maximum number of clients that a report lists for each group. */
export const MAX_REPORT_CLIENTS = 256
/** Maximum number of lineages that a report lists for a group that is in conflict. */
export const MAX_REPORT_SIDES = 8
/** Maximum number of lock requests or cursors that a report lists for each collection. */
export const MAX_REPORT_DETAILS = 64
/** Maximum number of unopened stores that a report lists. */
export const MAX_REPORT_STORES = 32
export const MAX_REPORT_TEXT = 500
/** Maximum length of a warning, or of the reason why a group waits. Such a text ends with its advice. */
export const MAX_REPORT_MESSAGE = 2_000
export const MAX_REPORT_NAME = 64

/** Truncates a report's lists to `share` (0 to 1) of their limits. The result's `omitted` counts the removed items. */
export function withinLimits(report: NodeReport, share = 1): NodeReport {
  const omitted: Partial<Record<ListName, number>> = {}
  const cut = <T>(name: ListName, items: readonly T[]): readonly T[] => {
    const max = Math.floor(share * MAX_ITEMS[name])
    if (items.length > max) omitted[name] = items.length - max
    return items.slice(0, max)
  }
  const peers = Math.floor(share * MAX_REPORT_PEERS)
  const fewer = (collections: readonly CollectionReport[]): readonly CollectionReport[] =>
    collections
      .slice(0, Math.floor(share * collections.length))
      .map((each) => withFewerDetails(each, Math.floor(share * MAX_REPORT_DETAILS)))
  return {
    ...report,
    links: cut('links', report.links),
    ...(report.undialable !== undefined && { undialable: report.undialable.slice(0, Math.floor(share * MAX_ITEMS.links)) }),
    streams: cut('streams', report.streams).map((stream) => withFewerPeers(stream, peers)),
    ...(report.functions !== undefined && { functions: cut('functions', report.functions).map((each) => withFewerPeers(each, peers)) }),
    groups: cut('groups', report.groups).map((group) => withFewerClients(withFewerMembers(group, peers), share)),
    groupList: cut('groupList', report.groupList),
    collections: cut('collections', report.collections).map((each) => withFewerDetails(each, Math.floor(share * MAX_REPORT_DETAILS))),
    ...(report.databases !== undefined && {
      databases: cut('databases', report.databases).map(({ collections, ...database }) => ({
        ...database,
        ...(share < 1 && { isCutShort: true }),
        collections: fewer(collections),
      })),
    }),
    ...(report.clientOf !== undefined && {
      clientOf: cut('clientOf', report.clientOf).map((client) => ({ ...client, collections: fewer(client.collections) })),
    }),
    warnings: cut('warnings', report.warnings),
    disks: cut('disks', report.disks),
    ...(report.history !== undefined && { history: report.history.map(withShortName) }),
    omitted,
  }
}

/** Truncates the group name in an event. Events are never omitted from a report, so each must have a bounded size. */
function withShortName(event: HistoryEvent): HistoryEvent {
  return 'group' in event ? { ...event, name: event.name?.slice(0, MAX_REPORT_NAME).toWellFormed() } : event
}

/** Truncates a collection's lists of lock requests and cursors, and the names in them. The totals show what is missing. */
function withFewerDetails(collection: CollectionReport, max: number): CollectionReport {
  const { locks, topic } = collection.details ?? {}
  const short = (name: string): string => name.slice(0, MAX_REPORT_NAME).toWellFormed()
  if (locks !== undefined) {
    const requests = locks.requests.slice(0, max).map((request) => ({ ...request, lock: short(request.lock) }))
    return { ...collection, details: { locks: { ...locks, requests } } }
  }
  if (topic === undefined) return collection
  const cursors = topic.cursors.slice(0, max).map((cursor) => ({ ...cursor, name: short(cursor.name) }))
  return { ...collection, details: { topic: { ...topic, cursors } } }
}

function withFewerPeers<T extends StreamReport | FunctionReport>(item: T, max: number): T {
  return { ...item, peers: item.peers.slice(0, max), omittedPeers: Math.max(0, item.peers.length - max) }
}

/** Truncates a group's member list, dropping non-voters first, and the lists of its conflict. */
function withFewerMembers(group: GroupReport, max: number): GroupReport {
  const isVoter = ({ standing }: GroupReport['members'][number]): boolean => standing === 'voter'
  const members = [...group.members.filter(isVoter), ...group.members.filter((member) => !isVoter(member))]
  const conflict = group.conflict?.slice(0, MAX_REPORT_SIDES).map((side) => ({ ...side, members: side.members.slice(0, max) }))
  return { ...group, members: members.slice(0, max), omittedMembers: Math.max(0, members.length - max), ...(conflict && { conflict }) }
}

function withFewerClients(group: GroupReport, share: number): GroupReport {
  const clients = group.clients?.toSorted((a, b) => b.queuedBytes - a.queuedBytes).slice(0, Math.floor(share * MAX_REPORT_CLIENTS))
  return clients === undefined ? group : { ...group, clients }
}
