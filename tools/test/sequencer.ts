import { BaseSequencer } from 'vitest/node'
import type { TestSpecification } from 'vitest/node'

/**
 * The files that take longest. Vitest would start them late, because it starts with the largest files and these are
 * small.
 */
const SLOW = /\/(?:group\/contribution|(?:seeds\/\w+|large)\.long|(?:commands|programs)\.process)\.test\.ts$/

/** Starts the slowest files first, so that no core waits for one of them at the end of the run. */
export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (SLOW.test(moduleId) ? 0 : 1)
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}
