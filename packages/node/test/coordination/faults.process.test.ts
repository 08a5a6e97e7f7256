import { it } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { playJobs } from './jobs.ts'
import { playLocks } from './locks.ts'
import { playLongJobs } from './long-jobs.ts'

// In CI, the simulator's worlds `jobs` and `locks` kill and pause workers. The two tests overlap, because the first grant of a lock takes 20 s.
const SMALL = { seed: 'gate', workers: 5, seconds: 8, leaseMs: 2_000, listen: LOOPBACK.tls, timeoutMs: 30_000 * TIME_FACTOR } as const

it.concurrent(
  'every job is completed exactly once while workers are killed and stopped',
  { tags: ['campaign'], timeout: 90_000 * TIME_FACTOR },
  async ({ expect }) => expect(await playJobs({ ...SMALL, jobs: 2_000 })).toMatch(/^completed 2000 jobs once each/),
)

it.concurrent(
  'a fenced counter only rises and transfers keep their sum while workers are killed and stopped',
  { tags: ['campaign'], timeout: 90_000 * TIME_FACTOR },
  async ({ expect }) => expect(await playLocks(SMALL)).toMatch(/^kept the counter rising/),
)

it.for(sized<('release' | 'threads')[]>(['threads'], ['release', 'threads']))(
  'a job that outlasts its lease starts once (%s)',
  { timeout: 60_000 * TIME_FACTOR },
  async (part, { expect }) => {
    expect(await playLongJobs(part, { ...SMALL, seconds: 5, leaseMs: 4_000 })).toMatch(/^completed 3 jobs of 5 s with one start each/)
  },
)
