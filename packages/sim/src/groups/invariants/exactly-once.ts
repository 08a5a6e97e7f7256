import { isDeepStrictEqual } from 'node:util'
import type { MemberInvariant, MembersSim } from '../world/members-sim.ts'

export const exactlyOnce: MemberInvariant = {
  name: 'exactly-once',
  rule: 'an acknowledged command was applied at the returned index with the returned reply; no command is applied twice; an unsent command is never applied (docs/consistency.md, promise 2)',
  watch: (sim, fail) => ({
    onApply: (run, applied, first) => {
      if (first !== undefined) return
      const { id } = applied.change
      for (const other of run.oracle.places.get(id) ?? []) {
        if (other !== applied && run.lineage !== undefined && run.oracle.isCommittedIn(run.lineage, other.entry))
          fail(`change ${id} was applied at index ${other.entry.index} and again at index ${applied.entry.index}, as seen on ${run.name}`)
      }
    },
    onCalled: (call) => {
      const { run, kind, state, index, offset, reply } = call
      if (state !== 'done' || kind === 'feed') return
      const { id } = call.change
      const place = run.oracle.placeOf(call)
      if (place === undefined)
        return fail(`change ${id} was acknowledged at ${run.name} as applied at index ${index}, but no member applied it at that index`)
      if (place.offset !== offset) fail(`change ${id} is number ${offset} of its batch, but was applied as number ${place.offset}`)
      if (!isDeepStrictEqual(place.reply, reply)) fail(`change ${id} returned a different reply at ${run.name} than the state machine gave`)
    },
    end: () => {
      for (const {
        run,
        change: { id },
        state,
      } of sim.calls)
        // prettier-ignore
        if (state === 'lost' && run.oracle.places.has(id)) fail(`change ${id} was reported as never sent by ${run.name}, but was applied`)
      batchesAreWhole(sim, fail)
    },
  }),
}

function batchesAreWhole(sim: MembersSim, fail: (what: string) => void): void {
  for (const oracle of sim.oracles) {
    for (const { committed } of oracle.lineages.values()) {
      for (const entry of committed.values()) {
        if (entry.data.kind !== 'commands' || entry.applied.length === 0) continue
        if (entry.applied.length !== entry.data.payloads.length || !entry.applied.every((one) => one !== undefined))
          fail(
            `only ${entry.applied.length} commands of the batch at index ${entry.index} of lineage ${entry.lineage.slice(0, 8)} were applied`,
          )
      }
    }
  }
}
