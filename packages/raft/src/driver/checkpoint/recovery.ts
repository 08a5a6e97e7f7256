import type { Log } from '../../logic/log.ts'
import { storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { decodeNote, type Note } from '../../wire/checkpoint.ts'
import type { DriverContext } from '../context.ts'
import type { RecoveredMember } from '../state/state-keeper.ts'
import { decodeStoredState, discardStore, encodeStoredSnapshot, encodeStoredState, restoreFrom, unreadable } from '../log/store.ts'
import type { AsideFiles } from './aside-files.ts'
import type { Conversion } from './conversion.ts'
import { type Damage, isDamage } from './damage.ts'
import type { GuardedDisk } from './guarded-disk.ts'

interface RecoveryParts {
  readonly machine: GuardedDisk
  readonly damage: Damage
  readonly aside: AsideFiles
  readonly conversion: Conversion
}

/**
 * Opens the machine, and reads the store with the machine's checkpoint as its snapshot. The machine is always written
 * first, so a crash can leave the store one step behind. This function then completes that step from the note. The
 * returned `note` belongs to `restored.snapshot`.
 */
export async function recoverMember(
  context: DriverContext,
  { machine, damage, aside, conversion }: RecoveryParts,
  signal: AbortSignal,
): Promise<RecoveredMember & { readonly note?: Uint8Array }> {
  const { store, background, logger } = context.env
  const directory = await makeDirectory(store)
  const onKilled = (): void => void machine.close().catch((error: unknown) => logger.warn('closing the state machine failed: %o', error))
  const real = store.location?.disk.realDirectory?.(directory, onKilled) ?? directory
  await aside.open(real)
  if (!damage.isStateLost && context.ended === undefined) await conversion.convert({ directory: real }, signal)
  const found = await openMachine(context, machine, damage, real)
  const note = found && readNote(found)
  const misfit = (why: string): Error =>
    storageError(
      `the state in ${directory} does not match its log: ${why}. If the other members have the data, move ${store.location?.directory} away and restart: this node joins as a new member. To start a new group from a file, use the option restore`,
    )
  for (;;) {
    const stored = await restoreFrom(store, () => background.next())
    if (stored === undefined && note !== undefined) throw misfit(`it has a checkpoint at index ${note.meta.index}, but the log is missing`)
    // No checkpoint may precede the store's first write. A founder may also have stopped between its backup and its lineage.
    if (stored === undefined || (stored.restored.hardState.lineage === undefined && stored.restored.snapshot !== undefined)) {
      await discardStore(store, context.newIncarnationId())
      continue
    }
    const { incarnation, restored } = stored
    const log = restored.log as Log
    if (damage.isStateLost && log.base.index > 0) return stored
    if (damage.isStateLost) damage.onStateReplaced() // the log has all commands
    const noted = note && decodeStoredState(note.hardState)
    if (note === undefined || noted === undefined || (incarnation !== noted.incarnation && incarnation !== note.replaces)) {
      if (log.base.index > 0) throw misfit(note === undefined ? 'its file is missing or empty' : 'it is that of another member')
      // The member has started over. The file of its earlier incarnation stays until the next checkpoint.
      if (note !== undefined && context.ended === undefined) machine.receiver().commit()
      return stored
    }
    const meta = machine.compared(note.meta)
    const at = { term: meta.term, index: meta.index }
    const snapshot = { at, meta: encodeStoredSnapshot(noted.incarnation, meta), chunks: [] }
    const { hardState } = restored
    if (incarnation !== noted.incarnation) {
      await store.succeed?.(snapshot, { hardState: note.hardState, name: hardState.lineage?.id ?? incarnation })
    } else if (at.index < log.base.index) {
      throw misfit(`it is at index ${at.index}, but the log begins after ${log.base.index}`)
    } else if (log.termAt(at.index) !== at.term) {
      const later = hardState.term > noted.term ? hardState : { ...noted, vote: hardState.term === noted.term ? hardState.vote : undefined }
      await store.saveSnapshot(snapshot, { reset: at, hardState: encodeStoredState({ ...later, incarnation }) })
    } else if (hardState.term < noted.term) {
      // In its earlier term or lineage, the member could follow a leader that lacks the checkpoint's entries.
      await store.setHardState(encodeStoredState({ ...noted, commit: Math.max(noted.commit, hardState.commit) }))
    } else return { incarnation, restored: { ...restored, snapshot: meta }, note: found as Uint8Array }
  }
}

/** Returns the note. A damaged machine opens at its initial state, if another member can replace that. */
async function openMachine(
  context: DriverContext,
  machine: GuardedDisk,
  damage: Damage,
  directory: string,
): Promise<Uint8Array | undefined> {
  if (context.ended !== undefined) throw context.ended
  try {
    return machine.recover(directory, damage.isStateLost)
  } catch (error) {
    const { store, background } = context.env
    const log = isDamage(error) ? (await restoreFrom(store, () => background.next()))?.restored.log : undefined
    if (log === undefined || !damage.loseState(error as Error, log.configuration)) throw error
    return openMachine(context, machine, damage, directory)
  }
}

async function makeDirectory({ location }: LogStore): Promise<string> {
  const { disk, directory: parent } = location as NonNullable<LogStore['location']>
  const directory = `${parent}/state`
  try {
    await disk.makeDirectory(directory)
    return directory
  } catch (cause) {
    throw storageError(`${directory} cannot be created: ${thrownText(cause)}`, cause)
  }
}

function readNote(note: Uint8Array): Note {
  try {
    return decodeNote(note)
  } catch (cause) {
    throw unreadable('checkpoint', cause)
  }
}
