import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { playRestarts } from './restarts.ts'

// `pnpm campaign` runs the long version of this test.
it(
  'a server with a disk and a client without one are killed and started in every order: both have all that was acknowledged',
  async () => {
    const result = await playRestarts({ listen: LOOPBACK.quic, seed: 'gate', rounds: 4, between: 300, patience: 30_000 * TIME_FACTOR })
    expect(result.acknowledged).toBeGreaterThan(24)
  },
  120_000 * TIME_FACTOR,
)
