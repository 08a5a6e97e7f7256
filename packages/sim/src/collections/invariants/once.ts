import type { LineageId } from '@mosaik/raft'
import type { CollectionCall, CollectionsSim, CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'

/** Who reads a Once sees nothing, and then one value for good. */
export const onceForEver: CollectionInvariant = {
  name: 'first-write-wins',
  rule: 'the first write holds for ever, the others change nothing, and exactly one is told that it was the first (OnceWriter)',
  watch: (sim, fail) => {
    const seen = new Map<string, string>()
    return {
      onRead: ({ run, version, shown }) => {
        if (run.plan.kind !== 'once' || run.isLeaving) return
        const isEmpty = shown.startsWith('[true')
        const of = `${run.plan.index} ${version.lineage}`
        const value = seen.get(of)
        if (value !== undefined && !isEmpty && value !== shown) fail(`${run.name} shows ${shown}, and ${value} was seen before`)
        if (!isEmpty) seen.set(of, shown)
      },
      end: () => {
        for (const [index, { kind }] of sim.plan.groups.entries()) {
          if (kind !== 'once') continue
          for (const lineage of sim.oracles[index]?.lineages.keys() ?? []) {
            const winners = winnersOf(sim, index, lineage)
            if (winners.length > 1) fail(`${winners.join(' and ')} were each told to be the first of ${lineage.slice(0, 8)}`)
          }
        }
      },
    }
  },
}

/** Writes whose callers were told that they were the first of a history. */
function winnersOf(sim: CollectionsSim, index: number, lineage: LineageId): number[] {
  const oracle = sim.oracles[index]
  const isOf = (call: CollectionCall): boolean => {
    const place = call.run.plan.index === index ? oracle?.placeOf(call) : undefined
    return place !== undefined && oracle?.isCommittedIn(lineage, place.entry) === true
  }
  return sim.calls.filter((call) => call.reply === jsonOf({ result: true }) && isOf(call)).map(({ change }) => change.id)
}
