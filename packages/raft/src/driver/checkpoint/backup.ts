/** Saves a checkpoint as a file, and prepares a new group's start from such a file. */
import { type GroupId, MosaikError } from '@mosaik/core'
import { originOnDisk } from '../../logic/lineage/origin.ts'
import type { Index } from '../../logic/types.ts'
import { hasCode, storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { decodeNote, type Note } from '../../wire/checkpoint.ts'
import type { CallLimits } from '../calls/call.ts'
import type { DriverContext } from '../context.ts'
import type { GuardedMachine } from '../machine/guarded-machine.ts'
import type { InitialState } from '../state/backup.ts'
import type { BackupView, StateKeeper } from '../state/state-keeper.ts'
import { isDamage } from './damage.ts'
import { GuardedDisk } from './guarded-disk.ts'
import { writeWhole } from './whole-file.ts'

const DAMAGED =
  "is not saved, because this member's state is probably damaged. The member now checks it; take the backup on another member. The copy has failed its check"

/** The option `restore` of a machine on disk. */
interface BackupFile {
  readonly from: string
  readonly rulesVersion: number | undefined
}

/** See `Group.backup`. */
export async function saveBackup(
  member: DriverContext & { readonly snapshots: StateKeeper },
  to: string,
  limits: CallLimits,
): Promise<{ index: Index; bytes: number }> {
  const { disk } = member.env.store.location as NonNullable<LogStore['location']>
  const view = await member.snapshots.openBackup(limits)
  try {
    // A file with the unchanged bytes of the state shows any damage by itself.
    const pieces = view.backup === undefined ? valuesOf(view) : whileVerified(view, view.backup(member.env.groupId), limits.signal)
    const bytes = await writeWhole(disk.realFiles ?? disk, to, pieces, { id: member.newId(), signal: limits.signal, verify: view.verify })
    return { index: view.head.index, bytes }
  } catch (cause) {
    limits.signal?.throwIfAborted()
    if (isDamage(cause)) throw storageError(`the backup ${to} ${DAMAGED}: ${thrownText(cause)}`, (cause as Error).cause ?? cause)
    throw MosaikError.is(cause) ? cause : storageError(`the backup ${to} cannot be written: ${thrownText(cause)}`, cause)
  } finally {
    view.close()
  }
}

/** Returns the unchanged bytes of a view's state. */
export function valuesOf(view: Pick<BackupView, 'items'>): Iterable<Uint8Array> {
  return Iterator.from(view.items()).map(([, value]) => value)
}

/** Yields the `pieces` of a view. It holds back the last one until the check of the view's source, which runs meanwhile, has passed. */
export async function* whileVerified(
  view: Pick<BackupView, 'items' | 'verify'>,
  pieces: Iterable<Uint8Array>,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const verified = view.verify?.(undefined, signal)
  verified?.catch(() => {}) // it is awaited below, unless the caller has gone
  let last: Uint8Array | undefined
  try {
    for (const piece of pieces) {
      if (last !== undefined) yield last
      last = piece
    }
  } catch (error) {
    await verified // damage is the better explanation
    throw error
  }
  await verified
  // This throws if the state has been replaced, in which case the check may have seen its successor.
  Iterator.from(view.items()).next()
  if (last !== undefined) yield last
}

/** Checks the file in `restore.from`. Throws `ERR_INVALID_DATUM` and `ERR_INVALID_OPTION`. */
function initialStateIn({ from: path, rulesVersion: given }: BackupFile, machine: GuardedMachine, groupId: GroupId): InitialState {
  const backup = new GuardedDisk(machine).openBackup(path)
  const { meta, rulesVersion = given ?? 0 } = (backup.note && noteOf(path, backup.note)) ?? {}
  if (rulesVersion !== (given ?? rulesVersion)) {
    const message = `restore.rulesVersion is ${given}, but ${path} is a backup with rulesVersion ${rulesVersion}; set it only for a file of another program`
    throw new MosaikError('ERR_INVALID_OPTION', message)
  }
  if (rulesVersion > machine.rulesVersion) {
    const message = `${path} has rulesVersion ${rulesVersion}, but the state machine '${machine.name}' has ${machine.rulesVersion}; run a later release`
    throw new MosaikError('ERR_INVALID_OPTION', message)
  }
  return {
    origin: originOnDisk(meta?.lineage.id ?? groupId, meta?.index ?? 0),
    index: meta?.index ?? 1,
    rulesVersion,
    items: backup,
  }
}

/** Like `initialStateIn`, but returns the error for a missing file, which a member that has the group's data does not need. */
export function initialStateIfAny(file: BackupFile, machine: GuardedMachine, groupId: GroupId): InitialState | Error {
  try {
    return initialStateIn(file, machine, groupId)
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return error as Error
    throw error
  }
}

function noteOf(path: string, note: Uint8Array): Note {
  try {
    return decodeNote(note)
  } catch (cause) {
    const message = `${path} is damaged, or a later release has written it (${thrownText(cause)}); pass another file`
    throw new MosaikError('ERR_INVALID_DATUM', message, { cause })
  }
}
