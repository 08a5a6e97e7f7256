/** Opens the state that `read-base` sends. Unlike a backup, it has all that a replay needs, such as the client sessions. */
import { MosaikError } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { GroupMember } from '../driver/member/member.ts'
import type { BackupView } from '../driver/state/state-keeper.ts'
import type { SnapshotItem } from '../types.ts'
import { annexSections, NO_ITEMS } from '../wire/annex.ts'
import { BASE_PARTS, type BaseHead, baseItems } from '../wire/history.ts'
import { decodePiece, encodePieces } from '../wire/state-copy.ts'
import { confirmationOf, servingState } from './log-feed.ts'

/** Timeout for a strong read, for the next checkpoint, and for a long command or a merge to end, ms. */
const WAIT_MS = 10_000
/** The section of a snapshot that has the machine's own items. */
const MACHINE_SECTION = 1

/** The values of its items, one after the other, are the base. */
export interface BaseView extends Omit<BackupView, 'head'> {
  readonly head: BaseHead
}

export async function openBase(member: GroupMember): Promise<BaseView> {
  if (member.env.machine.profile.hasFiles) return openCheckpoint(member)
  await member.reads.read(() => {}, { timeout: WAIT_MS })
  // Only between two tasks of the queue is the state exactly that of the applied index.
  const betweenTasks = (): Promise<BaseView> => new Promise((resolve) => member.executor.queue.push(() => resolve(openMemory(member))))
  const busy = (): Error => new MosaikError('ERR_TIMEOUT', 'this member is busy with a long command')
  return deadline(member.env.clock, WAIT_MS, betweenTasks, busy)
}

async function openCheckpoint(member: GroupMember): Promise<BaseView> {
  const view = await member.snapshots.openBackup({ timeout: WAIT_MS })
  try {
    return { ...view, head: headOf(member, view) }
  } catch (error) {
    view.close()
    throw error
  }
}

async function openMemory(member: GroupMember): Promise<BaseView> {
  const annex = annexSections(member.applier.annex())
  const sections = member.applier.view(NO_ITEMS)
  const view = await member.snapshots.openBackup()
  function* records(): Generator<SnapshotItem> {
    yield* baseItems(BASE_PARTS.annex, annex)
    yield* baseItems(BASE_PARTS.state, sections.with(MACHINE_SECTION, { count: view.head.count, items: () => view.items() }))
  }
  const items = (): Iterable<SnapshotItem> => encodePieces(records()).map((piece) => [new Uint8Array(), decodePiece(piece).bytes] as const)
  return { head: headOf(member, view), items, close: () => view.close() }
}

function headOf(member: GroupMember, { head: { index, lineage, machine } }: BackupView): BaseHead {
  const hash = servingState(member).log.hashAt(index)
  if (hash === undefined) throw new MosaikError('ERR_OFFLINE', `this member's log no longer has the index ${index}; try again`)
  const { settings, machine: guarded } = member.env
  const kind = { machine, isOnDisk: guarded.profile.hasFiles, batchSize: settings.sync.fetchBatchSize }
  return { ...confirmationOf(member), lineage, index, hash, ...kind }
}
