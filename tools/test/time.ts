import assert from 'node:assert'

/** Whether bounds on real time are checked. They hold only on an idle machine, so only `pnpm campaign` checks them. */
export const CHECKS_LATENCY: boolean = process.env['LATENCY_BOUNDS'] !== undefined

/** Multiplier for every real-time limit in tests. The default is generous, since a timeout is only meant to catch a hang. */
export const TIME_FACTOR: number = Number(process.env['TIME_FACTOR'] ?? (CHECKS_LATENCY ? 2 : 4))

/** In the campaign, asserts that `ms` is below `limit` × `TIME_FACTOR`. The other tiers run the test for its other assertions. */
export function latencyBound(ms: number, limit: number): void {
  assert.ok(Number.isFinite(ms), `the measured time is ${ms}`)
  if (CHECKS_LATENCY) assert.ok(ms < limit * TIME_FACTOR, `took ${Math.round(ms)} ms; the bound is ${limit * TIME_FACTOR} ms`)
}

/** Chooses a test's number of runs, or its variants: `full` in the campaign, which sets `FULL_SIZE`, and otherwise `quick`. */
export function sized<T>(quick: T, full: T): T {
  return process.env['FULL_SIZE'] === undefined ? quick : full
}
