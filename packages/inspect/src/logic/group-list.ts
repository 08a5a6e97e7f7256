import { MosaikError } from '@mosaik/core'
import { DISK, type ListedGroup, type ListedState, type OpenGroup, reportedText, reportedWarning } from '@mosaik/core/internal'
import type { DiskReport, ListedGroupReport, NodeReport } from '../report.ts'
import { MAX_REPORT_STORES, MAX_REPORT_TEXT } from './limits.ts'

/** The states, in the order in which a report that is too long keeps them. */
export const LISTED_STATES: readonly ListedState[] = ['failed', 'full', 'waiting', 'loading', 'serving', 'unopened']

/** Returns what a report shows of a node's list of groups. Clients precede members, which the catalog also lists. */
export function reportedGroups(groups: readonly ListedGroup[], areNamesShown: boolean): readonly ListedGroupReport[] {
  const rankOf = ({ state, role }: ListedGroup): number => 2 * LISTED_STATES.indexOf(state) + Number(role !== 'client')
  return groups
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map((group) => ({
      id: group.id,
      name: areNamesShown ? group.name?.toWellFormed() : undefined,
      kind: kindOf(group),
      role: group.role,
      state: group.state,
      reason: reportedReason(group, areNamesShown),
      machine: group.machine,
      ...(group.role === 'stored' && areNamesShown && { directory: short(group.directory) }),
    }))
}

/** The store of a standalone collection has its kind only in the name of its state machine, such as `mosaik.locks.<id>`. */
function kindOf(group: ListedGroup): string {
  if (group.role !== 'stored' || group.kind !== 'collection') return group.kind
  return group.machineName?.split('.')[1] ?? group.kind
}

/** An error may quote the program's data, so a report has only its codes. The other reasons may have names and paths. */
export function reportedReason(group: ListedGroup, areNamesShown: boolean): string | undefined {
  if (group.role === 'stored' || group.reason === undefined) return group.reason
  if (group.hasEnded === true) {
    const what = MosaikError.is(group.error, 'ERR_STORAGE') ? 'its store cannot be used' : 'it has stopped after an error'
    return reportedWarning([`${what} %o`, group.error])
  }
  return areNamesShown
    ? reportedText(group.reason).toWellFormed()
    : `it is ${group.state === 'full' ? 'full' : 'not ready'}, and its own log says why`
}

/** Returns the view `unopenedStores` of the list. */
export function reportedStores(groups: readonly ListedGroup[], areNamesShown: boolean): NodeReport['unopenedStores'] {
  const all = groups.filter((group) => group.role === 'stored')
  if (all.length === 0) return undefined
  const shown = all.slice(0, areNamesShown ? MAX_REPORT_STORES : 0)
  return { count: all.length, stores: shown.map(({ directory, title }) => ({ directory: short(directory), title: title && short(title) })) }
}

/** Returns the verdict of the members that have their stores on a disk. */
export function roomOf(disk: DiskReport, open: readonly OpenGroup[]): DiskReport['room'] {
  const ids = new Set(disk.groups)
  const use = open.reduce((worst, { id, diskUse = 0 }) => (ids.has(id) ? Math.max(worst, diskUse) : worst), 0)
  if (use >= DISK.full) return 'full'
  return use >= DISK.short ? 'short' : 'enough'
}

function short(text: string): string {
  return text.slice(0, MAX_REPORT_TEXT).toWellFormed()
}
