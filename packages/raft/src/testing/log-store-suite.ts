import type { SuiteRunner } from '@mosaik/core/testing'
import { entryCases } from './log-store/entry-cases.ts'
import { lifecycleCases } from './log-store/lifecycle-cases.ts'
import { runLogCase } from './log-store/rig.ts'
import { stateCases } from './log-store/state-cases.ts'
import { successionCases } from './log-store/succession-cases.ts'
import type { LogStoreBuilder, LogStoreCase } from './log-store/types.ts'

/** Every promise of `LogStore` that can be seen from outside, as named cases. */
export const logStoreCases: readonly LogStoreCase[] = [...entryCases, ...stateCases, ...lifecycleCases, ...successionCases]

const CASE_LIMIT_MS = 60_000

/**
 * Registers the conformance suite for one implementation of `LogStore`. `builder` makes a fresh set of places for each case. Cases that need
 * a crash, a durable store, or the optional methods `succeed` and `ended` are left out where there is none of it; a store that has one of the
 * two methods must have both.
 *
 * ```ts
 * import { describe, it } from 'vitest'
 * logStoreSuite('memory', () => ({ create: () => memoryLog() }), { describe, it })
 * ```
 */
export function logStoreSuite(name: string, builder: () => LogStoreBuilder, { describe, it }: SuiteRunner): void {
  const probe = builder()
  const store = probe.create('probe')
  const has = {
    crash: probe.crash !== undefined,
    durable: store.durable,
    succession: store.succeed !== undefined || store.ended !== undefined,
  }
  void probe[Symbol.asyncDispose]?.()
  describe(`log store suite: ${name}`, () => {
    for (const testCase of logStoreCases) {
      if (testCase.needs !== undefined && !has[testCase.needs]) continue
      it(testCase.name, () => runLogCase(testCase, builder()), CASE_LIMIT_MS)
    }
  })
}
