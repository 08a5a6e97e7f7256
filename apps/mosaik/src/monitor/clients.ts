import { formatBytes, plural } from '../terminal/units.ts'
import { byName, type NameOf, type ObservedNode, readable } from './observed-node.ts'
import type { ClientState } from './types.ts'

/** Queued bytes from which a client counts as slow. Its replica drops the link at 16 MiB. */
const SLOW_BYTES = 4 * 1024 ** 2
/** The errors of a poll whose node may have exited. */
const MAY_HAVE_EXITED: ReadonlySet<string | undefined> = new Set(['ERR_UNREACHABLE', 'ERR_TIMEOUT'])

/** Returns the nodes that may exit at any moment, and seem to have done so. A silent node that a replica still serves has not. */
export function exitedAmong(observed: readonly ObservedNode[]): ReadonlySet<ObservedNode> {
  const groups = observed.flatMap(({ report }) => report?.groups ?? [])
  const served = new Set(groups.flatMap(({ clients = [] }) => clients.map(({ peerId }) => peerId)))
  const isGone = ({ peerId, unreachableSince, problem }: ObservedNode): boolean =>
    unreachableSince !== undefined || (MAY_HAVE_EXITED.has(problem?.code) && !served.has(peerId))
  return new Set(observed.filter((node) => node.isTransient === true && isGone(node)))
}

/** Joins the reports of clients with those of their replicas. Either report is enough to list a client. */
export function clientStates(observed: readonly ObservedNode[], nameOf: NameOf): readonly ClientState[] {
  const shown = new Set(observed.filter(({ isVisitor }) => !isVisitor).map(({ peerId }) => peerId))
  const served = observed.flatMap(({ peerId: by, report }) =>
    (report?.groups ?? []).flatMap(({ id: group, name: database, clients = [] }) =>
      clients.map((client): ClientState => {
        return { ...client, name: nameOf(client.peerId), group, database, replica: { peerId: by, name: nameOf(by) }, missing: undefined }
      }),
    ),
  )
  const states = new Map(served.map((state) => [state.peerId + state.group, state]))
  for (const { peerId, report } of observed)
    for (const { id: group, name: database, role, state, reason } of report?.groupList ?? []) {
      if (role !== 'client' || group === undefined) continue
      const known = states.get(peerId + group)
      const missing = state === 'full' ? undefined : reason && readable(reason, nameOf)
      // Only the client of a database names its replica.
      const { replica: by } = report?.clientOf?.find((each) => each.group === group) ?? { replica: known?.replica?.peerId }
      const { lag, queuedBytes = 0 } = (known?.replica?.peerId === by ? known : undefined) ?? {}
      const replica = by && { peerId: by, name: nameOf(by) }
      states.set(peerId + group, { peerId, name: nameOf(peerId), group, database, replica, lag, queuedBytes, missing })
    }
  const isTroubled = (client: ClientState): number => Number(troubleOfClient(client) !== undefined)
  return [...states.values()].filter(({ peerId }) => shown.has(peerId)).toSorted((a, b) => isTroubled(b) - isTroubled(a) || byName(a, b))
}

/** Says why a client is not ready or slow. Undefined if it is neither. */
export function troubleOfClient({ missing, queuedBytes }: ClientState): string | undefined {
  return missing ?? (queuedBytes >= SLOW_BYTES ? `${formatBytes(queuedBytes)} of changes wait at its replica` : undefined)
}

/** Describes a client in a phrase, such as `client of shop through db-1, lag 3`. */
export function describeClient({ database, group, replica, lag }: ClientState): string {
  const way = replica === undefined ? 'without a replica' : `through ${replica.name}`
  return `client of ${database ?? group.slice(0, 10)} ${way}${lag === undefined ? '' : `, lag ${lag}`}`
}

/** Counts the clients of each replica, as in `40 clients through db-1, 1 client without a replica`. */
export function summarizeClients(clients: readonly ClientState[]): string {
  const byWay = Map.groupBy(clients, ({ replica }) => (replica === undefined ? 'without a replica' : `through ${replica.name}`))
  return [...byWay.keys()]
    .toSorted()
    .map((way) => `${plural(byWay.get(way)?.length ?? 0, 'client')} ${way}`)
    .join(', ')
}
