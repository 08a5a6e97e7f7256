import type { Change, Version } from '@mosaik/collections'
import type { Model } from '../models/model.ts'
import { modelResult } from '../models/replay.ts'
import type { ChangeReader, CollectionRun, CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'
import type { NumberedWrite } from '../world/watched.ts'
import { inWords, shownAt, writeAt } from './states.ts'

/**
 * Checks that `changes()` reports writes correctly. Each reader of `changes()` gets a reference model that starts in
 * the reader's initial state. Every change that the reader receives is replayed on that model.
 */
export const changes: CollectionInvariant = {
  name: 'changes-tell-all',
  rule: '`changes()` reports every write in order, announces any gap, and replaying it reproduces the state (Collection.changes)',
  watch: (_sim, fail) => {
    const models = new WeakMap<ChangeReader, Model>()
    return {
      onChange: (reader, change) => {
        const model = models.getOrInsertComputed(reader, () => loaded(reader.run, reader.from.shown))
        const problem = problemOf(reader, model, change)
        if (problem !== undefined) fail(`a reader at ${reader.run.name} received ${problem}`)
      },
    }
  },
}

/**
 * Looks for a write that is visible in the collection but has not reached this reader of `changes()`. Returns a
 * description of it, or undefined if there is none.
 */
export function unreportedWrite({ run, at }: ChangeReader): string | undefined {
  const { lineage, index } = run.handle.version
  return missing(run, at, { lineage, index: index + 1 })
}

function loaded({ kind, plan }: CollectionRun, shown: string): Model {
  const model = kind.model(plan)
  model.load(JSON.parse(shown) as never)
  return model
}

function problemOf({ run, at }: ChangeReader, model: Model, change: Change): string | undefined {
  if (change.type === 'lagged') return `a notice of ${change.missed} missed changes, although the backlog is large enough to hold them`
  const { version } = change
  if (change.type === 'reset') {
    model.load(JSON.parse(shownAt(run, version)) as never)
    return undefined
  }
  const gap = missing(run, at, version)
  if (gap !== undefined) return `version ${inWords(version)} directly after version ${inWords(at)}, but expected ${gap}`
  const { type: _, version: __, method, result, ...args } = change
  const write = writeAt(run.oracle, version)
  const what = jsonOf([method, Object.values(args), { result }])
  if (write === undefined) return `the change ${what} at version ${inWords(version)}, but no write has that version`
  const wrote = write.change as NumberedWrite
  if (what !== jsonOf([wrote.method, wrote.args, JSON.parse(String(write.reply))]))
    return `the change ${what} at version ${inWords(version)}, which differs from the ${wrote.method} committed at that version`
  const replayed = jsonOf({ result: modelResult(model, wrote) })
  if (replayed !== write.reply) return `the change ${what}, but for that write the reference model returns ${replayed}`
  const shown = jsonOf(model.shown())
  return shown === write.chain
    ? undefined
    : `changes that replay to the state ${shown} at version ${inWords(version)}, but the real state is ${write.chain}`
}

/**
 * Checks that version `next` directly follows version `after`, and returns undefined if it does. Otherwise returns a
 * description of what was expected instead of `next`, such as a write that was skipped.
 */
function missing({ oracle }: CollectionRun, after: Version, next: Version): string | undefined {
  if (next.index <= after.index) return 'a higher index'
  const before = oracle.lineages.get(after.lineage)?.committed.get(after.index)
  if (after.index > 0 && before !== undefined && !oracle.isCommittedIn(next.lineage, before)) return 'a reset to the other lineage'
  for (let index = after.index + 1; index < next.index; index++)
    if (writeAt(oracle, { lineage: next.lineage, index }) !== undefined) return `the write at index ${index}`
  return undefined
}
