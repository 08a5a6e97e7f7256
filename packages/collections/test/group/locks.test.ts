import { mapWatch } from '@mosaik/core'
import { fileLog } from '@mosaik/raft'
import { describe, expect, it, vi } from 'vitest'
import type { LockHolder } from '../../src/index.ts'
import { LockTable } from '../../src/kinds/locks/logic/lock-table.ts'
import { type Attempt, collect, endOf, follow, granted, Locks, members, metric, observer } from './lock-world.ts'
import { CollectionWorld, errorOf, type Node, outcome } from './world.ts'

describe('acquire', () => {
  it('grants in the order of arrival, shared requests together, with growing tokens', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('order')
    const [a, b, c] = await members(world, 3)
    const asked = [[a, 'exclusive'], [b, 'shared'], [c, 'shared'], [a, 'exclusive'], [b, 'shared']] as const // prettier-ignore
    const attempts: Attempt[] = []
    for (const [{ locks }, mode] of asked) {
      attempts.push(follow(world, locks.acquire('x', { mode })))
      await world.pass(50)
    }
    expect([metric(c.node, 'locks.size'), metric(c.node, 'locks.held'), metric(c.node, 'locks.waiting')]).toEqual([1, 1, 4])
    for (const turn of [[0], [1, 2], [3], [4]]) {
      expect(attempts.flatMap(({ lock, endedAt }, i) => (lock !== undefined && endedAt === undefined ? [i] : []))).toEqual(turn)
      const holders = turn.map((i) => ({ peer: asked[i]![0].node.id, mode: asked[i]![1], token: attempts[i]!.lock!.token }))
      expect([...c.locks.snapshot()]).toEqual([['x', holders]])
      for (const i of turn) await world.run(attempts[i]!.lock!.release())
      await world.pass(50)
    }
    const tokens = attempts.map(({ lock }) => lock!.token)
    expect(tokens).toEqual([...new Set(tokens)].toSorted((x, y) => x - y))
    expect(tokens.every((token) => Number.isSafeInteger(token))).toBe(true)
    expect(c.locks.snapshot().size).toBe(0)
  })

  it('rejects with ERR_FULL when 65 536 requests hold or wait', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('full')
    const [{ locks }] = await members(world, 1)
    for (let batch = 0; batch < 64; batch++)
      await world.run(Promise.all(Array.from({ length: 1_024 }, (_, i) => locks.acquire(`${batch}/${i}`))))
    expect(await world.run(outcome(locks.acquire('one more')))).toBe('ERR_FULL')
  })

  it('is not reentrant, keeps locks apart, and hands over within the entry of the release', async () => {
    await using world = new CollectionWorld('handover')
    const [{ locks }] = await members(world, 1)
    const first = await world.run(locks.acquire('x'))
    const second = follow(world, locks.acquire('x'))
    await world.run(locks.acquire('y'))
    expect(second.lock).toBeUndefined()
    const before = locks.group.position.value.index
    await world.run(first.release())
    await granted(world, second)
    expect(locks.group.position.value.index).toBe(before + 1)
    await world.run(locks.acquire('z'))
    expect(locks.group.position.value.index).toBe(before + 2)
  })

  it('takes tokens from the wall clock, and lets them grow when that clock goes back', async () => {
    await using world = new CollectionWorld('tokens')
    const [{ locks, node }] = await members(world, 1)
    const wall = node.endpoint.clock.now()
    const first = await world.run(locks.acquire('x'))
    expect(first.token).toBeGreaterThanOrEqual(wall * 1_024)
    world.sim.stepClock(node.endpoint, -3_600_000)
    expect((await world.run(locks.acquire('y'))).token).toBe(first.token + 1)
  })

  it('gives higher tokens after all members have lost their memory', async () => {
    await using world = new CollectionWorld('amnesia')
    const [{ locks, node }] = await members(world, 1)
    const first = await world.run(locks.acquire('x'))
    await world.pass(1) // a restart takes time
    const again = (await world.restart(node)).collections.writer(Locks)
    expect((await world.run(again.acquire('x'))).token).toBeGreaterThan(first.token)
  })

  it('withdraws a request that times out or is aborted, and lets those behind it pass', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('withdraw')
    const [a, b, c] = await members(world, 3)
    await world.run(a.locks.acquire('x', { mode: 'shared' }))
    const stop = new AbortController()
    const late = errorOf(b.locks.acquire('x', { timeout: '1s' }))
    const aborted = follow(world, b.locks.acquire('x', { signal: stop.signal }))
    await world.pass(100)
    const behind = follow(world, c.locks.acquire('x', { mode: 'shared' }))
    expect(await world.run(late)).toMatchObject({ code: 'ERR_TIMEOUT', message: expect.stringContaining('it has 1 holder') })
    await world.pass(60_000)
    expect([aborted.error, behind.lock]).toEqual([undefined, undefined])
    stop.abort('enough')
    await world.pass(100)
    expect([aborted.error, behind.lock?.mode, metric(a.node, 'locks.waiting')]).toEqual(['enough', 'shared', 0])
  })

  it('leaves nothing behind when it is aborted while its grant is on the way', async () => {
    await using world = new CollectionWorld('race')
    const [a, b] = await members(world, 3)
    await world.run(b.locks.acquire('keeps the lease'))
    const stop = new AbortController()
    const attempt = follow(world, b.locks.acquire('x', { signal: stop.signal }))
    await world.pass(1)
    stop.abort('enough')
    await world.pass(100)
    expect([attempt.error, a.locks.holders('x').value]).toEqual(['enough', []])
  })

  it('waits for a group that takes longer to form than a lease lasts', async () => {
    await using world = new CollectionWorld('slow start')
    const [first, second] = await world.some(2)
    const attempt = follow(world, first!.collections.writer(Locks, { preference: 'observer' }).acquire('x'))
    await world.pass(40_000)
    second!.collections.writer(Locks)
    const lock = await granted(world, attempt)
    await world.pass(20_000)
    expect([endOf(lock), metric(first!, 'leases.lost')]).toEqual([undefined, undefined])
  })

  it('refuses invalid arguments', async () => {
    await using world = new CollectionWorld('arguments')
    const [{ locks, node }] = await members(world, 1)
    const calls = [
      locks.acquire(''),
      locks.acquire('x'.repeat(1_025)),
      locks.acquire('x', { mode: 'both' as never }),
      locks.tryAcquire('x', { timeout: -1 }),
    ]
    expect(await world.run(Promise.all(calls.map(outcome)))).toEqual(calls.map(() => 'ERR_INVALID_OPTION'))
    expect(await world.run(outcome(locks.acquire('x'.repeat(1_024))))).toBe('done')
    for (const leaseTimeout of [999, '21s'] as const) expect(() => node.collections.writer(Locks, { leaseTimeout })).toThrow('1s to 20s')
    expect(() => (locks.acquire('y') as unknown as LockHolder).token).toThrow('put `await` before')
    await world.pass(10)
  })
})

