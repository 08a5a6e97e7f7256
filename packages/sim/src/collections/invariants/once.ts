import type { LineageId } from '@mosaik/raft'
import type { CollectionCall, CollectionsSim, CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'

/** A Once is empty at first, and then keeps one value forever. */
export const onceForEver: CollectionInvariant = {
  name: 'first-write-wins',
  rule: 'the first write is permanent, later ones change nothing, and exactly one is reported as the first (OnceWriter)',
  watch: (sim, fail) => {
    const seen = new Map<string, string>()
    return {
      onRead: ({ run, version, shown }) => {
        if (run.plan.kind !== 'once' || run.isLeaving) return
        const isEmpty = shown.startsWith('[true')
        const of = `${run.plan.index} ${version.lineage}`
        const value = seen.get(of)
        if (value !== undefined && !isEmpty && value !== shown)
          fail(`${run.name} shows ${shown}, but this Once already had the value ${value}`)
        if (!isEmpty) seen.set(of, shown)
      },
      end: () => {
        for (const [index, { kind }] of sim.plan.groups.entries()) {
          if (kind !== 'once') continue
          for (const lineage of sim.oracles[index]?.lineages.keys() ?? []) {
            const winners = winnersOf(sim, index, lineage)
            if (winners.length > 1)
              fail(`${winners.join(' and ')} were each reported as the first write to a Once in lineage ${lineage.slice(0, 8)}`)
          }
        }
      },
    }
  },
}

/**
 * Returns the ids of the writes that succeeded in setting a Once collection in the given lineage. `index` is the number
 * of the collection.
 */
function winnersOf(sim: CollectionsSim, index: number, lineage: LineageId): number[] {
  const oracle = sim.oracles[index]
  const isOf = (call: CollectionCall): boolean => {
    const place = call.run.plan.index === index ? oracle?.placeOf(call) : undefined
    return place !== undefined && oracle?.isCommittedIn(lineage, place.entry) === true
  }
  return sim.calls.filter((call) => call.reply === jsonOf({ result: true }) && isOf(call)).map(({ change }) => change.id)
}
