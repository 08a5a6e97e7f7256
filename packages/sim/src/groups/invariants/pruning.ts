import type { MemberInvariant } from '../world/members-sim.ts'

/**
 * Checks that a log is pruned only after the snapshot that replaces its entries is durable. Otherwise, a crash could
 * leave a store that cannot be restored.
 */
export const pruning: MemberInvariant = {
  name: 'pruned-behind-a-snapshot',
  rule: 'a log is pruned only up to a snapshot that its store has confirmed (docs/reference/partitions.md, members)',
  watch: (_sim, fail) => ({
    onPrune: (run, upTo) => {
      const confirmed = run.durable.snapshot?.index ?? 0
      if (upTo > confirmed) fail(`${run.name} prunes its log up to index ${upTo}, but its durable snapshot only reaches ${confirmed}`)
    },
  }),
}
