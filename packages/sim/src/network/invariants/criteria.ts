import { FILTERS } from '../actors/filters.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

export const criteria: NetworkInvariant = {
  name: 'criteria-hold',
  rule: 'every item that reaches a consumer satisfies its `where` (ConsumerOptions.where)',
  watch: (_sim, fail) => ({
    onArrival: ({ run }, { item }) => {
      if (FILTERS[run.plan.where].holds(item)) return
      fail(
        `consumer ${run.id} on ${run.proc.name} has the filter '${run.plan.where}', but received an item of kind ${item.kind} and price ${item.price} (#${item.seq} of producer ${item.run})`,
      )
    },
  }),
}
