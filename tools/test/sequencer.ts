import { BaseSequencer } from 'vitest/node'
import type { TestSpecification } from 'vitest/node'

/**
 * The files that take longest. Vitest would start them late, because it starts with the largest files and these are
 * small.
 */
const SLOW = /\/(?:group\/contribution|(?:seeds\/\w+|large)\.long)\.test\.ts$/

/**
 * Starts the slowest files first, so that no core waits for one of them at the end of the run. The `*.long` files
 * follow the other system tests, whose waits CI fills with its static checks.
 */
export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (moduleId.endsWith('.long.test.ts') ? 2 : 0) + (SLOW.test(moduleId) ? 0 : 1)
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}
