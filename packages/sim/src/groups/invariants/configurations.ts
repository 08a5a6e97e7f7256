import type { Configuration } from '@mosaik/raft/internal'
import type { MemberInvariant } from '../world/members-sim.ts'
import { configurationOf, type SeenEntry } from '../world/oracle.ts'
import { hasMajority } from './on-a-quorum.ts'

export const configurations: MemberInvariant = {
  name: 'one-voter-at-a-time',
  rule: 'a configuration differs by one voter from the one before it, which is committed by then, as is an entry of the current term (docs/protocol/groups.md, rules)',
  watch: (_sim, fail) => ({
    onAppend: (run, entry) => {
      if (entry.data.kind !== 'configuration') return
      const { entries } = run.asked.log
      const before = entries.findLast((one) => one.index < entry.index && configurationOf(one) !== undefined)
      const known = before === undefined ? undefined : configurationOf(before)
      if (before === undefined || known === undefined) return
      const changes = difference(known, entry.data.configuration) + difference(entry.data.configuration, known)
      const marksMixed = changes === 0 && entry.data.configuration.isMixed === true && known.isMixed !== true
      if (changes !== 1 && !marksMixed)
        fail(`the configuration at index ${entry.index} on ${run.name} changes ${changes} voters instead of exactly one`)
      // Run the remaining checks only for the leader, which is the first member to append the entry. `askedOf` holds
      // the members that were asked to append it, so a size above 1 means that this member is a follower.
      if (entry.askedOf.size > 1) return
      const isOf = (one: SeenEntry): boolean => run.lineage !== undefined && run.oracle.isCommittedIn(run.lineage, one)
      if (!isOf(before) && !hasMajority(known, before.holders))
        fail(
          `${run.name} appends a configuration at index ${entry.index}, while the previous one at index ${before.index} is not committed`,
        )
      const opening = entries.find(({ term }) => term === entry.term)
      // A leader must commit an entry of its own term before it changes the configuration. The check below is skipped
      // if such a commit is already proven, in one of two ways:
      // - Earlier entries of this term have been pruned from the log. Only committed entries are pruned.
      // - The previous configuration is from this term. The check above has shown that it is committed.
      if (opening?.previousTerm === entry.term || before.term === entry.term) return
      // Check that the first entry of this term (`opening`) is committed, which means that a majority of the voters has
      // stored it. Accept a majority of any configuration in the log, not just of the current one.
      //
      // Using only the current configuration could raise a false alarm. A recently added voter may have received the
      // entry only as part of a snapshot. It is then missing from `holders`, the list of members that have stored the
      // entry.
      const choices = entries.flatMap((one) => configurationOf(one) ?? [])
      if (opening !== undefined && !isOf(opening) && !choices.some((choice) => hasMajority(choice, opening.holders)))
        fail(`${run.name} appends a configuration at index ${entry.index}, before any entry of term ${entry.term} is committed`)
    },
  }),
}

/** Returns the number of voters of `a` that are not in `b`. */
function difference(a: Configuration, b: Configuration): number {
  return a.voters.filter(
    (voter) => !b.voters.some(({ peerId, incarnation }) => peerId === voter.peerId && incarnation === voter.incarnation),
  ).length
}
