import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { playKills } from './kills.ts'

const SHORT = { downtime: 300, between: 100, patience: 60_000 * TIME_FACTOR, retention: 64 } as const

// `pnpm campaign` runs the long version of this test.
it.each([
  ['any', 'quic', 3],
  ['leader', 'tls', 3],
] as const)(
  'members are killed under load, %s, over %s: all that was acknowledged is there, once',
  async (victims, transport, kills) => {
    const result = await playKills({ seed: 'gate', listen: LOOPBACK[transport], victims, kills, ...SHORT })
    expect(result.acknowledged).toBeGreaterThan(kills * 5)
  },
  90_000 * TIME_FACTOR,
)
