import { silentLogger, sleep } from '@mosaik/core'
import { inspect } from '@mosaik/inspect'
import { defineLocks, defineTopic, defineWorkQueue } from '@mosaik/node'
import { expect, it } from 'vitest'
import { allClearText } from '../../page/notices.ts'
import { outboxFindings } from '../../src/monitor/outboxes.ts'
import { FAST } from './collections.ts'
import { Locks, mailsOn, Orders, ordersOn } from './coordination.ts'
import { NETWORK } from './scene.ts'
import { simulate } from './simulated.ts'

it('ls shows the holders, the job counts and the lag', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    const { token } = await ann.collections.writer(Locks).acquire('front')
    await Promise.all([mailsOn(ann), ordersOn(ann)])
    expect(await mosaik('ls collections')).toMatchObject([
      { kind: 'locks', details: { locks: { holding: 1, waiting: 0, requests: [{ lock: 'front', peer: ann.local.id, token }] } } },
      { kind: 'work-queue', details: { jobs: { waiting: 1, completed: 1, failed: 1 } } },
      { kind: 'topic', details: { topic: { start: 1, end: 4, maxLag: 2, cursors: [{ name: 'billing', lag: 2 }] } } },
    ])
    await expect(mosaik('bench write mails')).rejects.toThrow('cannot measure the kind work-queue')
  }))

it('a report lists 64 requests and the 64 slowest cursors, and the commands list all', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }) => {
    const [ann, bob] = [await node('ann'), await node('bob')]
    const [locks, orders] = [ann.collections.writer(Locks), await ordersOn(ann)]
    const names = Array.from({ length: 100 }, (_, i) => `${i} `.padEnd(1_000, 'x'))
    await Promise.all(names.flatMap((name) => [locks.acquire(name), orders.seek(name, 4)]))
    const [ofLocks, ofTopic] = (await inspect(bob, ann.local.id)).collections.map(({ details }) => details)
    expect([ofLocks?.locks?.holding, ofLocks?.locks?.requests.length, ofLocks?.locks?.requests[0]?.lock.length]).toEqual([100, 64, 64])
    expect([ofTopic?.topic?.cursorCount, ofTopic?.topic?.cursors.length, ofTopic?.topic?.cursors[0]?.name]).toEqual([101, 64, 'billing'])
    expect(await mosaik('locks doors ls')).toHaveLength(100)
    expect(await mosaik('topic orders cursors')).toHaveLength(101)
  }),
)

it('a collection with a secret reports no details or errors of handlers, and opens with that secret', () =>
  simulate(async ({ node, mosaik }, world) => {
    const bob = await node('bob')
    // A node remembers no warnings if it has the silent logger itself.
    const ann = await world.node(NETWORK, { logger: { ...silentLogger }, discovery: { bootstrap: bob.local.addresses } })
    const options = { ...FAST, secret: 'sesame' }
    await ann.collections.writer(defineLocks('vault', options)).acquire('private')
    const spool = ann.collections.writer(defineWorkQueue<string>('spool', {}, { ...options, attempts: 1 }))
    const diary = ann.collections.writer(defineTopic('diary', undefined, options))
    spool.work(({ data }) => Promise.reject(new Error(data)))
    diary.consume('private', ({ value }) => Promise.reject(new Error(String(value))))
    await Promise.all([spool.add('private', { id: 'private' }), diary.append('private')])
    await sleep(world.clock, 2_000)
    const report = await inspect(bob, ann.local.id)
    expect(report.collections.map(({ details }) => details)).toEqual([undefined, undefined, undefined])
    for (const warning of ['job has failed', 'handler failed']) expect(JSON.stringify(report.warnings)).toContain(warning)
    expect(JSON.stringify(report)).not.toMatch(/private|vault|spool|diary|sesame/)
    await expect(mosaik('jobs spool ls')).rejects.toThrow('has a secret; pass it in MOSAIK_CLI_COLLECTION_SECRET')
    expect(await mosaik('locks vault ls --collection-secret sesame')).toMatchObject([{ lock: 'private' }])
  }))

it('the live page and doctor claim nothing about the jobs that no node reports', () => {
  const open = {
    kind: 'work-queue',
    definition: { validators: 0 },
    details: { jobs: {}, queue: { outbox: { waitMs: 0, rejected: 0 } } },
    name: 'mails',
  }
  const secret = { kind: 'work-queue', definition: { hasSecret: true } }
  const onPage = (collections, unlisted = 0) => allClearText({ collections, omitted: { collections: unlisted } })
  expect(onPage([open, { kind: 'map' }])).toContain('no job has failed')
  expect(onPage([open, secret])).toContain('Failed jobs are not visible in 1 queue with a secret or tickets.')
  expect(onPage([open], 2)).toContain('Failed jobs are not visible in 2 unlisted collections.')
  expect(onPage([secret], 2)).not.toContain('no job has failed')
  const inDoctor = (...collections) => outboxFindings([{ report: { databases: [{ collections }] } }])[0].text
  expect(inDoctor(open)).toBe('no row is late or rejected')
  expect(inDoctor(open, secret)).toContain('the outbox of a queue with a secret or tickets is not visible')
})

it('a node that withholds names reports only totals', () =>
  simulate(async ({ node }, world) => {
    const bob = await node('bob')
    const ann = await world.node(NETWORK, { discovery: { about: { names: false }, bootstrap: bob.local.addresses } })
    await ann.collections.writer(Locks).acquire('private')
    await ann.collections.writer(Orders).seek('private', 0)
    const report = await inspect(bob, ann.local.id)
    expect(report.collections).toMatchObject([{ details: { locks: { holding: 1 } } }, { details: { topic: { cursorCount: 1 } } }])
    expect(JSON.stringify(report)).not.toContain('private')
  }))
