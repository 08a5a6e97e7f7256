import type { Reporter, TestCase } from 'vitest/node'

const COUNT = 20
const OF_FIRST_TIER = new Set(['deterministic', 'isolated', 'smoke'])

/** Prints the tests of `pnpm test` that took longest, so that a new slow one gets its tag. No time fails a run. */
export const slowestUntagged: Reporter = {
  onTestRunEnd(modules) {
    const tests = modules
      .filter(({ project }) => OF_FIRST_TIER.has(project.name))
      .flatMap(({ children }) => [...children.allTests('passed')])
    const untagged = tests.filter(({ tags }) => !tags.includes('slow'))
    const slowest = untagged.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, COUNT)
    const lines = slowest.map((test) => `${secondsOf(test).toFixed(2).padStart(7)} s  ${test.module.relativeModuleId} > ${test.fullName}\n`)
    if (lines.length > 0) process.stdout.write(`The slowest tests without the tag slow:\n${lines.join('')}`)
  },
}

function secondsOf(test: TestCase): number {
  return (test.diagnostic()?.duration ?? 0) / 1_000
}
