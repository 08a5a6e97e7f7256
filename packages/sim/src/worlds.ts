import { runCollectionsSeed } from './collections/run-seed.ts'
import { BULLMQ_WORLD } from './coordination/bullmq/workload.ts'
import { DATABASE_WORLD } from './coordination/database/workload.ts'
import { seedRunnerOf } from './coordination/harness/run-seed.ts'
import { JOBS_WORLD } from './coordination/jobs/workload.ts'
import { LOCKS_WORLD } from './coordination/locks/workload.ts'
import { MAP_WORLD } from './coordination/map/workload.ts'
import { TOPIC_WORLD } from './coordination/topic/workload.ts'
import { runFirewalledCalls } from './firewalls/calls.ts'
import { runFirewalledStreams } from './firewalls/streams.ts'
import { hasFirewalls, hasRestores } from './form.ts'
import { runFunctionsSeed } from './functions/run-seed.ts'
import { runGroupsSeed } from './groups/run-seed.ts'
import { runNetworkSeed } from './network/run-seed.ts'
import { runOperationsSeed } from './operations/run-seed.ts'
import type { SeedOutcome, RunOptions, WorldName } from './outcome.ts'
import { runPressureSeed } from './pressure/run-seed.ts'
import { runReleasesSeed } from './releases/run-seed.ts'
import { runRestoreSeed } from './restores/run-seed.ts'
import { runSqlSeed } from './sql/run-seed.ts'

/** For each kind of simulation (world), the function that runs it for one seed. */
export const WORLDS: Readonly<Record<WorldName, (seed: string, options?: RunOptions) => Promise<SeedOutcome>>> = {
  bullmq: seedRunnerOf(BULLMQ_WORLD),
  collections: runCollectionsSeed,
  database: (seed, options) => (hasRestores(seed) ? runRestoreSeed : seedRunnerOf(DATABASE_WORLD))(seed, options),
  functions: (seed, options) => (hasFirewalls(seed) ? runFirewalledCalls : runFunctionsSeed)(seed, options),
  groups: runGroupsSeed,
  // This world loads the command line's sources, which no other one needs.
  history: async (seed, options) => (await import('./history/run-seed.ts')).runHistorySeed(seed, options),
  jobs: seedRunnerOf(JOBS_WORLD),
  locks: seedRunnerOf(LOCKS_WORLD),
  map: seedRunnerOf(MAP_WORLD),
  network: (seed, options) => (hasFirewalls(seed) ? runFirewalledStreams : runNetworkSeed)(seed, options),
  operations: runOperationsSeed,
  pressure: runPressureSeed,
  releases: runReleasesSeed,
  sql: runSqlSeed,
  topic: seedRunnerOf(TOPIC_WORLD),
}
