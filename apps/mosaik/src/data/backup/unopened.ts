/** Decides what the stores that no node has open mean for a backup. */
import { type GroupId, shortId } from '@mosaik/core'
import type { Overview, StoreState } from '../../monitor/types.ts'
import { sanitize } from '../../terminal/text.ts'
import type { Failure } from './file.ts'
import type { GroupOptions } from './groups.ts'
import { matches } from './selection.ts'

const MAY_HAVE_FAILED =
  'no node has it open, and a node of release 0.13 does not say whether its group has failed; check /readyz there, and exclude or remove a store that no program needs'

/**
 * Returns the stores that make the backup incomplete, and reports the others as left out. A group that a rollout has dropped on
 * purpose looks like one that it has forgotten, so its store does not fail the backup. On release 0.13, a failed group looks the same.
 */
export function checkUnopened(
  { unopened, groups, nodes }: Overview,
  { exclude, onLeftOut }: Pick<GroupOptions, 'exclude' | 'onLeftOut'>,
): Failure[] {
  const isExcluded = (store: StoreState): boolean =>
    exclude.some((word) => matches({ name: nameOf(store), kind: store.kind, group: store.id ?? ('' as GroupId) }, word))
  const stores = unopened.filter((store) => store.kind !== 'locks' && !isExcluded(store) && !groups.some(({ id }) => id === store.id))
  const listing = new Set(nodes.filter(({ report }) => report?.groupList !== undefined).map(({ peerId }) => peerId))
  const dropped = new Set(stores.filter(({ peerId }) => listing.has(peerId)).flatMap(({ id }) => id ?? []))
  const isDropped = ({ peerId, id }: StoreState): boolean => listing.has(peerId) || dropped.has(id as GroupId)
  for (const name of new Set(stores.filter(isDropped).map((store) => store.name ?? store.directory ?? 'without a name')))
    onLeftOut?.(`the store ${sanitize(name)}`, 'no node has it open; see mosaik doctor')
  const doubtful = new Set(stores.filter((store) => !isDropped(store)).map(nameOf))
  return Array.from(doubtful, (name) => ({ title: `store ${sanitize(name)}`, reason: MAY_HAVE_FAILED }))
}

/** Returns a word for `--exclude`. The stores that a node only counts are called after that node. */
function nameOf({ name, id, peerId }: StoreState): string {
  return name ?? shortId(id ?? peerId)
}
