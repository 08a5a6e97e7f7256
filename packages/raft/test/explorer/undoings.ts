import { appendOwn } from '../../src/logic/replication/append.ts'
import type { LineageSummary } from '../../src/logic/lineage/lineage.ts'
import { lineageSummaryOf } from '../../src/logic/lineage/summary.ts'
import { isOfOtherLineage, isGoneForGood, missingVoters } from '../../src/logic/membership/reachability.ts'
import { standingOf, type State } from '../../src/logic/state.ts'
import type * as Stuck from '../../src/logic/lineage/recovery-timing.ts'
import type * as Recovery from '../../src/logic/lineage/recovery.ts'
import type * as Parting from '../../src/logic/lineage/unmerged.ts'
import type * as Meeting from '../../src/logic/lineage/merge.ts'
import type * as Conflict from '../../src/logic/lineage/conflict.ts'
import type * as Election from '../../src/logic/election/election.ts'
import type * as ClaimRules from '../../src/logic/lineage/summary.ts'

/** A former rule that lost or stranded acknowledged commands, reintroduced on top of the current code. */
export interface Undoing {
  readonly fault: string
  readonly scene: string
  /** Path of the module to patch, relative to `src/logic`. */
  readonly module: string
  /** Exports that replace those of the module. */
  readonly rules: (present: object) => object
}

function undoing<M extends object>(fault: string, scene: string, module: string, rules: (present: M) => Partial<M>): Undoing {
  return { fault, scene, module, rules: (present) => rules(present as M) }
}

/** Makes the member discard its state and restart as a new incarnation. */
function drop(s: State): void {
  s.halted = 'another history is better'
  s.out.emit({ type: 'breach', reason: s.halted })
}

/** A member that has had no majority for an election timeout joins any lineage that has a leader. */
const joinWhoeverLeads = ({ tickRecovery }: typeof Recovery): Partial<typeof Recovery> => ({
  tickRecovery(s) {
    tickRecovery(s)
    const { since = s.now } = s.recovery
    const isLed = [...s.peers.values()].some((peer) => isOfOtherLineage(s, peer) && peer.introduction?.led === true)
    if (isLed && s.log.lastIndex > 0 && s.now - since >= s.options.timing.electionTimeout) drop(s)
  },
})

/** An order that can be cyclic: a parent wins over its child, otherwise the lineage with more commands wins. */
function wasBetter(a: LineageSummary, b: LineageSummary): boolean {
  if (b.ancestors.at(-1) === a.id) return true
  if (a.ancestors.at(-1) === b.id) return false
  return a.commands === b.commands ? a.id < b.id : a.commands > b.commands
}

/** The former bugs, named after the programs that exposed them. */
export const UNDOINGS: readonly Undoing[] = [
  undoing('client-first-empties-the-server', 'clients start before their server', 'lineage/recovery', joinWhoeverLeads),
  undoing('newcomer-empties-three-disks', 'three servers restart beside a newcomer', 'lineage/recovery', joinWhoeverLeads),
  undoing(
    'switch-restart-loses-the-majoritys-lines',
    'a parent comes back one by one beside its child',
    'lineage/recovery',
    joinWhoeverLeads,
  ),
  undoing(
    'two-whole-disks-never-elect-again',
    'one of two servers leaves',
    'election/election',
    ({ canCampaign, onVote }: typeof Election) => ({
      canCampaign: (s) => canCampaign(s) && standingOf(s) === 'voter',
      // After a restart, `onVote` starts a campaign too. It calls its own module's `canCampaign`, which a mock cannot replace.
      onVote(s, peer, m) {
        if (standingOf(s) !== 'voter') delete s.commitAtStart
        onVote(s, peer, m)
      },
    }),
  ),
  undoing(
    'server-stops-when-a-client-is-killed',
    'both clients of a server are killed',
    'lineage/recovery-timing',
    ({ isRecoveryDue }: typeof Stuck) => ({
      isRecoveryDue: (s, turn) =>
        isRecoveryDue(s, turn) && !(s.options.durable && missingVoters(s).some((voter) => !isGoneForGood(s, voter))),
    }),
  ),
  // The limit was 64 lineages.
  undoing('merge-65-never-happens', 'three histories meet', 'lineage/merge', ({ onMerge }: typeof Meeting) => ({
    onMerge: (s, peer, m) => (s.log.binding.took.length > 0 ? undefined : onMerge(s, peer, m)),
  })),
  undoing(
    '2000-lines-give-way-to-11',
    'a history grows after the first word',
    'lineage/summary',
    ({ lineageSummaryOf }: typeof ClaimRules) => ({
      lineageSummaryOf(s, id) {
        const claim = lineageSummaryOf(s, id)
        const merge = s.merge as { first?: number }
        return { ...claim, commands: (merge.first ??= claim.commands) }
      },
    }),
  ),
  // A lineage that had yielded kept sending its summary to the others.
  undoing('three-histories-lose-to-each-other', 'a parent, its child and a stranger', 'lineage/merge', ({ onMerge }: typeof Meeting) => ({
    onMerge(s, peer, m) {
      if (s.leading === undefined || s.lineage === undefined || m.to !== s.lineage.id || m.stance === 'yields') return onMerge(s, peer, m)
      const claim = lineageSummaryOf(s, s.lineage.id)
      if (s.log.yieldIndex === undefined && !wasBetter(claim, m.claim)) appendOwn(s, { kind: 'yield', to: m.claim.id })
      else if (m.hops === 0)
        s.out.send(peer.id.peerId, { type: 'merge', to: m.claim.id, claim, stance: 'free', round: 1, echo: 0, hops: 1 })
    },
  })),
  undoing('disk-emptied-for-a-laptop-that-leaves', 'a server and a laptop', 'lineage/merge', (_: typeof Meeting) => ({ afterYield: drop })),
  undoing('fork-behind-a-firewall', 'leaders that cannot reach each other', 'lineage/merge', ({ onMerge }: typeof Meeting) => ({
    onSighting: () => undefined,
    onMerge: (s, peer, m) => (s.leading === undefined ? undefined : onMerge(s, peer, m)),
  })),
  undoing('resubmit-forgets-8000-of-12000', 'a server and a laptop', 'lineage/unmerged', ({ unmergedCommandsOf }: typeof Parting) => ({
    unmergedCommandsOf(own, by, entries, ...rest) {
      const behindSnapshot = entries.slice(entries.findLastIndex(({ data }) => data.kind === 'snapshot-mark') + 1)
      return { ...unmergedCommandsOf(own, by, behindSnapshot, ...rest), isComplete: true }
    },
  })),
  undoing(
    'recovery-empties-a-returning-disk',
    'replicas: a voter returns with a command that a recovery lacks',
    'lineage/conflict',
    (_: typeof Conflict) => ({ mayLeaveFor: () => true }),
  ),
]
