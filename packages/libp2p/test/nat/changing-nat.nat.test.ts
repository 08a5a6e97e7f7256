import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from './in-lab.ts'
import { makeLab, type Lab } from './lab.ts'
import { meet, startBehind, startRelay, ROUTES, type Peer } from './peers.ts'

describeInLab('nodes behind NATs', () => {
  let lab: Lab
  let relay: Peer
  let home1: Peer
  let home2: Peer
  let beside1: Peer
  let bare: Peer
  beforeAll(async () => {
    lab = await makeLab({ relay: 'public', home1: 'home', home2: 'home', bare: 'bare' }, { beside1: 'home1' })
    relay = await startRelay(lab)
    ;[home1, home2, beside1, bare] = (await startBehind(lab, relay, ['home1', 'home2', 'beside1', 'bare'])) as [Peer, Peer, Peer, Peer]
  }, 60_000 * TIME_FACTOR)
  afterAll(() => lab[Symbol.asyncDispose]())

  const punched = async (from: Peer, to: Peer, before = 0): Promise<void> =>
    from.until('a way through both NATs', ({ lines }) => lines.slice(before).some(ROUTES.punched(to.id)), 10_000)

  const lost = async (from: Peer, to: Peer, before: number): Promise<void> => {
    const isEnd = (line: string): boolean => line.startsWith(`connection to ${to.id} ended`) && !line.endsWith('closed gracefully')
    await from.until('the end of the connection', ({ lines }) => lines.slice(before).some(isEnd))
  }

  /** Gives a site another address, and reconnects once that has broken the connection, as an application would. */
  const renumbered = async (site: string, from: Peer, to: Peer): Promise<void> => {
    const before = from.lines.length
    const start = performance.now()
    lab.renumber(site)
    await lost(from, to, before)
    await meet(from, to)
    await punched(from, to, before)
    latencyBound(performance.now() - start, 10_000)
  }

  test('connect at their private addresses if they share a router', async () => {
    await meet(home1, beside1)
    await home1.until('a direct connection', ({ lines }) => lines.some(ROUTES.direct(beside1.id)))
    expect(home1.lines.find(ROUTES.direct(beside1.id))).toContain('/ip4/10.0.0.3/')
  })

  test('stay connected when their gateways forget mappings after a second', async () => {
    for (const gateway of ['home1-gw', 'home2-gw'])
      lab.run(gateway, 'sysctl -qw net.netfilter.nf_conntrack_udp_timeout=1 net.netfilter.nf_conntrack_udp_timeout_stream=1')
    await meet(home1, home2)
    await punched(home1, home2)
    const before = home1.lines.length
    await setTimeout(8_000) // Stay idle for several times the lifetime of the gateways' NAT mappings.
    await home1.echo(home2.id)
    expect(home1.lines.slice(before).filter((line) => line.startsWith(`connection to ${home2.id}`))).toEqual([])
  })

  test('are connected directly again when either gets another public address', async () => {
    await renumbered('home1', home1, home2)
    await meet(bare, home2)
    await punched(bare, home2)
    const before = home1.lines.length
    await renumbered('home2', bare, home2)
    // This is the second direct connection between these two peers to break.
    await lost(home1, home2, before)
    await meet(home1, home2)
    await home1.until('a rest on the relay', ({ lines }) =>
      lines.includes(`the connection to ${home2.id} stays on the relay: direct connections to the peer keep breaking`),
    )
  })

  test('do not miss the relay when it dies', async () => {
    const before = bare.lines.length
    await relay.kill()
    await bare.until('the end of the relay', ({ lines }) =>
      lines.slice(before).some((line) => line.startsWith('lost the connection to the relay')),
    )
    await bare.echo(home2.id)
    expect(bare.lines.slice(before).filter((line) => line.includes(home2.id) && line.startsWith('connect'))).toEqual([])
  })
})
