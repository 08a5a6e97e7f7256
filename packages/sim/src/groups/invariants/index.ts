import type { RegisterInvariant } from '../world/groups-sim.ts'
import { agreedTime } from './agreed-time.ts'
import { bounded } from './bounded.ts'
import { callOrder, currentReads, ownIndex } from './calls.ts'
import { committedStays } from './committed-stays.ts'
import { configurations } from './configurations.ts'
import { durableFirst } from './durable-first.ts'
import { exactlyOnce } from './exactly-once.ts'
import { forwardOnly } from './forward-only.ts'
import { keptCommands } from './kept-commands.ts'
import { leaderCompleteness } from './leader-completeness.ts'
import { linearizable } from './linearizable.ts'
import { logMatching } from './log-matching.ts'
import { nothingLost } from './nothing-lost.ts'
import { onAQuorum } from './on-a-quorum.ts'
import { oneLeader } from './one-leader.ts'
import { ownTerm } from './own-term.ts'
import { pruning } from './pruning.ts'
import { reads } from './reads.ts'
import { recovery } from './recovery.ts'
import { restoredVolumes } from './restored-volumes.ts'
import { rewrites, untilRewritten } from './rewrites.ts'
import { rulesFollowTheLog } from './rules.ts'
import { sameState } from './same-state.ts'
import { snapshots } from './snapshots.ts'
import { surprises } from './surprises.ts'
import { yielding } from './yielding.ts'

/** The invariants that also hold after restored volumes have rewritten a lineage. */
const ALWAYS = new Set<RegisterInvariant>([ownTerm, forwardOnly, durableFirst, pruning, bounded, surprises, rewrites, restoredVolumes])

const ALL: readonly RegisterInvariant[] = [
  rewrites, oneLeader, logMatching, leaderCompleteness, committedStays, onAQuorum, ownTerm, forwardOnly, durableFirst, configurations,
  sameState, snapshots, pruning, exactlyOnce, ownIndex, callOrder, currentReads, reads, linearizable,
  restoredVolumes, keptCommands, nothingLost, recovery, yielding, bounded, surprises, agreedTime, rulesFollowTheLog,
] // prettier-ignore

/** The safety invariants, which must hold at every moment. The liveness goals are in `liveness.ts`. */
export const GROUP_INVARIANTS: readonly RegisterInvariant[] = ALL.map((each) => (ALWAYS.has(each) ? each : untilRewritten(each)))
