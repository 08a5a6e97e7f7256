import { AnnexReceiver } from '../../wire/annex.ts'
import { decodeNote, type Note, unpackSections } from '../../wire/checkpoint.ts'
import { Applier, QUIET } from '../apply/applier.ts'
import { repeatRules } from '../apply/rules-trial.ts'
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
 * Returns the machine to its last checkpoint, or without one to its initial state, and applies the later entries again, in one step.
 * The member keeps running, since only the machine takes part: a second applier stands in for the sessions, and reports no outcome.
 * Returns false if the member must start again from its store instead. Throws like `Applier.apply`.
 */
export function replayInPlace(context: DriverContext, disk: GuardedDisk, newest: Checkpoint | undefined): boolean {
  const { env, state, view } = context
  const saved = newest?.meta.index ?? 0
  const applied = view.position.value.index
  if (state === undefined || saved < state.log.base.index || applied < saved) return false
  // Migrations that await their verdict may have run, although their entry does not count as applied yet.
  if (state.log.spanAt(applied + 1)?.data.kind === 'rules' || !disk.rollBack()) return false
  const applier = new Applier(env, {
    ...QUIET,
    changesRules: (from, to, timeOf) => disk.changeRules(from, to, timeOf),
    triesRules: (trial) => repeatRules(context, state, trial),
  })
  if (newest !== undefined) loadNote(applier, decodeNote(newest.note))
  for (const span of state.log.spans(saved + 1, applied)) applier.apply(span)
  return true
}