describe('tryAcquire', () => {
  it('gives way to a holder and to an earlier request', async () => {
    await using world = new CollectionWorld('try')
    const [a, b, c] = await members(world, 3)
    expect(await world.run(a.locks.tryAcquire('x', { mode: 'shared' }))).toMatchObject({ peer: a.node.id, mode: 'shared' })
    expect(await world.run(b.locks.tryAcquire('x'))).toBeUndefined()
    expect(await world.run(b.locks.tryAcquire('x', { mode: 'shared' }))).toBeDefined()
    follow(world, c.locks.acquire('x'))
    await world.pass(50)
    expect(await world.run(b.locks.tryAcquire('x', { mode: 'shared' }))).toBeUndefined()
    expect(metric(a.node, 'locks.waiting')).toBe(1)
  })

  it('gets a free lock as the first call of a group, and during an election', async () => {
    await using world = new CollectionWorld('try early')
    const early = (await world.node()).collections.writer(Locks)
    expect(await world.run(early.tryAcquire('first'))).toBeDefined()
    await world.run(early.close())
    const [a, b] = await members(world, 3)
    world.crash(a.node)
    expect(await world.run(b.locks.tryAcquire('x'))).toBeDefined()
  })

  it('rejects with ERR_OFFLINE while a new leader takes over', async () => {
    await using world = new CollectionWorld('try takeover')
    const [a, b, c] = await members(world, 3)
    await world.run(c.locks.acquire('opens the gate'))
    void a.locks.group.transferLeadership(b.node.id).catch(() => {})
    const asked = b.locks.group.when.isLeader().then(() => b.locks.tryAcquire('x', { timeout: 1 }))
    expect(await world.run(outcome(asked))).toBe('ERR_OFFLINE')
  })

  it('rejects with ERR_OFFLINE when there is no leader', async () => {
    await using world = new CollectionWorld('try offline')
    const locks = (await world.node()).collections.writer(Locks, { preference: 'observer' })
    const began = world.sim.now
    expect(await world.run(outcome(locks.tryAcquire('x')))).toBe('ERR_OFFLINE')
    expect(world.sim.now - began).toBeCloseTo(15_000)
  })
})

