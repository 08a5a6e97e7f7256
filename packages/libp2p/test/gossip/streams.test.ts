import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import { silentLogger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it, vi } from 'vitest'
import { GossipStreams, type GossipStreamsOptions } from '../../src/gossip/streams.ts'

it('parks gossip streams before the router has started, and refuses them after the close', async () => {
  await using world = simWorld({ seed: 1 })
  const handle = vi.fn<(protocol: string, handler: StreamHandler) => void>()
  const registrar = { handle } as unknown as GossipStreamsOptions['registrar']
  const gossipStreams = new GossipStreams({
    registrar,
    protocol: '/gossip',
    maxBuffered: 1,
    clock: world.clock,
    prng: world.prng,
    logger: silentLogger,
  })
  await gossipStreams.listen()
  const open = async () => {
    const abort = vi.fn<(reason: Error) => void>()
    await handle.mock.calls[0]![1]({ abort } as unknown as Stream, { remotePeer: 'peer' } as unknown as Connection)
    return abort
  }

  expect(await open()).not.toHaveBeenCalled()
  gossipStreams.close()
  // A parked stream has a timer, which would keep the process alive.
  expect(await open()).toHaveBeenCalledWith(new Error('the gossip service is closed'))
})
