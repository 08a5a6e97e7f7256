import { expect, test } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from './in-lab.ts'
import { makeLab, type Site } from './lab.ts'
import { meet, startBehind, startPeer, startRelay, ROUTES, type Peer } from './peers.ts'

const ALL_KINDS: readonly Site[] = ['home', 'bare', 'symmetric', 'cloud', 'docker', 'tcp']
/** CI leaves out `bare` and `docker`, which have the routes of `home` and `cloud`. */
const KINDS = sized<readonly Site[]>(['home', 'symmetric', 'cloud', 'tcp'], ALL_KINDS)
/** Expected route for each dialling site (row) and dialled site (column), both in the order of `ALL_KINDS`. */
const TABLE: readonly (readonly (keyof typeof ROUTES)[])[] = [
  ['punched', 'punched', 'relayed', 'direct', 'direct', 'relayed'],
  ['punched', 'punched', 'relayed', 'direct', 'direct', 'relayed'],
  ['relayed', 'relayed', 'relayed', 'direct', 'direct', 'relayed'],
  ['punched', 'punched', 'direct', 'direct', 'direct', 'direct'],
  ['punched', 'punched', 'direct', 'direct', 'direct', 'direct'],
  ['relayed', 'relayed', 'relayed', 'direct', 'direct', 'relayed'],
]

describeInLab('two nodes that connect through a relay', () => {
  test('talk directly wherever their NATs allow it, and say so where not', { timeout: 90_000 * TIME_FACTOR }, async () => {
    const sites = Object.fromEntries([1, 2].flatMap((n) => KINDS.map((kind) => [`${kind}${n}`, kind])))
    await using lab = await makeLab({ relay: 'public', ...sites })
    const relay = await startRelay(lab)
    const peers: Peer[] = []
    // The hosts start one at a time, because a dial-back has only 2 s. A port that misses it is not announced.
    for (const [host, kind] of Object.entries(sites)) {
      const [peer] = (await startBehind(lab, relay, [host])) as [Peer]
      peers.push(peer)
      for (const transport of ['cloud', 'docker'].includes(kind) ? ['/udp/', '/tcp/'] : []) {
        const isReachable = (line: string): boolean => line.startsWith('this node is reachable at') && line.includes(transport)
        await peer.until(`its public address with ${transport}`, ({ lines }) => lines.some(isReachable))
      }
    }
    // Each host meets one other at a time, because a direct dial has only 2 s and all hosts share this machine.
    for (let round = 0; round < KINDS.length; round++) {
      const pairs = KINDS.map((_, i) => ({ i, j: (i + round) % KINDS.length }))
      await Promise.all(
        pairs.map(async ({ i, j }) => {
          const [from, to] = [peers[i]!, peers[KINDS.length + j]!]
          const way = TABLE[ALL_KINDS.indexOf(KINDS[i]!)]![ALL_KINDS.indexOf(KINDS[j]!)]!
          await meet(from, to)
          const what = `${KINDS[i]} to ${KINDS[j]} being ${way}`
          await from.until(what, ({ lines }) => lines.some(ROUTES[way](to.id)))
          expect(from.lines.some(ROUTES[way === 'relayed' ? 'direct' : 'relayed'](to.id)), what).toBe(false)
        }),
      )
    }
    // The relayed connections that were replaced have not failed.
    expect(peers.flatMap(({ lines }) => lines).filter((line) => line.endsWith('ended: The stream has been reset'))).toEqual([])
  })

  test('connect at the punched port of the dialer if only that port is reachable', { timeout: 60_000 * TIME_FACTOR }, async () => {
    await using lab = await makeLab({ relay: 'public', cloud: 'cloud', sym: 'symmetric' })
    const relay = await startRelay(lab)
    const [sym] = (await startBehind(lab, relay, ['sym'])) as [Peer]
    const cloud = await startPeer(lab, 'cloud', { listen: [] })
    await meet(cloud, sym)
    await cloud.until('a way through both NATs', ({ lines }) => lines.some(ROUTES.punched(sym.id)))
    await sym.until('the same', ({ lines }) => lines.some(ROUTES.punched(cloud.id)))
  })
})
