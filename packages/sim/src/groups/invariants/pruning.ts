import type { MemberInvariant } from '../world/members-sim.ts'

/** A crash between an early prune and the end of the save would leave a store that cannot be restored. */
export const pruning: MemberInvariant = {
  name: 'pruned-behind-a-snapshot',
  rule: 'a log is pruned only up to a snapshot that its store has confirmed (docs/consistency.md, members)',
  watch: (_sim, fail) => ({
    onPrune: (run, upTo) => {
      const confirmed = run.durable.snapshot?.index ?? 0
      if (upTo > confirmed) fail(`${run.name} prunes up to ${upTo}, and its confirmed snapshot is at ${confirmed}`)
    },
  }),
}
