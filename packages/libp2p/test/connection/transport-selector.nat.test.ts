import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { CHECKS_LATENCY, latencyBound } from '../../../../tools/test/time.ts'
import { describeInLab } from '../nat/in-lab.ts'
import { makeLab, type Lab } from '../nat/lab.ts'
import { startPeer, type Peer } from '../nat/peers.ts'

const listen = ['/ip4/0.0.0.0/udp/4001/quic-v1', '/ip4/0.0.0.0/tcp/4001/tls']
const [QUIC, TLS] = ['/ip4/10.0.0.3/udp/4001/quic-v1', '/ip4/10.0.0.3/tcp/4001/tls']

/**
 * Dials all these addresses of a peer at once. Returns the address that was connected and the time that it took, ms.
 */
async function connect(near: Peer, far: Peer, addresses: readonly string[]): Promise<{ at: string; ms: number }> {
  const began = performance.now()
  for (const address of addresses) near.connect(`${address}/p2p/${far.id}`)
  await near.until('a connection', ({ lines }) => lines.includes(`reached ${far.id}`))
  const line = near.lines.find((each) => each.startsWith(`connected to ${far.id} at `)) ?? ''
  return { at: line.split(' at ')[1]?.split('/p2p/')[0] ?? '', ms: performance.now() - began }
}

/** Replaces the firewall of a host by one that drops the incoming packets that match. */
function drop(lab: Lab, match: string, host = 'far'): void {
  lab.run(host, `nft 'flush ruleset; table ip firewall { chain hosts { type filter hook input priority filter; ${match} drop; }; }'`)
}

/** Returns the durations of the next `hundreds` × 100 round trips of a rally, ms. */
async function roundTrips(peer: Peer, hundreds: number): Promise<number[]> {
  const before = peer.lines.length
  const logged = (): string[] => peer.lines.slice(before).filter((line) => line.startsWith('round trips '))
  await peer.until('round trips', () => logged().length >= hundreds)
  return logged().flatMap((line) => JSON.parse(line.slice('round trips '.length)) as number[])
}

describeInLab('two machines of one network', () => {
  test('connect within a second over a transport that works, and log which one', async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const near = await startPeer(lab, 'near', { listen })
    for (const [dropped, given, expected] of [
      ['udp', [QUIC, TLS], TLS],
      ['icmp', [QUIC], TLS],
      ['tcp', [QUIC], QUIC],
    ] as const) {
      drop(lab, `meta l4proto ${dropped}`)
      const far = await startPeer(lab, 'far', { listen })
      const { at, ms } = await connect(near, far, given)
      expect([dropped, at]).toEqual([dropped, expected])
      latencyBound(ms, 1000)
      const reasons = near.lines.filter(
        (line) => line.startsWith(`the connection to ${far.id} stays on ${QUIC}`) && line.includes('no answer over TCP'),
      )
      expect(reasons).toHaveLength(dropped === 'tcp' ? 1 : 0)
      await near.echo(far.id)
      await far.kill()
    }
  })

  test('are connected over QUIC when TCP answers but loses the large packets of the handshake', async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const [near, far] = await Promise.all([startPeer(lab, 'near', { listen }), startPeer(lab, 'far', { listen })])
    drop(lab, 'meta l4proto tcp meta length gt 900')
    const { at, ms } = await connect(near, far, [QUIC, TLS])
    expect(at).toBe(QUIC)
    latencyBound(ms, 2000)
  })

  test('move to the other transport within seconds when theirs fails', async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const [near, far] = await Promise.all([startPeer(lab, 'near', { listen }), startPeer(lab, 'far', { listen })])
    expect((await connect(near, far, [QUIC])).at).toBe(TLS)
    await near.echo(far.id)
    drop(lab, 'meta l4proto tcp')
    const began = performance.now()
    await near.echo(far.id)
    latencyBound(performance.now() - began, 7_000)
    expect(near.lines.findLast((line) => line.startsWith(`connected to ${far.id} at `))).toContain(QUIC)
  })
})

describeInLab('a busy connection over TLS', () => {
  async function busyPair(lab: Lab): Promise<[Peer, Peer]> {
    const [near, far] = await Promise.all([startPeer(lab, 'near', { listen }), startPeer(lab, 'far', { listen })])
    expect((await connect(near, far, [QUIC])).at).toBe(TLS)
    near.rally(far.id)
    await roundTrips(near, 10)
    return [near, far]
  }

  test('repairs lost packets sooner than TCP does', async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const [near] = await busyPair(lab)
    drop(lab, 'numgen inc mod 41 == 0')
    drop(lab, 'numgen inc mod 37 == 0', 'near')
    const times = await roundTrips(near, 6)
    // About 30 packets are lost, and TCP alone waits 200 ms for each.
    expect(times.length).toBeGreaterThan(0)
    if (CHECKS_LATENCY) expect(times.filter((ms) => ms >= 200).length).toBeLessThan(10)
  })

  test('outlasts a stopped peer and a short outage, and moves to QUIC within a second when TCP is blocked', async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const [near, far] = await busyPair(lab)
    far.signal('SIGSTOP')
    await delay(800)
    far.signal('SIGCONT')
    await roundTrips(near, 2)
    drop(lab, '')
    await delay(800)
    lab.run('far', 'nft flush ruleset')
    await roundTrips(near, 3)
    expect(near.lines.filter((line) => line.startsWith('broken'))).toEqual([])

    drop(lab, 'meta l4proto tcp')
    const moved = `the connection to ${far.id} moves to ${QUIC}, because TCP no longer gets through to ${TLS}`
    const [times] = await Promise.all([roundTrips(near, 8), near.until('the move', ({ lines }) => lines.includes(moved))])
    latencyBound(Math.max(...times), 1000)
    expect(near.lines.findLast((line) => line.startsWith(`connected to ${far.id} at `))).toContain(QUIC)
  })
})

describeInLab('a silent connection over TLS', () => {
  async function connectedPair(lab: Lab): Promise<[Peer, Peer]> {
    const [near, far] = await Promise.all([startPeer(lab, 'near', { listen }), startPeer(lab, 'far', { listen })])
    await connect(near, far, [QUIC])
    await near.echo(far.id)
    return [near, far]
  }

  const transports = ({ lines }: Peer): string[] => lines.flatMap((line) => /^connected to \S+ at (\S+)\/p2p\//.exec(line)?.[1] ?? [])

  test.concurrent.each(['near', 'far'])('is replaced by QUIC when large packets to %s are lost', async (host) => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    const [near, far] = await connectedPair(lab)
    drop(lab, 'meta l4proto tcp meta length gt 900', host)
    const stalled = near.echo(far.id)
    await near.until('another connection', () => transports(near).length > 1)
    await Promise.all([stalled, near.echo(far.id)])
    expect(transports(near)).toEqual([TLS, QUIC])
  })

  test.concurrent("is kept when the peer's event loop is blocked", async () => {
    await using lab = await makeLab({ near: 'home' }, { far: 'near' })
    using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const [near, far] = await connectedPair(lab)
    far.blockUntil(join(directory.path, 'go'))
    await near.until('the probe', ({ lines }) =>
      lines.includes(`keeping the silent TCP connection, because ${far.id} does not answer over QUIC either`),
    )
    writeFileSync(join(directory.path, 'go'), '')
    await near.echo(far.id)
    expect(transports(near)).toEqual([TLS])
  })
})
