/** Saves a checkpoint as a file, and prepares a new group's start from such a file. */
import { dirname } from 'node:path'
import { deriveId, type GroupId, MosaikError } from '@mosaik/core'
import type { Index } from '../../logic/types.ts'
import { storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { decodeNote, type Note } from '../../wire/checkpoint.ts'
import type { CallLimits } from '../calls/call.ts'
import type { DriverContext } from '../context.ts'
import type { GuardedMachine } from '../guarded-machine.ts'
import type { InitialState } from '../snapshot/backup.ts'
import type { StateKeeper } from '../state-keeper.ts'
import { GuardedDisk } from './guarded-disk.ts'

/** Bytes after which a backup is synced. One large sync at its end would hold up the log's writes. */
const SYNC_BYTES = 8 * 1024 * 1024

/** See `Group.backup`. */
export async function saveBackup(
  member: DriverContext & { readonly snapshots: StateKeeper },
  to: string,
  limits: CallLimits,
): Promise<{ index: Index; bytes: number }> {
  const location = member.env.store.location as NonNullable<LogStore['location']>
  const disk = location.disk.realFiles ?? location.disk
  const view = await member.snapshots.openBackup(limits)
  const part = `${to}.${member.newId()}.part`
  let [bytes, synced] = [0, 0]
  try {
    const file = await disk.open(part, 'create')
    try {
      for (const [, value] of view.items()) {
        limits.signal?.throwIfAborted()
        await file.write(bytes, value)
        bytes += value.length
        if (bytes - synced < SYNC_BYTES) continue
        await file.datasync()
        synced = bytes
      }
      await file.datasync()
    } finally {
      await file.close()
    }
    await disk.rename(part, to)
    await disk.syncDirectory(dirname(to))
    return { index: view.head.index, bytes }
  } catch (cause) {
    await disk.remove(part).catch(() => {})
    limits.signal?.throwIfAborted()
    throw MosaikError.is(cause) ? cause : storageError(`the backup ${to} cannot be written: ${thrownText(cause)}`, cause)
  } finally {
    view.close()
  }
}

/** Checks the file in `restore.from`. Throws `ERR_INVALID_DATUM` and `ERR_INVALID_OPTION`. */
export function initialStateIn(path: string, machine: GuardedMachine, groupId: GroupId): InitialState {
  const backup = new GuardedDisk(machine).openBackup(path)
  const { meta, rulesVersion = 0 } = (backup.note && noteOf(path, backup.note)) ?? {}
  if (rulesVersion > machine.rulesVersion) {
    const message = `${path} has rulesVersion ${rulesVersion}, but the state machine '${machine.name}' has ${machine.rulesVersion}; run a later release`
    throw new MosaikError('ERR_INVALID_OPTION', message)
  }
  return {
    origin: deriveId(meta?.lineage.id ?? groupId, `backup ${meta?.index ?? 0}`),
    index: meta?.index ?? 1,
    rulesVersion,
    items: backup,
  }
}

function noteOf(path: string, note: Uint8Array): Note {
  try {
    return decodeNote(note)
  } catch (cause) {
    const message = `${path} is damaged, or a later release has written it (${thrownText(cause)}); give another file`
    throw new MosaikError('ERR_INVALID_DATUM', message, { cause })
  }
}
