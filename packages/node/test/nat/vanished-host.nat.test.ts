import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { latencyBound, sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { type Lab, makeLab } from '../../../libp2p/test/nat/lab.ts'
import { type Peer, startProgram } from '../../../libp2p/test/nat/peers.ts'

const REPLICA = new URL('replica.ts', import.meta.url)
const HOSTS = ['a', 'b', 'c']
const PORTS = { TLS: 'tcp/4001/tls', QUIC: 'udp/4001/quic-v1' }
/** How long packets are lost, ms. `LOSS_SECONDS=600` gives a longer run. */
const LOSS_MS = Number(process.env['LOSS_SECONDS'] ?? sized(2, 60)) * 1_000

/** Replaces the firewall of a host by one that drops the incoming packets that match. */
function drop(lab: Lab, host: string, match: string): void {
  lab.run(host, `nft 'flush ruleset; table ip firewall { chain hosts { type filter hook input priority filter; ${match} drop; }; }'`)
}

const termsOf = ({ lines }: Peer): string[] => lines.filter((line) => line.startsWith('term '))

async function writes(peer: Peer): Promise<void> {
  const before = peer.lines.length
  await peer.until('writes', ({ lines }) => lines.includes('wrote', before))
}

describeInLab('a leader', () => {
  test.concurrent.each(['TLS', 'QUIC'] as const)(
    'over %s outlasts lost packets and a blocked event loop, and is replaced early when its host vanishes',
    { timeout: LOSS_MS + 30_000 * TIME_FACTOR },
    async (transport) => {
      await using lab = await makeLab({ a: 'public', b: 'public', c: 'public' })
      const start = (host: string, bootstrap: readonly string[]): Promise<Peer> =>
        startProgram(lab, host, REPLICA, JSON.stringify({ listen: [`/ip4/0.0.0.0/${PORTS[transport]}`], bootstrap, zeroConfig: false }))
      const first = await start('a', [])
      const peers = [first, ...(await Promise.all(['b', 'c'].map((host) => start(host, first.addresses))))]
      await Promise.all(peers.map(writes))
      const terms = peers.map(termsOf)
      const at = peers.findIndex(({ id }) => termsOf(first).at(-1)?.endsWith(id))
      const [leader, follower] = [peers[at], peers[(at + 1) % 3]] as [Peer, Peer]

      leader.signal('SIGUSR2')
      await leader.until('the end of the block', ({ lines }) => lines.includes('unblocked'))
      await writes(follower)
      for (const host of HOSTS) drop(lab, host, 'numgen random mod 50 == 0')
      await delay(LOSS_MS)
      await writes(follower)
      expect(peers.map(termsOf)).toEqual(terms)

      for (const host of HOSTS) lab.run(host, 'nft flush ruleset')
      const known = termsOf(follower).length
      lab.run(
        'router',
        `nft 'table ip cut { chain transit { type filter hook forward priority filter; iif to${at + 1} drop; oif to${at + 1} drop; }; }'`,
      )
      const began = performance.now()
      await follower.until('a write in a new term', () => termsOf(follower).length > known)
      latencyBound(performance.now() - began, 500)
      for (const { lines } of peers.filter((peer) => peer !== leader))
        expect(lines.join()).toContain(`the host of the leader ${leader.id} does not`)
    },
  )
})
