import type { Reporter, TestModule } from 'vitest/node'

const COUNT = 20

/** Prints the files of a run that took longest, including the time to load them. */
export const slowestFiles: Reporter = {
  onTestRunEnd(modules) {
    const slowest = modules.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, COUNT)
    const column = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`
    const lines = slowest.map((module) => `${column(secondsOf(module))}${column(cpuSecondsOf(module))}  ${module.relativeModuleId}\n`)
    process.stdout.write(`The slowest files, with their CPU time:\n${lines.join('')}`)
  },
}

function secondsOf(module: TestModule): number {
  const { collectDuration, duration } = module.diagnostic()
  return (collectDuration + duration) / 1_000
}

function cpuSecondsOf(module: TestModule): number {
  return (module.meta() as { cpuSeconds?: number }).cpuSeconds ?? 0
}
