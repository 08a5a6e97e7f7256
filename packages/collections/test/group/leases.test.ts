import { describe, expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { collect, endOf, follow, granted, Locks, members, metric, observer } from './lock-world.ts'
import { CollectionWorld } from './world.ts'

// Leases are the same for all kinds of collection. These tests use those of Locks.

describe('a lease', () => {
  it('is renewed once for all that a handle holds, unseen by readers, and not while it holds nothing', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('renewals')
    const [a, b] = await members(world, 3)
    const entriesIn = async (ms: number): Promise<number> => {
      const before = a.locks.group.position.value.index
      await world.pass(ms)
      return a.locks.group.position.value.index - before
    }
    const held = await world.run(Promise.all(Array.from({ length: 100 }, (_, i) => b.locks.acquire(`lock ${i}`))))
    const { version } = b.locks
    const changes = collect(b.locks.changes())
    await world.pass(2_250) // in a database, the first renewal also opens a session
    expect(await entriesIn(30_000)).toBe(20)
    expect([a.locks.version, b.locks.version, held.filter(endOf), metric(a.node, 'leases.active')]).toEqual([version, version, [], 1])
    await world.run(Promise.all(held.map((lock) => lock.release())))
    await world.level(b.locks, a.locks)
    expect([await entriesIn(2_000), await entriesIn(60_000), metric(a.node, 'leases.active')]).toEqual([1, 0, 0])
    expect(metric(b.node, 'leases.lost')).toBeUndefined()
    await world.run(b.locks.close())
    expect(await changes).toHaveLength(100)
  })

  it('ends at once when its handle is closed, while other handles keep theirs', async () => {
    await using world = new CollectionWorld('close')
    const [a, b] = await members(world, 3)
    const other = b.node.collections.writer(Locks)
    const [lock, kept] = await world.run(Promise.all([b.locks.acquire('x'), other.acquire('y')]))
    const waiting = follow(world, b.locks.acquire('y'))
    await world.run(b.locks.close())
    expect([endOf(lock), endOf(kept), waiting.error]).toMatchObject(['ERR_CLOSED', undefined, { code: 'ERR_CLOSED' }])
    expect(await world.run(a.locks.tryAcquire('x'))).toBeDefined()
    await expect(b.locks.acquire('z')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })

  it.each([1_000, 6_000, 20_000])('of %d ms is given up by a holder that is cut off, before it ends at most 1 s late', async (timeout) => {
    await using world = new CollectionWorld(`cut ${timeout}`)
    const [a] = await members(world, 3)
    const b = await observer(world, { leaseTimeout: timeout })
    const holder = follow(world, b.locks.acquire('x'))
    await granted(world, holder)
    const [next, requeued] = [follow(world, a.locks.acquire('x')), follow(world, b.locks.acquire('x'))]
    await world.pass(50)
    const heal = world.partition(b.node)
    const lock = await granted(world, next)
    expect([endOf(holder.lock!), metric(b.node, 'leases.lost')]).toEqual(['ERR_LEASE_LOST', 1])
    expect(holder.endedAt).toBeLessThan(next.grantedAt!)
    expect(next.grantedAt! - holder.grantedAt!).toBeGreaterThan(timeout - 20)
    expect(next.grantedAt! - holder.grantedAt!).toBeLessThan(timeout + 1_000)
    heal()
    await world.run(lock.release())
    expect((await granted(world, requeued)).token).toBeGreaterThan(lock.token)
  })

  it('outlasts interruptions of less than half of its timeout, whenever they begin', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('interruptions')
    const [a, b] = await members(world, 3)
    const lock = await world.run(b.locks.acquire('x'))
    for (let i = 0; i < 16; i++) {
      await world.pass(5_000 + 100 * i)
      const heal = world.partition(b.node)
      await world.pass(2_990)
      heal()
      await world.pass(5_000)
      world.sim.pause(b.node.endpoint)
      await world.pass(2_990)
      world.sim.resume(b.node.endpoint)
    }
    expect([endOf(lock), a.locks.holders('x').value.length]).toEqual([undefined, 1])
  })

  it('is lost as soon as a process that stood still reads the signal', async () => {
    await using world = new CollectionWorld('pause')
    const [a, b] = await members(world, 3)
    const lock = await world.run(b.locks.acquire('x'))
    world.sim.pause(b.node.endpoint)
    await world.run(a.locks.acquire('x'))
    expect(endOf(lock)).toBe('ERR_LEASE_LOST')
  })

  it('is lost when the wall clock and the uptime show that the machine has slept', async () => {
    await using world = new CollectionWorld('sleep')
    const [{ locks, node }] = await members(world, 1)
    const { clock } = node.endpoint
    clock.uptime = () => clock.now()
    const lock = await world.run(locks.acquire('x'))
    world.sim.stepClock(node.endpoint, 6_000)
    expect(endOf(lock)).toBe('ERR_LEASE_LOST')
    await world.run(locks.acquire('x', { timeout: 100 }))
  })

  it.each([true, false])('outlasts a step of the wall clock (system has an uptime: %s)', async (hasUptime) => {
    await using world = new CollectionWorld('step')
    const [{ locks, node }] = await members(world, 3)
    const { clock } = node.endpoint
    if (hasUptime) clock.uptime = () => clock.monotonic()
    const lock = await world.run(locks.acquire('x'))
    world.sim.stepClock(node.endpoint, 60_000)
    expect(lock.signal.aborted).toBe(false)
    await world.pass(10_000)
    expect(lock.signal.aborted).toBe(false)
  })

  it('ends on time although each leader has joined after its last renewal', async () => {
    await using world = new CollectionWorld('relay')
    let [leader] = await members(world, 1)
    const dead = await observer(world, { leaseTimeout: '20s' })
    await world.run(dead.locks.acquire('x'))
    world.crash(dead.node)
    const began = world.sim.now
    for (let i = 0; i < 3; i++) {
      await world.pass(4_000)
      const node = await world.node()
      const locks = node.collections.writer(Locks)
      await world.together(leader.locks, locks)
      await world.run(leader.locks.close())
      leader = { ...leader, node, locks }
    }
    await world.run(leader.locks.acquire('x', { timeout: '1m' }))
    expect(world.sim.now - began).toBeGreaterThan(19_900)
    expect(world.sim.now - began).toBeLessThan(21_000)
  })

  it('is neither reset nor ended by a new leader', async () => {
    await using world = new CollectionWorld('new leader')
    const [a, b, c] = await members(world, 3, { leaseTimeout: '20s' })
    const dead = await observer(world, { leaseTimeout: '20s' })
    const living = await world.run(c.locks.acquire('living'))
    await world.run(dead.locks.acquire('dead'))
    const diedAt = world.sim.now
    world.crash(dead.node)
    const next = follow(world, b.locks.acquire('dead'))
    await world.pass(10_000)
    world.crash(a.node)
    await granted(world, next)
    expect(next.grantedAt! - diedAt).toBeGreaterThan(19_900)
    expect(next.grantedAt! - diedAt).toBeLessThan(21_000)
    expect(endOf(living)).toBeUndefined()
  })

  it('lasts from 1 s to 1 h in other collections', async () => {
    await using world = new CollectionWorld('range')
    const { collections } = await world.node()
    const open = (leaseTimeout: '1h' | '61m' | '999ms') => () => collections.writer(defineMap('map'), { leaseTimeout })
    expect(open('1h')).not.toThrow()
    for (const invalid of ['61m', '999ms'] as const) expect(open(invalid)).toThrow('a duration from 1s to 1h')
  })
})