describe('release', () => {
  it('aborts the signal, and never affects a later holder', async () => {
    await using world = new CollectionWorld('release')
    const [{ locks }] = await members(world, 1)
    const first = await world.run(locks.acquire('x'))
    const released = first[Symbol.asyncDispose]()
    expect(endOf(first)).toBe('ERR_CLOSED')
    await world.run(Promise.resolve(released))
    const second = await world.run(locks.acquire('x'))
    await world.run(first.release())
    expect([endOf(second), locks.holders('x').value.map(({ token }) => token)]).toEqual([undefined, [second.token]])
  })

  it('returns within leaseTimeout without a leader, and the lock is freed later', async () => {
    await using world = new CollectionWorld('release offline')
    const [a] = await members(world, 1)
    const b = await observer(world, { leaseTimeout: '3s' })
    const lock = await world.run(b.locks.acquire('x'))
    world.partition(b.node)
    const began = world.sim.now
    await world.run(lock.release())
    expect(world.sim.now - began).toBeLessThanOrEqual(3_000)
    await world.run(a.locks.acquire('x', { timeout: '2s' }))
  })
})

describe('readers', () => {
  it('of one lock are not visited when another lock changes', async () => {
    await using world = new CollectionWorld('other locks')
    const [{ locks }] = await members(world, 1)
    const [ofFile, ofOther] = ['file', 'other'].map((name) => collect(locks.holders(name)))
    await world.pass(100)
    using reads = vi.spyOn(LockTable.prototype, 'holdersOf')
    const lock = await world.run(locks.acquire('other'))
    await world.run(lock.release())
    await world.run(locks.close())
    expect(new Set(reads.mock.calls.flat())).toEqual(new Set(['other']))
    expect([await ofFile, await ofOther]).toMatchObject([[[]], [[], [{ token: lock.token }], []]])
  })

  it('follow a lock when a lease with many locks ends, and afterwards', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('large lease')
    const [{ locks }] = await members(world, 1)
    const holder = await observer(world)
    await world.run(Promise.all(Array.from({ length: 3_000 }, (_, i) => holder.locks.acquire(`lock ${i}`))))
    const freed = locks.holders('lock 7').until((now) => now.length === 0)
    const taken = locks.holders('later').changed()
    world.partition(holder.node)
    await world.run(freed)
    await world.run(Promise.all([locks.acquire('later'), taken]))
    expect(await taken).toHaveLength(1)
  })

  it('see holders through a watch, and grants and releases as changes', async () => {
    await using world = new CollectionWorld('readers')
    const [a] = await members(world, 1)
    const reader = (await world.node()).collections.reader(Locks)
    await world.run(reader.when.online())
    const holders = reader.holders('leader')
    const leader = mapWatch(reader.holders('leader'), (now) => now[0]?.peer)
    const [seen, changes] = [collect(holders), collect(reader.changes())]
    const elected = holders.until((now) => now.length > 0)
    const before = reader.snapshot()
    const lock = await world.run(a.locks.acquire('leader'))
    const holder = { peer: a.node.id, mode: 'exclusive', token: lock.token }
    expect([await world.run(elected), leader.value, before.size]).toEqual([[holder], a.node.id, 0])
    await world.pass(10_000)
    await world.run(lock.release())
    await world.pass(100)
    const waiting = outcome(holders.changed())
    await world.run(reader.close())
    expect([await seen, await waiting]).toEqual([[[], [holder], []], 'ERR_CLOSED'])
    expect(await changes).toMatchObject([
      { type: 'write', method: 'grant', name: 'leader', holder },
      { type: 'write', method: 'release', name: 'leader', holder },
    ])
  })
})

describe('locks survive', () => {
  it('a snapshot, with the order of their waiters', async () => {
    await using world = new CollectionWorld('snapshot')
    const [a] = await members(world, 1, { retention: { entries: 8, resubmitBytes: 0 } })
    const lock = await world.run(a.locks.acquire('x'))
    const waiters = [follow(world, a.locks.acquire('x')), follow(world, a.locks.acquire('x'))]
    for (let i = 0; i < 100; i++) await world.run(a.locks.acquire('other').then((other) => other.release()))
    await world.pass(2_000)
    const late = await observer(world)
    expect([metric(late.node, 'syncs.started'), metric(late.node, 'locks.waiting'), metric(late.node, 'leases.active')]).toEqual([1, 2, 1])
    await world.run(lock.release())
    await world.level(a.locks, late.locks)
    expect(late.locks.holders('x').value).toMatchObject([{ token: waiters[0]!.lock!.token }])
    expect(late.locks.version).toEqual(a.locks.version)
  })

  it('a restart from disk: the old lease runs out, and tokens keep growing', async () => {
    await using world = new CollectionWorld('disk')
    const open = ({ collections, endpoint, id }: Node) =>
      collections.writer(Locks, { storage: fileLog('/data', { disk: world.sim.disk(id).mount({ clock: endpoint.clock }) }) })
    const node = await world.node()
    const first = await world.run(open(node).acquire('x'))
    world.sim.disk(node.id).killAll()
    const again = await world.restart(node)
    world.sim.stepClock(again.endpoint, -3_600_000)
    const locks = open(again)
    expect(await world.run(locks.tryAcquire('x'))).toBeUndefined()
    expect((await world.run(locks.acquire('x', { timeout: '7s' }))).token).toBe(first.token + 1)
  })
})
