import { seededPrng, uniqueId } from '@mosaik/core'
import type { GroupId, PeerId } from '@mosaik/core'
import { expect, test } from 'vitest'
import { createCore } from '../../src/logic/core.ts'
import type { Effect } from '../../src/logic/effects.ts'
import type { Entry } from '../../src/logic/entry.ts'
import { DEFAULT_LIMITS } from '../../src/logic/options.ts'
import { Cluster, TIMING } from './cluster.ts'

const lineage = { id: uniqueId('a lineage') }
const voters = ['a', 'b', 'c'].map((name) => ({ peerId: name as PeerId, incarnation: '1', durable: true }))
const founding: Entry = {
  index: 1,
  term: 1,
  data: { kind: 'founding', lineage: lineage.id, founder: voters[0]!, configuration: { voters } },
}
const rest = Array.from({ length: 9 }, (_, i): Entry => ({ index: i + 2, term: 1, data: { kind: 'no-op' } }))

/** Offers a snapshot to `b`, which has restarted with ten entries and a stored commit index of 1. */
function offered(index: number, term: number, more: { readonly fetched?: boolean } = {}): readonly Effect[] {
  const core = createCore(
    {
      me: voters[1]!,
      groupId: uniqueId('a group') as string as GroupId,
      preference: 'normal',
      durable: true,
      timing: TIMING,
      maxVoters: 5,
      minMembers: 1,
      quorum: 1,
      limits: DEFAULT_LIMITS,
    },
    seededPrng(1),
    { hardState: { lineage, term: 1, vote: undefined, commit: 1 }, snapshot: undefined, entries: [founding, ...rest] },
  )
  core.step({ type: 'bond-up', member: voters[0]! })
  const about = { root: 'root', hash: 0, commands: 0, configuration: { voters }, configurationIndex: 1, meets: [] }
  const content = { type: 'snapshot-offer', snapshot: { lineage, index, term, ...about }, ...more } as const
  return core.step({ type: 'message', from: 'a' as PeerId, message: { lineage: lineage.id, term: 2, incarnation: '1', ...content } })
}

test('a member that has the last entry of an offered snapshot keeps its log, with the later entries', () => {
  const effects = offered(8, 1)
  expect(effects.find(({ type }) => type === 'need-snapshot')).toBeUndefined()
  expect(effects).toContainEqual({ type: 'committed', index: 8 })
  expect(effects.flatMap((effect) => (effect.type === 'send' ? [effect.message] : []))).toContainEqual(
    expect.objectContaining({ type: 'append-answer', index: 8, hint: undefined }),
  )
})

test('a member that has a different entry at that index, or none, fetches the snapshot', () => {
  for (const [index, term] of [
    [8, 2],
    [11, 1],
  ] as const) {
    const effects = offered(index, term)
    expect(effects).toContainEqual(expect.objectContaining({ type: 'need-snapshot' }))
    expect(effects.find(({ type }) => type === 'committed')).toBeUndefined()
  }
})

test('a late snapshot offer from a survivor does not make it the leader', () => {
  expect(offered(11, 1).some(({ type }) => type === 'leader')).toBe(true)
  expect(offered(11, 1, { fetched: true })).toEqual([])
})

test('a snapshot at a mark before the fork names the parent, so that its ancestry stays whole', () => {
  const child = { id: uniqueId('a child'), parent: lineage.id, fork: { term: 1, index: 2 } }
  const entries: Entry[] = [founding, { index: 2, term: 1, data: { kind: 'snapshot-mark' } }]
  const core = createCore(
    {
      me: voters[1]!,
      groupId: uniqueId('a group') as string as GroupId,
      preference: 'normal',
      durable: true,
      timing: TIMING,
      maxVoters: 5,
      minMembers: 1,
      quorum: 1,
      limits: DEFAULT_LIMITS,
    },
    seededPrng(1),
    { hardState: { lineage: child, term: 2, vote: undefined, commit: 2 }, snapshot: undefined, entries },
  )
  const taken = core.step({ type: 'tick', elapsed: 0 }).find((effect) => effect.type === 'take-snapshot')
  expect(taken?.snapshot.lineage).toEqual(lineage)
})

test('a follower whose snapshot is outdated once it is installed gets the next offer with a heartbeat', { tags: ['slow'] }, () => {
  const cluster = new Cluster('outdated')
  cluster.found(['a', 'b', 'c'], { limits: { snapshotEntries: 4, tailEntries: 1 } })
  cluster.tick(5_000)
  const write = () => {
    for (let i = 0; i < 40; i++) {
      cluster.propose(cluster.leader().name, `${cluster.leader().applied.length}`)
      cluster.tick(50)
    }
  }
  const late = cluster.live.find((node) => node !== cluster.leader())
  cluster.unbond(late.name, cluster.leader().name)
  write()
  const install = cluster.install.bind(cluster)
  const offers = []
  cluster.install = (_, snapshot) => offers.push(snapshot)
  cluster.bond(late.name, cluster.leader().name)
  cluster.tick(500)
  write()
  while (cluster.leader().core.state.peers.get(late.name).offeredAt < cluster.leader().core.state.now) cluster.tick(50)
  cluster.install = install
  install(late, offers[0])
  cluster.tick(TIMING.heartbeatInterval)
  expect(late.applied).toHaveLength(80)
})
