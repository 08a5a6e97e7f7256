import { expect, test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from './in-lab.ts'
import { makeLab, publicAddress } from './lab.ts'
import { startBehind, startRelay } from './peers.ts'

describeInLab('public addresses', () => {
  test('a node in a cloud or behind a port let through finds its own, others find none', { timeout: 60_000 * TIME_FACTOR }, async () => {
    await using lab = await makeLab({ relay: 'public', cloud: 'cloud', docker: 'docker', home: 'home', bare: 'bare', sym: 'symmetric' })
    const relay = await startRelay(lab)
    const peers = await startBehind(lab, relay, ['cloud', 'docker', 'home', 'bare', 'sym'])
    for (const [i, peer] of peers.entries()) {
      await peer.until('a check of its addresses', ({ lines }) => lines.some((line) => line.startsWith('peers see this node at')))
      const places = i < 2 ? ['udp/4001/quic-v1', 'tcp/4001'] : []
      const expected = places.map((place) => `/ip4/${publicAddress(i + 2)}/${place}/p2p/${peer.id}`)
      await peer.until('its public addresses', ({ addresses }) => expected.every((address) => addresses.includes(address)))
      expect(peer.addresses.filter((address) => address.startsWith(`/ip4/${publicAddress(i + 2)}/`))).toEqual(expected)
    }
    const cloud = peers[0]!
    lab.renumber('cloud')
    const isGone = (address: string): boolean => !address.startsWith(`/ip4/${publicAddress(2)}/`)
    await cloud.until('the end of its old addresses', ({ addresses }) => addresses.every(isGone), 30_000)
    expect(relay.lines.filter((line) => line.startsWith('this node is reachable at'))).toEqual([])
  })
})
