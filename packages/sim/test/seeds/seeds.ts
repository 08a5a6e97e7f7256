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

/** Regression seeds. They must pass, but a change of timing can move their faults, so only `SITUATIONS` says what they reach. */
const REGRESSIONS: Partial<Record<WorldName, number[]>> = {
  groups: [161, 345, 435, 466, 1660, 5359, 7413, 7420, 7462, 8099, 8128, 9071, 9408, 9420, 9464, 9474, 10056],
  collections: [966, 40046],
  network: [450, 3279, 5251],
  map: [1098, 1579, 1754, 7067, 7931, 9169],
  jobs: [2083, 3179, 5099, 5299, 7024],
  database: [5259, 7099, 7586],
  locks: [5243],
  topic: [5001, 7153],
  functions: [456],
  operations: [1034, 1318, 2783, 2893, 3491, 4788, 5582, 6506, 9496, 9501, 30036],
  releases: [108, 115, 120, 182, 316, 702, 825, 5003, 6030, 7159],
}
/** A seed of each scenario that the others lack. The campaign plays the seeds of the mutations instead. */
const SAMPLES: Partial<Record<WorldName, number[]>> = {
  releases: [306, 312, 432, 558, 600, 900, 901], // changes, fleets in both forms, distances, and an imperfect issuer and vendor
  groups: [271, 285, 306, 5460, 7017, 7041, 7402, 7422, 7501, 9021], // on disk, clients, agreed time, bad days, resizes, and combined
  collections: [5097], // clients
  database: [3],
  bullmq: [22, 45],
  pressure: [1005, 1009],
  sql: [2, 3],
  history: [3],
  network: [20002, 20003], // firewalls
  functions: [20002, 20003], // firewalls
}
/** The counts that a seed must raise above 0. If a change moves a situation away from its seed, add a seed that reaches it. */
const SITUATIONS: Partial<Record<WorldName, Record<string, string[]>>> = {
  groups: {
    7402: ['failed migrations', 'damaged states'],
    7413: ['damaged states'],
    7420: ['failed migrations'],
    7422: ['rejected entries'],
    7462: ['damaged states'],
    7501: ['steps that grow', 'steps that shrink'],
    9003: ['verdicts of a later leader'],
    9021: ['steps that grow', 'failed migrations', 'answers to clients', 'conflicts that the operator has ended'],
    10003: ['repeated terms', 'idle periods before a loss', 'members that stand apart', 'changes on a side that the operator has given up'],
    10040: ['restores of two volumes', 'members that stand apart', 'recoveries that a message has asked for'],
    10100: ['restores of one volume', 'restores of all volumes', 'lost changes that no other volume had'],
  },
  collections: { 5097: ['copies compared'] },
  map: { 1098: ['leased entries inserted again'], 1579: ['watches continued'] },
  jobs: { 2083: ['jobs that ran in two lineages'], 3179: ['merges'], 7024: ['blocking handlers'], 50001: ['starts at a date'] },
  database: {
    5259: ['forks'],
    7586: ['pauses', 'merges'],
    10001: ['clients that start again', 'read loops that reject', 'writes that a merge has brought back'],
  },
  topic: {
    5001: ['clients with copies', 'clients without copies'],
    7153: ['merges', 'killed leaders'],
  },
  operations: { 2893: ['closes during a merge'], 30010: ['sides that have waited'], 30036: ['firewalled pods'] },
  releases: {
    108: ['restarts by the liveness probe'],
    306: ['new keys', 'upgrades of the rules'],
    900: ['bad renewals'],
    5003: ['clients with copies', 'clients without copies'],
    30033: ['reads that threw'],
  },
}
/** The seeds of the fixed scenarios of `operations`. */
const FIXED_SCENARIOS = Array.from({ length: 16 }, (_, i) => 38 + i)
const FIRST = Array.from({ length: sized(1, 20) }, (_, i) => i + 1)
const FIRST_FLEETS = Array.from({ length: sized(0, 80) }, (_, i) => FIRST_FLEET_SEED + i).filter(
  (seed) => isFleet(String(seed)) || isOfChanges(String(seed)),
)
const FIRST_ISSUERS = Array.from({ length: sized(0, 20) }, (_, i) => 900 + i)
/** Seeds that keep their collections in a database. The first and every second one also place orders. */
const FIRST_IN_DATABASES = Array.from({ length: sized(1, 10) }, (_, i) => 1_003 + 2 * i)
/** The worlds that have no collections, only a database, or both forms in each seed. */
export const WITH_ONE_FORM = new Set(['bullmq', 'database', 'functions', 'groups', 'history', 'network', 'sql'])

export const GATHERED = ['bursts', 'calls gathered', 'reads gathered']

export function seedsOf(world: WorldName): string[] {
  const recorded = MUTATIONS.filter((mutation) => mutation.world === world).map(({ seed }) => seed)
  const seeds = [
    ...FIRST,
    ...(world === 'releases' ? [...FIRST_FLEETS, ...FIRST_ISSUERS] : []),
    ...sized(SAMPLES[world] ?? [], recorded),
    ...(world === 'operations' ? FIXED_SCENARIOS : []),
    ...(REGRESSIONS[world] ?? []),
    ...Object.keys(SITUATIONS[world] ?? {}).map(Number),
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
      const missed = (SITUATIONS[world]?.[seed] ?? []).filter((name) => !outcome.counts[name])
      expect.soft(missed, `the situations that seed ${seed} of ${world} has not reached`).toEqual([])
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
