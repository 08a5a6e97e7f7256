// @module-tag campaign
// In CI, the simulator's world `collections` kills such members, and the test of `examples/service` kills a real leader.
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { playKills } from './kills.ts'

const SHORT = { seed: 'gate 3', period: 1_500, downtime: 500, timeoutMs: 30_000 * TIME_FACTOR, lanes: 2 } as const

// The long form is `pnpm campaign`.
it.each([
  ['on disk, over TLS,', { listen: LOOPBACK.tls, inMemory: 0, seconds: 6 }],
  ['in memory, over QUIC,', { listen: LOOPBACK.quic, inMemory: 5, seconds: 4 }],
] as const)(
  'members with logs %s are killed under load: each write to each collection is accounted for',
  async (_, options) => {
    const { faults, kinds } = await playKills({ ...SHORT, ...options })
    expect(faults.kills).toBeGreaterThan(0)
    for (const { acknowledged } of kinds) expect(acknowledged).toBeGreaterThan(20)
  },
  120_000 * TIME_FACTOR,
)
