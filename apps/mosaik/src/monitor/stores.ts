/** What the nodes say of their disks, and of the stores that they have not opened. */
import { shortId } from '@mosaik/core'
import { formatBytes, plural } from '../terminal/units.ts'
import type { NameOf, ObservedNode } from './observed-node.ts'
import type { Finding, GroupState, NodeState, Overview, StoreState } from './types.ts'

const ROOM_ADVICE = {
  short:
    'remove data or enlarge the volume: the node reserves free space for its next snapshots, and will soon refuse writes that add data',
  full: 'remove data or enlarge the volume: writes that add data fail unless a majority of the voters has free space',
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
      const { path, free, size, room = 'enough' } = disk
      if (room === 'enough') return []
      const text = `${node.name} has ${formatBytes(free)} of ${formatBytes(size)} left${path === undefined ? '' : ` at ${path}`}`
      return { node, finding: { check: 'disks', verdict: room === 'full' ? 'problem' : 'warning', text, help: ROOM_ADVICE[room] } }
    }),
  )
}

export function storeStates(observed: readonly ObservedNode[], nameOf: NameOf): readonly StoreState[] {
  return observed.flatMap(({ peerId, report }) =>
    (report?.groupList ?? [])
      .filter(({ role }) => role === 'stored')
      .map(({ id, name, kind, machine, directory }) => ({ peerId, node: nameOf(peerId), id, name, kind, machine, directory })),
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
  const ids = new Set(unopened.filter((store) => store.peerId === peerId).map(({ id }) => id))
  const inUse = groups.find(({ id }) => ids.has(id))
  if (inUse !== undefined) return `${EARLIER_DATA}. Keep it, because other nodes still use ${inUse.name ?? shortId(inUse.id)}`
  const isTroubled = report?.groupList.some(({ state }) => state === 'failed' || state === 'waiting')
  return isTroubled
    ? `${EARLIER_DATA}. Keep it until all groups of this node serve`
    : `${EARLIER_DATA}; remove a store that no program needs`
}
