import type { SuiteRunner } from '@mosaik/core/testing'
import { entryCases } from './log-store/entry-cases.ts'
import { lifecycleCases } from './log-store/lifecycle-cases.ts'
import { runLogCase } from './log-store/rig.ts'
import { stateCases } from './log-store/state-cases.ts'
import { successionCases } from './log-store/succession-cases.ts'
import type { LogStoreBuilder, LogStoreCase } from './log-store/types.ts'

/** One named test case for each observable guarantee of `LogStore`. */
export const logStoreCases: readonly LogStoreCase[] = [...entryCases, ...stateCases, ...lifecycleCases, ...successionCases]

const CASE_LIMIT_MS = 60_000

/**
 * Registers the conformance suite for an implementation of `LogStore`. `builder` is called for each case and must
 * provide fresh storage.
 *
 * Some cases need a durable store, a `crash` method in the builder, or the optional methods `succeed` and `ended`.
 * These cases are skipped if that feature is missing. A store must have both `succeed` and `ended`, or neither.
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
