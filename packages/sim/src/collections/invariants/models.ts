import type { Applied } from '../../groups/world/oracle.ts'
import { modelResult } from '../models/replay.ts'
import type { CollectionRun, CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'
import type { NumberedWrite } from '../world/watched.ts'
import { shownAt } from './states.ts'

/**
 * Compares each write with a reference model built from plain arrays and Maps, which shares no code with the state
 * machines.
 */
export const models: CollectionInvariant = {
  name: 'as-a-plain-one',
  rule: 'each write has the same effect as on the equivalent local data structure (the types of @mosaik/collections)',
  watch: (_sim, fail) => ({
    onApply: (run, applied, first) => {
      const problem = first === undefined ? problemOf(run as CollectionRun, applied) : undefined
      if (problem !== undefined) fail(`on ${run.name}, ${problem}`)
    },
  }),
}

/** Replays a write on a model of the previous state, and describes any difference in its result or the new state. */
function problemOf(run: CollectionRun, { change, reply, chain, entry: { lineage, index } }: Applied): string | undefined {
  const before = shownAt(run, { lineage: run.lineage ?? lineage, index: index - 1 })
  const model = run.kind.model(run.plan)
  model.load(JSON.parse(before) as never)
  const write = change as NumberedWrite
  const what = `${write.method}(${write.args.map(jsonOf).join(', ')}) applied to the state ${before}`
  const result = jsonOf({ result: modelResult(model, write) })
  if (reply !== result) return `${what} replied ${String(reply)}, but the reference model returned ${result}`
  const shown = jsonOf(model.shown())
  return chain === shown ? undefined : `${what} produced the state ${chain}, but the reference model has ${shown}`
}
