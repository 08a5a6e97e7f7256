/** The seeds that CI plays. Each world has a test file of its own, so that the worlds run side by side. */
import { expect } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { withoutLeftListeners } from '../../src/abort-listeners.ts'
import { MUTATIONS } from '../../src/mutations/list.ts'
import type { WorldName } from '../../src/outcome.ts'
import { isOfChanges } from '../../src/releases/changes/run.ts'
import { FIRST_FLEET_SEED, isFleet } from '../../src/releases/fleets/plan.ts'
import { failureReport } from '../../src/report.ts'
import { WORLDS } from '../../src/worlds.ts'

export const PLAYING = { timeout: 120_000 * TIME_FACTOR }

/** Seeds that once found a bug, or that reach a rare situation. */
const KEPT: Partial<Record<WorldName, number[]>> = {
  groups: [
    161, // a snapshot names the parent for entries that only the child has committed
    345, // a new leader and a snapshot overtake a member's first call
    435, // the run ends while a member saves the snapshot that follows a burst
    5359, // a learner hears of a commit before it has the configuration that has made it
    466, // as 345, on a member that had caught up
    7413, // a member that has lost its state becomes the leader
    7420, // a member sets its state aside between a migration and its verdict, and loses power
    7462, // a damaged survivor replays commands that its former group has acknowledged
    8099, // a member leaves between a migration and its verdict
    8128, // a recovered member without a leader gets only the first hello of its former lineage
    1660, // a deposed leader replaces, on a learner, an entry that a later term has committed
  ],
  collections: [966], // a member follows its lineage into a child while it is fetching that child's state
  network: [
    450, // a node whose clock was set back sends its entry to a node that can admit it
    3279, // an entry expires during a sync, which then brings its next version without the content
    5251, // a consumer returns after a partition, and is refused 70 ms later
  ],
  map: [
    1579, // a watch continues on a member that is behind its version
    1754, // a close reaches its timeout, and the next process starts at once
    1098, // a removal is answered after its owner has begun to insert its leased entries again
    7067, // a client loses its lease behind a large write, without any fault
    7931, // a partition silences a client's replica, and the next nearest one too
  ],
  jobs: [
    2083, // after a fork, the earlier of two runs of a job ends last
    3179, // a merge brings the completion of a running job, and frees its key
    5099, // a client dials a dead replica while another one returns
    5299, // a partition heals just after a client has returned to a replica without a leader
    7024, // a voter reconnects just as a job blocks another one
  ],
  database: [
    5259, // a client that prefers a follower reaches only the leaders of two lineages
    7099, // a client's connection breaks four times during a write of megabytes
    7586, // the only voter commits after a long pause, and is then merged into the child of its own lineage
  ],
  locks: [5243], // a partition heals while a client waits to return to a replica without a leader
  topic: [
    5001, // clients with and without copies
    7153, // a lineage ends in a merge, and the only voter of its successor is killed
  ],
  functions: [456], // a process stands still past the timeout of its close
  operations: [
    ...Array.from({ length: 16 }, (_, i) => 38 + i), // the fixed scenarios
    1034, // like 1318, shortly after a voter has left
    1318, // a voter and a learner die just before that learner's promotion
    2783, // four members on disk are split over two leaderless lineages, and the quorum is 3
    2893, // a lineage has promised to absorb one that a third has absorbed, and its last member closes
    3491, // the target of a transfer closes while its vote request waits for the disk
    4788, // the target of a transfer has no bonds with the other voters yet
    5582, // the uncommitted entries of a member that moves to another lineage hold a merge
    6506, // a member closes with unmerged state in a lineage that has ended for a third one, whose only member is dead
  ],
  // In 108, a long disk failure makes the liveness probe restart a pod. 5003 has clients. In 6030, a new leader has a distant voter.
  // In 702, a learner's first write goes to a leader that has vanished. In 7159, five disks give way to memory at once.
  releases: [108, 115, 120, 182, 316, 702, 825, 5003, 6030, 7159],
}
/** A seed of each kind of run that the others lack. The campaign plays the seeds of the mutations instead. */
const SAMPLES: Partial<Record<WorldName, number[]>> = {
  releases: [312, 432, 558, 600, 900, 901], // fleets in both forms, distances, changes, and an imperfect issuer and vendor
  // Machines on disk with a forced recovery, and a state set aside. In 5460, a merge meets the batches of clients. 7017 and 7041 use time, 7402 and 7422 have
  // bad days, and 7501 has resizes. 9009 combines those with clients, and ends in a conflict.
  groups: [271, 285, 306, 5460, 7017, 7041, 7402, 7422, 7501, 9009],
  collections: [5097], // clients
  database: [3],
  bullmq: [22, 45],
  pressure: [1005, 1009],
}
const FIRST = Array.from({ length: sized(1, 20) }, (_, i) => i + 1)
const FIRST_FLEETS = Array.from({ length: sized(0, 80) }, (_, i) => FIRST_FLEET_SEED + i).filter(
  (seed) => isFleet(String(seed)) || isOfChanges(String(seed)),
)
const FIRST_ISSUERS = Array.from({ length: sized(0, 20) }, (_, i) => 900 + i)
/** Seeds that keep their collections in a database. The first and every second one also place orders. */
const FIRST_IN_DATABASES = Array.from({ length: sized(1, 10) }, (_, i) => 1_003 + 2 * i)
/** The worlds that have no collections, or only a database. */
export const WITH_ONE_FORM = new Set(['bullmq', 'database', 'functions', 'groups', 'network'])

export const GATHERED = ['bursts', 'calls gathered', 'reads gathered']

export function seedsOf(world: WorldName): string[] {
  const recorded = MUTATIONS.filter((mutation) => mutation.world === world).map(({ seed }) => seed)
  const seeds = [
    ...FIRST,
    ...(world === 'releases' ? [...FIRST_FLEETS, ...FIRST_ISSUERS] : []),
    ...sized(SAMPLES[world] ?? [], recorded),
    ...(KEPT[world] ?? []),
  ]
  return [...new Set([...seeds, ...(WITH_ONE_FORM.has(world) ? [] : FIRST_IN_DATABASES)])].map(String)
}

/** Checks the seeds of some worlds, and returns how often they have reached each situation. */
export async function play(...worlds: WorldName[]): Promise<Map<string, number>> {
  const totals = new Map<string, number>()
  for (const world of worlds) {
    for (const seed of seedsOf(world)) {
      const outcome = await withoutLeftListeners(() => WORLDS[world](seed))
      expect(outcome.violation, failureReport(outcome)).toBeUndefined()
      for (const [name, count] of Object.entries(outcome.counts)) totals.set(name, (totals.get(name) ?? 0) + count)
    }
  }
  return totals
}

/** Checks the seeds of a world, and returns the `situations` that they have not reached. */
export async function missedIn(world: WorldName, situations: readonly string[]): Promise<string[]> {
  const totals = await play(world)
  return situations.filter((name) => !totals.get(name))
}
