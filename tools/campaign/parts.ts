import type { Need } from './plan.ts'

export interface Command {
  readonly program: 'node' | 'vitest'
  readonly args: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

export interface Part extends Need {
  readonly name: string
  command(seconds: number, seed: number): Command
  /** Pattern for the command's output. Its first group describes what the run covered. */
  readonly covered: RegExp
}

/**
 * Seconds that one more kill adds to the three runs of raft's kill test together. Starting and ending those runs takes
 * `RAFT_OVERHEAD_S`.
 */
const RAFT_KILL_S = 12
const RAFT_OVERHEAD_S = 36
/** Seconds that the kill test of collections needs for its start and its final comparison. */
const COLLECTIONS_OVERHEAD_S = 15
const TESTS = /^\s*Tests\s+(.+)$/m

function node(file: string, flags: Readonly<Record<string, string | number>> = {}): Command {
  const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, String(value)])
  return { program: 'node', args: ['--conditions=@mosaik/source', file, ...args] }
}

function vitest(project: string, ...files: string[]): Command {
  return { program: 'vitest', args: ['run', '--config', 'vitest.workspace.ts', '--project', project, ...files] }
}

function world(name: string, weight: number): Part {
  return {
    name,
    least: 5,
    weight,
    command: (seconds, from) => node('packages/sim/src/main.ts', { world: name, from, seconds }),
    covered: /^played (.+)$/m,
  }
}

/**
 * The parts, in the order in which they are admitted when time is short. With these weights, the soak test gets its 20
 * minutes in a campaign of the default length.
 */
export const PARTS: readonly Part[] = [
  world('groups', 8),
  world('collections', 4),
  world('network', 4),
  world('operations', 5),
  world('releases', 3),
  world('functions', 4),
  world('map', 2),
  world('locks', 2),
  world('jobs', 2),
  world('topic', 2),
  world('database', 3),
  world('pressure', 3),
  world('bullmq', 2),
  world('sql', 1),
  world('history', 1),
  {
    name: 'explorer',
    least: 20,
    weight: 8,
    command: (seconds, seed) => node('packages/raft/test/explorer/main.ts', { faults: 2, states: 300_000, seed, seconds }),
    covered: /^explored (.+)$/m,
  },
  {
    name: 'raft-kills',
    least: RAFT_OVERHEAD_S + 2 * RAFT_KILL_S,
    weight: 10,
    command: (seconds, seed) => ({
      ...vitest('system', 'raft/test/process/kills', 'raft/test/process/restarts'),
      env: { FULL_SIZE: '1', KILL_ROUNDS: String(Math.floor((seconds - RAFT_OVERHEAD_S) / RAFT_KILL_S)), KILL_SEED: String(seed) },
    }),
    covered: TESTS,
  },
  {
    name: 'collection-kills',
    least: COLLECTIONS_OVERHEAD_S + 20,
    weight: 7,
    command: (seconds, seed) => node('packages/collections/test/process/campaign.ts', { seconds: seconds - COLLECTIONS_OVERHEAD_S, seed }),
    covered: /^survived (.+)$/m,
  },
  {
    name: 'soak',
    least: 300,
    weight: 76,
    command: (seconds) => node('packages/node/test/soak/main.ts', { minutes: Math.floor(seconds / 60) }),
    covered: /^(\d+ minutes: .+)$/m,
  },
  {
    name: 'mutations',
    least: 180,
    weight: 0,
    command: () => node('packages/sim/src/mutations/main.ts'),
    covered: /^(\d+ of \d+ mutations caught)$/m,
  },
  {
    name: 'linearizability',
    least: 340,
    weight: 0,
    command: (_, seed) => node('packages/node/test/linearizability/main.ts', { seed }),
    covered: /^(checked .+)$/m,
  },
  {
    name: 'job-kills',
    least: 150,
    weight: 0,
    command: (_, seed) => node('packages/node/test/coordination/main.ts', { part: 'jobs', seed }),
    covered: /^(completed .+)$/m,
  },
  {
    name: 'client-kills',
    least: 120,
    weight: 0,
    command: (_, seed) => node('packages/node/test/coordination/main.ts', { part: 'clients', seed }),
    covered: /^(completed .+)$/m,
  },
  {
    name: 'job-release',
    least: 110,
    weight: 0,
    command: () => node('packages/node/test/coordination/main.ts', { part: 'release' }),
    covered: /^(completed .+)$/m,
  },
  {
    name: 'job-threads',
    least: 35,
    weight: 0,
    command: () => node('packages/node/test/coordination/main.ts', { part: 'threads' }),
    covered: /^(completed .+)$/m,
  },
  {
    name: 'lock-kills',
    least: 160,
    weight: 0,
    command: (_, seed) => node('packages/node/test/coordination/main.ts', { part: 'locks', seed }),
    covered: /^(kept .+)$/m,
  },
  { name: 'memory-cap', least: 120, weight: 0, command: () => node('packages/node/test/memory/cap.ts'), covered: /^(held .+)$/m },
  { name: 'large-merge', least: 90, weight: 0, command: () => node('packages/node/test/large-merge/main.ts'), covered: /^(merged .+)$/m },
  { name: 'platforms', least: 300, weight: 0, command: () => node('tools/platforms/main.ts'), covered: /^(passed on .+)$/m },
  { name: 'oldest-node', least: 420, weight: 0, command: () => node('tools/oldest-node.ts'), covered: /^testing on (.+)$/m },
  { name: 'both-forms', least: 60, weight: 0, command: () => vitest('database'), covered: TESTS },
  { name: 'on-clients', least: 120, weight: 0, command: () => vitest('client'), covered: TESTS },
  { name: 'suites', least: 1_350, weight: 0, command: () => vitest('campaign'), covered: TESTS },
  { name: 'full-size', least: 1_350, weight: 0, command: () => vitest('full-size'), covered: TESTS },
  { name: 'latency', least: 300, weight: 0, command: () => vitest('latency'), covered: TESTS },
  {
    name: 'properties',
    least: 240,
    weight: 0,
    command: (_, seed) => ({ ...vitest('deterministic'), env: { FC_SEED: String(seed) } }),
    covered: TESTS,
  },
]

/** Returns the command as a user types it in the repository's root. */
export function textOf({ program, args, env = {} }: Command): string {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  return [...variables, program === 'node' ? 'node' : 'pnpm exec vitest', ...args].join(' ')
}
