import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { SuiteRunner } from '@mosaik/core/testing'
import { isOnDisk } from '../disk-machine.ts'
import { isKeyed } from '../driver/machine/guarded-machine.ts'
import type { AnySimMachine, SimDiskMachine, SimMachine } from './sim-group/types.ts'
import { applyCases } from './state-machine/apply-cases.ts'
import { type DiskCase, diskCases } from './state-machine/disk-cases.ts'
import { DiskRig } from './state-machine/disk-harness.ts'
import { History, type StateMachineBuilder, type StateMachineCase, type StateMachineSuiteOptions } from './state-machine/harness.ts'
import { itemCases } from './state-machine/item-cases.ts'
import { releaseCases, releaseSnapshotCase } from './state-machine/release-cases.ts'
import { snapshotCases } from './state-machine/snapshot-cases.ts'

/** One named test case for each observable rule that a state machine in memory must follow. */
export const stateMachineCases: readonly StateMachineCase[] = [
  ...applyCases,
  ...snapshotCases,
  ...itemCases,
  ...releaseCases,
  releaseSnapshotCase,
]

const ON_DISK: readonly DiskCase[] = [
  ...[...applyCases, ...releaseCases].map((each): DiskCase => ({ ...each, run: ({ history }) => each.run(history) })),
  ...diskCases,
]

const CASE_LIMIT_MS = 60_000
const MAX_COUNT = 1_000_000

/**
 * Registers the conformance suite for a state machine. The suite applies random commands, and compares state machines that
 * must agree. A failure names the rule, the command and the seed; pass that seed with `histories: 1` to reproduce it.
 * A state machine on disk runs in temporary directories, and is compared by its replies, results and digests.
 *
 * ```ts
 * import { describe, it } from 'vitest'
 * const keys = ['a', 'b', 'c']
 * stateMachineSuite('counter', () => ({
 *   create: () => new Counters(),
 *   command: (prng) => ({ add: prng.uint32() % 10, to: keys[prng.uint32() % keys.length] }),
 *   query: (prng) => keys[prng.uint32() % keys.length],
 * }), { describe, it })
 * ```
 *
 * Throws `ERR_INVALID_OPTION`.
 */
export function stateMachineSuite<M extends AnySimMachine>(
  name: string,
  builder: () => StateMachineBuilder<M>,
  { describe, it }: SuiteRunner,
  options: StateMachineSuiteOptions = {},
): void {
  const sample = builder()
  const machine = sample.create()
  const cases = isOnDisk(machine)
    ? ON_DISK.map((each) => ({ ...each, run: () => runOnDisk(each, builder as () => StateMachineBuilder<SimDiskMachine>, options) }))
    : stateMachineCases.map((each) => ({
        ...each,
        run: async () => runStateMachineCase(each, builder as () => StateMachineBuilder<SimMachine>, options),
      }))
  resolve(options)
  describe(`state machine suite: ${name}`, () => {
    for (const testCase of cases) if (isFor(testCase, sample, machine)) it(testCase.name, testCase.run, CASE_LIMIT_MS)
  })
}

/**
 * Runs one test case directly, for use with a test runner that has no `describe` and `it`. Throws if the state machine
 * fails the case.
 */
export function runStateMachineCase<M extends SimMachine>(
  testCase: StateMachineCase,
  builder: () => StateMachineBuilder<M>,
  options: StateMachineSuiteOptions = {},
): void {
  const { histories, commands, seed: first } = resolve(options)
  if (isOnDisk(builder().create()))
    throw new MosaikError('ERR_INVALID_OPTION', 'the state machine is on disk, so its cases are asynchronous; use stateMachineSuite')
  for (let seed = first; seed < first + histories; seed++) {
    testCase.run(new History(testCase.name, builder() as StateMachineBuilder<SimMachine>, seed, commands))
  }
}

async function runOnDisk(
  testCase: DiskCase,
  builder: () => StateMachineBuilder<SimDiskMachine>,
  options: StateMachineSuiteOptions,
): Promise<void> {
  const { histories, commands, seed: first } = resolve(options)
  for (let seed = first; seed < first + histories; seed++) {
    await using rig = new DiskRig(testCase.name, builder(), seed, commands)
    await testCase.run(rig, rig.history.below(commands))
  }
}

function resolve({ histories, commands, seed }: StateMachineSuiteOptions): Required<StateMachineSuiteOptions> {
  return {
    histories: check.integer('histories', histories, { min: 1, max: MAX_COUNT, default: 10 }),
    commands: check.integer('commands', commands, { min: 1, max: MAX_COUNT, default: 100 }),
    seed: check.integer('seed', seed, { default: 1 }),
  }
}

function isFor<M extends AnySimMachine>({ needs }: Pick<DiskCase, 'needs'>, builder: StateMachineBuilder<M>, machine: M): boolean {
  if (needs === 'queries') return builder.query !== undefined
  if (needs === 'previous') return builder.previous !== undefined
  if (needs === 'items') return isKeyed(machine as SimMachine)
  if (needs === 'digest') return 'digest' in machine && builder.query !== undefined
  if (needs === 'backups') return 'openBackup' in machine
  return needs !== 'no context' || builder.usesContext !== true
}
