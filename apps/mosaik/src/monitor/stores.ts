/** What the nodes say of their disks, and of the stores that they have not opened. */
import { shortId } from '@mosaik/core'
import type { DiskReport } from '@mosaik/inspect'
import { formatBytes, plural } from '../terminal/units.ts'
import { groupListOf } from './holders.ts'
import type { NameOf, ObservedNode } from './observed-node.ts'
import type { Finding, GroupState, NodeState, Overview, StoreState } from './types.ts'

/** Release 0.13 gives no verdict on its disks. These shares of a disk, or `bytes`, must then be free. */
const WITHOUT_VERDICT = { full: 0.03, short: 0.1, bytes: 256 * 1024 ** 2 }
const ROOM_ADVICE = {
  short: 'remove data or enlarge the volume: the node keeps room for its next snapshots, and will soon refuse writes that add data',
  full: 'remove data or enlarge the volume: writes that add data fail unless a majority of the voters has room',
} as const
const EARLIER_DATA = 'if a release has changed a key, secret, version or validator, the earlier data is there'

/** A finding about one node. */
export interface NodeFinding {
  readonly node: NodeState
  readonly finding: Finding
}

export function diskFindings(nodes: readonly NodeState[]): readonly NodeFinding[] {
  return nodes.flatMap((node) =>
    (node.report?.disks ?? []).flatMap((disk) => {
      const { path, free, size, room = guessRoom(disk) } = disk
      if (room === 'enough') return []
      const text = `${node.name} has ${formatBytes(free)} of ${formatBytes(size)} left${path === undefined ? '' : ` at ${path}`}`
      return { node, finding: { check: 'disks', verdict: room === 'full' ? 'problem' : 'warning', text, help: ROOM_ADVICE[room] } }
    }),
  )
}

function guessRoom({ free, size }: DiskReport): NonNullable<DiskReport['room']> {
  if (free < WITHOUT_VERDICT.full * size || free < WITHOUT_VERDICT.bytes) return 'full'
  return free < WITHOUT_VERDICT.short * size ? 'short' : 'enough'
}

export function storeStates(observed: readonly ObservedNode[], nameOf: NameOf): readonly StoreState[] {
  return observed.flatMap(({ peerId, report }) =>
    groupListOf(report)
      .filter(({ role }) => role === 'stored')
      .map(({ id, name, kind, directory }) => ({ peerId, node: nameOf(peerId), id, name, kind, directory })),
  )
}

/** Returns the groups that no node has open, but whose store some node has. */
export function unopenedGroups({ groups, unopened }: Overview): readonly GroupState[] {
  const open = new Set(groups.map(({ id }) => id))
  const stores = new Map(unopened.flatMap((store) => (store.id === undefined || open.has(store.id) ? [] : [[store.id, store] as const])))
  return Array.from(stores, ([id, { name, kind }]) => ({
    id,
    name,
    kind,
    health: 'unopened',
    leader: undefined,
    term: 0,
    committed: 0,
    voters: { total: 0, up: 0, needed: 1 },
    mayLose: 0,
    members: [],
    holders: [],
    missing: undefined,
    rivals: [],
  }))
}

/** Returns a warning for each store that a node has not opened. The last one has the advice. */
export function storeFindings(node: NodeState, overview: Overview): readonly Finding[] {
  const { count = 0, stores = [] } = node.report?.unopenedStores ?? {}
  const items = stores.map(({ directory, title = 'of an earlier release' }) => `${directory} (${title})`)
  if (count > stores.length) items.push(plural(count - stores.length, stores.length > 0 ? 'more store' : 'store'))
  return items.map((item, i) => ({
    check: 'stores',
    verdict: 'warning',
    text: `nothing on ${node.name} has opened ${item}`,
    ...(i === items.length - 1 && { help: storeAdvice(node, overview) }),
  }))
}

/** Offers to remove a store only if nothing suggests that a program needs it. */
function storeAdvice({ peerId, report }: NodeState, { groups, unopened }: Overview): string {
  if (report?.groupList === undefined)
    return `${EARLIER_DATA}. Before release 0.14, a node also lists the store of a group that has failed, so check its /readyz`
  const ids = new Set(unopened.filter((store) => store.peerId === peerId).map(({ id }) => id))
  const inUse = groups.find(({ id }) => ids.has(id))
  if (inUse !== undefined) return `${EARLIER_DATA}. Keep it, because other nodes still use ${inUse.name ?? shortId(inUse.id)}`
  const isTroubled = report.groupList.some(({ state }) => state === 'failed' || state === 'waiting')
  return isTroubled
    ? `${EARLIER_DATA}. Keep it until all groups of this node serve`
    : `${EARLIER_DATA}; remove a store that no program needs`
}
