import type { Connection } from '@libp2p/interface'
import { createMetrics, silentLogger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { startHeartbeat } from '../../src/connection/heartbeat.ts'
import { PeerConnection } from '../../src/connection/peer-connection.ts'
import { networkMetrics } from '../../src/metrics.ts'

it('data without control frames keeps a connection open until it ends, and its path is still probed', async () => {
  await using world = simWorld({ seed: 1 })
  const { clock } = world
  const seen = { probes: 0, aborts: 0 }
  const muxer = { arrivedBytes: 0 }
  const connection = { remotePeer: 'peer', remoteAddr: '/memory/peer', direction: 'outbound', muxer, abort: () => seen.aborts++ }
  const conn = new PeerConnection(connection as unknown as Connection, clock)
  conn.state = 'verified'
  const metrics = networkMetrics(createMetrics(), {})
  const stop = startHeartbeat({ clock, logger: silentLogger, metrics, conns: () => [conn], onSuspect: () => seen.probes++ })
  for (let second = 0; second < 60; second++) {
    muxer.arrivedBytes++
    await world.run('1s')
  }
  expect([seen, conn.liveness.suspect]).toEqual([{ probes: 1, aborts: 0 }, false])
  await world.run('10s')
  expect(seen.aborts).toBe(0)
  await world.run('5s')
  expect(seen.aborts).toBeGreaterThan(0)
  stop()
})
