import { expect, test } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { type Lab, makeLab } from '../../../libp2p/test/nat/lab.ts'
import { type Peer, startProgram } from '../../../libp2p/test/nat/peers.ts'

const PROGRAM = new URL('unsized.ts', import.meta.url)
const PORTS = { TLS: 'tcp/4001/tls', QUIC: 'udp/4001/quic-v1' }
const TIMEOUT = { timeout: 90_000 * TIME_FACTOR }
/** Number of failed writes that together take longer than `recoveryTimeout`, the loss of the leader, and a recovery. */
const OUTLASTING_WAITS = 32

/** Starts two voters, on the hosts `a` and `b`. Each has a namespace of processes, so that it cannot see the other one exit. */
async function pairIn(lab: Lab, transport: keyof typeof PORTS): Promise<Peer[]> {
  const apart: Lab = { ...lab, on: (host) => [...lab.on(host), 'unshare', '--pid', '--mount-proc', '--kill-child'] }
  const start = (host: string, bootstrap: readonly string[]): Promise<Peer> =>
    startProgram(apart, host, PROGRAM, JSON.stringify({ listen: [`/ip4/0.0.0.0/${PORTS[transport]}`], bootstrap }))
  const first = await start('a', [])
  const peers = [first, await start('b', first.addresses)]
  await Promise.all(peers.map((peer) => peer.until('two voters', ({ lines }) => lines.includes('wrote with 2 voters'), 30_000)))
  return peers
}

function drop(lab: Lab, rules: string): void {
  lab.run('router', `nft 'table ip cut { chain transit { type filter hook forward priority filter; ${rules} }; }'`)
}

const waitsOf = ({ lines }: Peer): string[] => lines.filter((line) => line.startsWith('waits'))
const writesAlone = ({ lines }: Peer): boolean => lines.includes('wrote with 1 voters', lines.indexOf('wrote with 2 voters'))

describeInLab('of two unsized members', () => {
  test.concurrent.each(sized(['TLS'], ['TLS', 'QUIC']))('one continues when the other is killed, over %s', TIMEOUT, async (transport) => {
    await using lab = await makeLab({ a: 'public', b: 'public' })
    const [survivor, victim] = await pairIn(lab, transport)
    await victim.kill()
    await survivor.until('a write of its own', writesAlone, 45_000)
    expect(survivor.lines.join()).toContain(`the voter ${victim.id} counts as killed`)
  })

  const BOTH_WAYS = ['TLS', 'in both directions', 'drop;']
  const OTHERS = [
    ['TLS', 'from one of them', 'iif to1 drop;'],
    ['TLS', 'to that one', 'iif to2 drop;'],
    ['QUIC', 'in both directions', 'drop;'],
  ]
  test.concurrent.each(sized([BOTH_WAYS], [BOTH_WAYS, ...OTHERS]))(
    'neither continues over %s while packets are dropped %s',
    TIMEOUT,
    async (transport, _, rules) => {
      await using lab = await makeLab({ a: 'public', b: 'public' })
      const peers = await pairIn(lab, transport)
      drop(lab, rules)
      const hasEnded = (peer: Peer): boolean => waitsOf(peer).length >= OUTLASTING_WAITS || writesAlone(peer)
      await Promise.all(peers.map((peer) => peer.until('the end of the wait', hasEnded, 45_000)))
      for (const peer of peers) expect(peer.lines.findLast((line) => /^(?:waits|wrote)/.test(line))).toContain('behind a partition')
    },
  )
})
