/** Saves a checkpoint as a file, and prepares a new group's start from such a file. */
import { dirname } from 'node:path'
import { deriveId, type GroupId, MosaikError } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { CheckpointView } from '../../disk-machine.ts'
import type { Index } from '../../logic/types.ts'
import { storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { decodeNote, type Note } from '../../wire/checkpoint.ts'
import type { CallLimits } from '../calls/call.ts'
import type { PendingReads } from '../calls/pending-reads.ts'
import type { DriverContext } from '../context.ts'
import type { GuardedMachine } from '../guarded-machine.ts'
import type { InitialState } from '../snapshot/backup.ts'
import type { GuardedDisk } from './guarded-disk.ts'
import type { CheckpointManager } from './manager.ts'

/** Bytes after which a backup is synced. One large sync at its end would hold up the log's writes. */
const SYNC_BYTES = 8 * 1024 * 1024

type Member = DriverContext & { readonly reads: PendingReads; readonly checkpoints: CheckpointManager | undefined }

/** Opens a checkpoint that has every command acknowledged before this call. Without `limits`, it opens the last one. */
export async function openCheckpoint(member: Member, limits?: CallLimits): Promise<{ index: Index; view: CheckpointView }> {
  const checkpoints = member.checkpoints as CheckpointManager
  const { machine } = checkpoints
  machine.checkBackups()
  if (limits !== undefined) {
    const { next } = await member.reads.read(() => ({ next: machine.hasChanges ? checkpoints.next : undefined }), limits)
    const late = (): Error =>
      new MosaikError('ERR_TIMEOUT', `the group has written no checkpoint for ${limits.timeout} ms: ${member.missing()}`)
    const signal = AbortSignal.any([checkpoints.signal, limits.signal ?? []].flat())
    if (next !== undefined) await deadline(member.env.clock, limits.timeout, () => next, late, { signal })
  }
  const { newest } = checkpoints
  if (newest === undefined) throw new MosaikError('ERR_OFFLINE', 'this member has no checkpoint; ask another member, or try again later')
  return { index: newest.meta.index, view: await machine.view() }
}

/** See `Group.backup`. */
export async function saveBackup(member: Member, to: string, limits: CallLimits): Promise<{ index: Index; bytes: number }> {
  const location = member.env.store.location as NonNullable<LogStore['location']>
  const disk = location.disk.realFiles ?? location.disk
  const { index, view } = await openCheckpoint(member, limits)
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
    return { index, bytes }
  } catch (cause) {
    await disk.remove(part).catch(() => {})
    limits.signal?.throwIfAborted()
    throw MosaikError.is(cause) ? cause : storageError(`the backup ${to} cannot be written: ${thrownText(cause)}`, cause)
  } finally {
    view.close()
  }
}

/** Checks the file in `restore.from`. Throws `ERR_INVALID_DATUM` and `ERR_INVALID_OPTION`. */
export function initialStateIn(path: string, host: GuardedMachine, groupId: GroupId): InitialState {
  const backup = (host.disk as GuardedDisk).openBackup(path)
  const { meta, rulesVersion = 0 } = (backup.note && noteOf(path, backup.note)) ?? {}
  if (rulesVersion > host.rulesVersion) {
    const message = `${path} has rulesVersion ${rulesVersion}, but the state machine '${host.name}' has ${host.rulesVersion}; run a later release`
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
