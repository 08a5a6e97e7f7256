import assert from 'node:assert'

/** Multiplier for every real-time limit in tests. `TIME_FACTOR=5` suits a slow machine. */
export const TIME_FACTOR: number = Number(process.env['TIME_FACTOR'] ?? 2)

/**
 * Asserts that `ms` of real time is below `limit` × `TIME_FACTOR`. Such a bound holds only on an idle machine, so it is
 * checked only when `pnpm campaign` runs the test. The other tiers run the same test for its other assertions.
 */
export function latencyBound(ms: number, limit: number): void {
  assert.ok(Number.isFinite(ms), `the measured time is ${ms}`)
  if (process.env['LATENCY_BOUNDS'] === undefined) return
  assert.ok(ms < limit * TIME_FACTOR, `took ${Math.round(ms)} ms; the bound is ${limit * TIME_FACTOR} ms`)
}
