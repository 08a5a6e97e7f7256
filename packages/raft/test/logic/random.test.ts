import { expect, test } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { campaignOf } from './random.ts'

// To play more seeds, set for example RAFT_SEEDS=5000 RAFT_FIRST_SEED=1000.
const seeds = Number(process.env['RAFT_SEEDS'] ?? sized(50, 100))
const first = Number(process.env['RAFT_FIRST_SEED'] ?? 1)

test(`${seeds} random runs keep every invariant`, { tags: ['slow'], timeout: (20_000 + seeds * 1_000) * TIME_FACTOR }, () => {
  const failures: string[] = []
  let acknowledged = 0
  for (let seed = first; seed < first + seeds; seed++) {
    try {
      acknowledged += campaignOf(seed, 400).acknowledged
    } catch (error) {
      failures.push(`RAFT_FIRST_SEED=${seed} RAFT_SEEDS=1: ${(error as Error).message}`)
    }
  }
  expect(failures.slice(0, 5)).toEqual([])
  expect(acknowledged).toBeGreaterThan(seeds)
})

test('one seed always gives the same run', () => {
  expect(campaignOf(first, 200).trace).toBe(campaignOf(first, 200).trace)
})
