import { queryObjects } from 'node:v8'
import { expect, it } from 'vitest'
import { createEndpoint } from '../src/index.ts'
import { createNode, startNode, stopNode } from '../src/node.ts'
import { resolveOptions } from '../src/options.ts'
import { PeerRecords } from '../src/peer-records.ts'
import { PeerConnection } from '../src/connection/peer-connection.ts'
import { systemClock } from '@mosaik/core/system'
import { silentLogger } from '@mosaik/core'

const listen = ['/ip4/127.0.0.1/tcp/0/tls']
const PATIENT = { timeout: 30_000, interval: 200 }

it('records protocols only on request, and deletes the record of a peer after the disconnect', async () => {
  await using peer = await createEndpoint('departed', { listen })
  const node = await createNode(resolveOptions({ listen: [] }), {})
  const records = new PeerRecords(node.libp2p, systemClock, silentLogger)
  await startNode(node)
  try {
    const connection = await node.dial(peer.addresses[0]!, new AbortController().signal)
    await connection.newStream('/mosaik/seen/1.0')
    const { peerStore, peerId } = node.libp2p
    expect(await peerStore.has(connection.remotePeer)).toBe(false)

    await node.libp2p.handle('/early/1.0', () => {})
    await records.recordProtocols()
    expect((await peerStore.get(peerId)).protocols).toEqual(['/early/1.0'])
    // libp2p records a protocol only once for each connection.
    peer.handle('/late/1.0', () => {})
    await connection.newStream('/late/1.0')
    expect((await peerStore.get(connection.remotePeer)).protocols).toEqual(['/late/1.0'])

    connection.abort(new Error('leaving'))
    await expect.poll(() => peerStore.has(connection.remotePeer), PATIENT).toBe(false)
  } finally {
    records.close()
    await stopNode(node)
  }
})

it('keeps no connection state for a client that has left', async () => {
  await using server = await createEndpoint('departed', { listen })
  const visit = async (): Promise<void> => {
    await using client = await createEndpoint('departed', { listen: [] })
    await client.connect(server.addresses[0]!)
  }
  for (let n = 0; n < 10; n++) await visit()
  // The engine may still reference the latest ones.
  await expect.poll(() => queryObjects(PeerConnection, { format: 'count' }), PATIENT).toBeLessThan(5)
})
