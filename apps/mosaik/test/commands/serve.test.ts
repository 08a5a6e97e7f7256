import { simWorld } from '@mosaik/node/testing'
import { expect, it, vi } from 'vitest'
import { listening } from '../../../../packages/cli/src/values.ts'
import { serve } from '../../src/commands/serve.ts'

it.each([
  [{}, true],
  [{ peers: ['shop-peers:4001'] }, true],
  [{ listen: listening('127.0.0.1:0,4001') }, true],
  [{ listen: listening('127.0.0.1:0,[::1]:0') }, false],
  [{ networkSecretText: 'a secret' }, false],
  [{ collectionSecret: 'a secret' }, false],
])('serve with %j warns that its database is open: %s', async (flags, isOpen) => {
  await using world = simWorld({ seed: 1 })
  const warn = vi.fn<() => void>()
  const served = serve.main({
    options: { networkId: 'shop', names: ['shop'], peers: [], listen: [], quiet: true, ...flags },
    output: {},
    signal: AbortSignal.abort(new Error('stopped')),
    logger: { warn },
    connect: async () => ({ network: await world.node('shop', { logger: false }) }),
  })
  await expect(world.run(served)).rejects.toThrow('stopped')
  expect(warn.mock.calls.join().includes('has no secret')).toBe(isOpen)
})
