import { check } from '@mosaik/core/internal'
import type { SuiteRunner } from '@mosaik/core/testing'
import { isKeyed } from '../driver/guarded-machine.ts'
import type { SimMachine } from './sim-group/types.ts'
import { applyCases } from './state-machine/apply-cases.ts'
import { History, type StateMachineBuilder, type StateMachineCase, type StateMachineSuiteOptions } from './state-machine/harness.ts'
import { itemCases } from './state-machine/item-cases.ts'
import { releaseCases } from './state-machine/release-cases.ts'
import { snapshotCases } from './state-machine/snapshot-cases.ts'

/** One named test case for each observable rule that a state machine must follow. */
export const stateMachineCases: readonly StateMachineCase[] = [...applyCases, ...snapshotCases, ...itemCases, ...releaseCases]

const CASE_LIMIT_MS = 60_000
const MAX_COUNT = 1_000_000

/**
 * Registers the conformance suite for a state machine. The suite applies random commands, and compares machines that
 * must agree. A failure names the rule, the command and the seed; pass that seed with `histories: 1` to reproduce it.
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
export function stateMachineSuite<M extends SimMachine>(
  name: string,
  builder: () => StateMachineBuilder<M>,
  { describe, it }: SuiteRunner,
  options: StateMachineSuiteOptions = {},
): void {
  const cases = stateMachineCases.filter(isFor(builder()))
  resolve(options)
  describe(`state machine suite: ${name}`, () => {
    for (const testCase of cases) it(testCase.name, async () => runStateMachineCase(testCase, builder, options), CASE_LIMIT_MS)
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
  for (let seed = first; seed < first + histories; seed++) {
    testCase.run(new History(testCase.name, builder() as StateMachineBuilder<SimMachine>, seed, commands))
  }
}

function resolve({ histories, commands, seed }: StateMachineSuiteOptions): Required<StateMachineSuiteOptions> {
  return {
    histories: check.integer('histories', histories, { min: 1, max: MAX_COUNT, default: 10 }),
    commands: check.integer('commands', commands, { min: 1, max: MAX_COUNT, default: 100 }),
    seed: check.integer('seed', seed, { default: 1 }),
  }
}

function isFor<M extends SimMachine>({
  query,
  usesContext,
  create,
  previous,
}: StateMachineBuilder<M>): (testCase: StateMachineCase) => boolean {
  const hasItems = isKeyed(create())
  return ({ needs }) => {
    if (needs === 'queries') return query !== undefined
    if (needs === 'previous') return previous !== undefined
    if (needs === 'items') return hasItems
    return needs !== 'no context' || usesContext !== true
  }
}
