/** Reads the nodes' own lists of their groups. */
import type { GroupId } from '@mosaik/core'
import type { ListedGroupReport, NodeReport } from '@mosaik/inspect'
import { byName, type NameOf, type ObservedNode, readable } from './observed-node.ts'
import type { HolderState } from './types.ts'
import { isFailureOf } from './warning-reasons.ts'

/** Matches the title of a store, such as `group book (17c56f61e2)`. */
const TITLE = /^(\w+) (.*?)(?: \([0-9a-f]+\))?$/s

/** A node that has a group open, with what it says of that group. */
export interface Holding {
  readonly holder: HolderState
  readonly listed: ListedGroupReport
}

/** Returns a node's list of groups. For release 0.13, it builds one from the other lists, which omit most clients. */
export function groupListOf(report: NodeReport | undefined): readonly ListedGroupReport[] {
  if (report === undefined) return []
  const { groupList, groups, clientOf = [], memory } = report
  if (groupList !== undefined) return groupList
  const members = groups.map(({ id, name, kind, leader, missing }): ListedGroupReport => {
    const member = { id, name, kind, role: 'member', machine: undefined } as const
    if (leader === undefined || missing !== undefined) return { ...member, state: 'waiting', reason: missing }
    const isFull = memory !== undefined && memory.used >= memory.limit && kind !== 'group' && kind !== 'locks'
    if (isFull) return { ...member, state: 'full', reason: 'its collections have reached their memory limit; remove data, or raise it' }
    return { ...member, state: 'serving', reason: undefined }
  })
  const clients = clientOf.map(({ group: id, name, missing: reason }): ListedGroupReport => {
    return { id, name, kind: 'database', role: 'client', state: reason === undefined ? 'serving' : 'waiting', reason, machine: undefined }
  })
  return [...members, ...clients, ...storesOf(report)]
}

/** Release 0.13 lists the store of a failed group as unopened. Only a warning tells them apart, while the report has it. */
function storesOf({ unopenedStores, warnings }: NodeReport): readonly ListedGroupReport[] {
  const { count = 0, stores = [] } = unopenedStores ?? {}
  const unopened = { role: 'stored', state: 'unopened', reason: undefined, machine: undefined } as const
  const shown = stores.map(({ directory, title = '' }): ListedGroupReport => {
    const id = directory.match(/[0-9a-f]{64}/g)?.at(-1) as GroupId | undefined
    const [, kind = 'group', name] = TITLE.exec(title) ?? []
    const hasFailed = id !== undefined && warnings.some((warning) => isFailureOf(warning, title))
    if (!hasFailed) return { id, name, kind, directory, ...unopened }
    // The report does not say whether the group has a machine, and a backup must not assume that it has none.
    return { id, name, kind, role: 'member', state: 'failed', reason: "the node's log says why", machine: 'memory' }
  })
  return count > stores.length ? [...shown, { id: undefined, name: undefined, kind: 'group', ...unopened }] : shown
}

/** Returns, for each group, the nodes that have it open. Members come first. */
export function holdingsOf(observed: readonly ObservedNode[], nameOf: NameOf): ReadonlyMap<GroupId, readonly Holding[]> {
  const running = observed.filter(({ unreachableSince }) => unreachableSince === undefined)
  // An unreachable node may have been replaced, so its failure counts only while no running node is a member.
  const failedOn = ({ failed = [], unreachableSince }: ObservedNode): readonly ListedGroupReport[] =>
    failed.filter(({ id }) => unreachableSince === undefined || !running.some(({ groups }) => groups.has(id as GroupId)))
  const all = observed.flatMap((node) =>
    (node.report === undefined ? failedOn(node) : groupListOf(node.report)).flatMap((listed) => {
      const { peerId } = node
      const { id, role, kind, state, reason } = listed
      if (id === undefined || role === 'stored' || state === 'unopened') return []
      return { id, listed, holder: { peerId, node: nameOf(peerId), role, kind, state, reason: reason && readable(reason, nameOf) } }
    }),
  )
  const rankOf = ({ holder }: Holding): number => Number(holder.role === 'client')
  all.sort((a, b) => rankOf(a) - rankOf(b) || byName({ name: a.holder.node }, { name: b.holder.node }))
  return Map.groupBy(all, ({ id }) => id)
}
