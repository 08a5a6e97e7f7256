import { describe } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { labMissing } from './lab.ts'

/** Declares tests that need the lab. */
export function describeInLab(title: string, tests: () => void): void {
  describe.runIf(canRun(title, labMissing && `a lab of NATs ${labMissing}`))(title, () => {
    tests()
  })
}
