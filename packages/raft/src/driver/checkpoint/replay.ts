import { AnnexReceiver } from '../../wire/annex.ts'
import { decodeNote, type Note, unpackSections } from '../../wire/checkpoint.ts'
import { Applier, QUIET } from '../apply/applier.ts'
import type { DriverContext } from '../context.ts'
import type { GuardedDisk } from './guarded-disk.ts'
import type { Checkpoint } from './outgoing.ts'

/** Replaces all of an applier's state that is not the machine's. */
export function loadNote(applier: Applier, { meta, sections, annex }: Note): void {
  const annexed = new AnnexReceiver()
  unpackSections(annex, annexed)
  const receiver = applier.receiver(meta.index, annexed.annex())
  unpackSections(sections, receiver)
  receiver.commit()
}

/**
 * Returns the machine to its last checkpoint, and applies the later entries again, in one step. The member keeps running, since only
 * the machine takes part: a second applier stands in for the sessions, and reports no outcome. Returns false if the member must start
 * again from its store instead. Throws like `Applier.apply`.
 */
export function replayInPlace({ env, state, view }: DriverContext, disk: GuardedDisk, { meta, note }: Checkpoint): boolean {
  const applied = view.position.value.index
  if (state === undefined || meta.index < state.log.base.index || applied < meta.index) return false
  // A migration depends on its verdict, and may have run although its entry does not count as applied yet.
  if (state.log.spans(meta.index + 1, applied + 1).some(({ data }) => data.kind === 'rules')) return false
  if (!disk.rollBack()) return false
  const applier = new Applier(env, QUIET)
  loadNote(applier, decodeNote(note))
  for (const span of state.log.spans(meta.index + 1, applied)) applier.apply(span)
  return true
}
