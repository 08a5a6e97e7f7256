import { silentLogger } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { defineLocks, type HeldLock } from '../../src/index.ts'
import { endOf, follow, granted, Locks, members, observer } from './lock-world.ts'
import { CollectionWorld } from './world.ts'

describe('a child lineage', () => {
  it('grants nothing until the inherited leases have run out', async () => {
    await using world = new CollectionWorld('child')
    const [a, b, c] = await members(world, 3, { leaseTimeout: '20s' })
    await world.run(a.locks.acquire('x'))
    await world.level(a.locks, c.locks)
    const [parent, diedAt] = [c.locks.group.lineage, world.sim.now]
    for (const { node } of [a, b]) world.crash(node)
    await world.run(c.locks.when.offline())
    await world.run(c.locks.group.recover())
    expect(c.locks.group.lineage).not.toBe(parent)
    const attempts = [follow(world, c.locks.tryAcquire('free') as Promise<HeldLock>), follow(world, c.locks.acquire('x'))]
    for (const attempt of attempts) {
      await granted(world, attempt)
      expect(attempt.grantedAt! - diedAt).toBeGreaterThan(20_000)
      expect(attempt.grantedAt! - diedAt).toBeLessThan(25_000)
    }
  })

  it('keeps the lock of a holder that survives', async () => {
    await using world = new CollectionWorld('survivor')
    const [a, b, c] = await members(world, 3, { leaseTimeout: '20s' })
    const lock = await world.run(c.locks.acquire('x'))
    for (const { node } of [a, b]) world.crash(node)
    await world.run(c.locks.when.offline())
    await world.run(c.locks.group.recover())
    await world.pass(40_000)
    expect([endOf(lock), c.locks.holders('x').value.length]).toEqual([undefined, 1])
  })
})

describe('a merge', () => {
  it("ends the locks of the ended side, queues its waiters again, and ends holders below that side's last token", async () => {
    await using world = new CollectionWorld('merge', { quorum: 1 })
    const [left, right] = await world.some(2, { logger: silentLogger })
    const heal = world.partition(right!)
    const [continuing, ending] = [left!.collections.writer(Locks), right!.collections.writer(Locks)]
    for (let i = 0; i < 50; i++) await world.run(continuing.acquire('busy').then((lock) => lock.release()))
    const outdated = await world.run(continuing.acquire('old'))
    await world.pass(10)
    const lost = await world.run(ending.acquire('x'))
    const waiter = follow(world, ending.acquire('x'))
    await world.pass(10)
    const kept = await world.run(continuing.acquire('x'))
    const { lineage } = continuing.group
    heal()
    await world.together(continuing, ending)
    await world.pass(1_000)
    expect(ending.group.lineage).toBe(lineage)
    expect([endOf(lost), endOf(outdated), endOf(kept), waiter.lock]).toEqual(['ERR_LEASE_LOST', 'ERR_LEASE_LOST', undefined, undefined])
    expect([...ending.snapshot().keys()]).toEqual(['x'])
    await world.run(kept.release())
    expect((await granted(world, waiter)).token).toBeGreaterThan(kept.token)
  })

  it('continues above the tokens of both sides, even if a clock was ahead', async () => {
    await using world = new CollectionWorld('merged tokens', { quorum: 1 })
    const [left, right] = await world.some(2, { logger: silentLogger })
    const heal = world.partition(right!)
    const [continuing, ending] = [left!.collections.writer(Locks), right!.collections.writer(Locks)]
    for (let i = 0; i < 50; i++) await world.run(continuing.acquire('busy').then((lock) => lock.release()))
    world.sim.stepClock(right!.endpoint, 3_600_000)
    const { token } = await world.run(ending.acquire('x'))
    world.sim.stepClock(right!.endpoint, -3_600_000)
    heal()
    await world.together(continuing, ending)
    expect((await world.run(continuing.acquire('x'))).token).toBe(token + 1)
  })
})

describe('with quorum', () => {
  it('even a first lineage in memory grants nothing for 20 s, but a new leader does not wait again', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('first')
    const nodes = await world.some(3)
    const all = nodes.map(({ collections }) => collections.writer(Locks, { quorum: 2 }))
    const attempt = follow(world, all[0]!.acquire('x'))
    await world.run(Promise.race(all.map(({ when }) => when.online())))
    const foundedAt = world.sim.now
    await expect(world.run(all[1]!.tryAcquire('y', { timeout: '1s' }))).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
    await granted(world, attempt)
    expect(attempt.grantedAt! - foundedAt).toBeGreaterThanOrEqual(20_000)
    expect(attempt.grantedAt! - foundedAt).toBeLessThan(21_000)
    await world.pass(100)
    const leader = all.findIndex(({ group }) => group.isLeader)
    world.crash(nodes[leader]!)
    expect(await world.run(all[(leader + 1) % 3]!.tryAcquire('y'))).toBeDefined()
  })

  it.each([
    { outage: 8_000, by: 'a partition', waits: false },
    { outage: 21_000, by: 'a partition', waits: true },
    { outage: 21_000, by: 'a pause', waits: true },
  ])('after $outage ms without a quorum through $by, waiting again is $waits', { tags: ['slow'] }, async ({ outage, by, waits }) => {
    await using world = new CollectionWorld(`outage ${outage}`)
    const all = await members(world, 3, { quorum: 3 })
    const [a, b] = all
    await world.run(a.locks.acquire('first'))
    await world.pass(100)
    const heal = by === 'a partition' ? world.partition(b.node) : () => all.forEach(({ node }) => world.sim.resume(node.endpoint))
    if (by === 'a pause') for (const { node } of all) world.sim.pause(node.endpoint)
    await world.pass(outage)
    heal()
    const healedAt = world.sim.now
    await world.pass(100)
    const attempt = follow(world, a.locks.acquire('x'))
    await granted(world, attempt)
    expect(attempt.grantedAt! - healedAt >= 20_000).toBe(waits)
  })

  it.each([
    { why: 'the others stood still for its first half', pause: 10_000, consensus: {} },
    { why: 'a long election timeout hides its start', pause: 0, consensus: { electionTimeout: '8s' } },
  ])('waits again after a partition although $why', { tags: ['slow'] }, async ({ pause, consensus }) => {
    await using world = new CollectionWorld('noticed late')
    const [a, b, c] = await members(world, 3, { quorum: 3 }, defineLocks('locks', { consensus }))
    await world.run(a.locks.acquire('first'))
    await world.pass(100)
    const heal = world.partition(b.node)
    for (const { node } of [a, c]) world.sim.pause(node.endpoint)
    await world.pass(pause)
    for (const { node } of [a, c]) world.sim.resume(node.endpoint)
    await world.pass(20_000 - pause)
    heal()
    const healedAt = world.sim.now
    await world.pass(100)
    const attempt = follow(world, a.locks.acquire('x'))
    await granted(world, attempt)
    expect(attempt.grantedAt! - healedAt).toBeGreaterThanOrEqual(20_000)
  })

  it('does not wait after a short pause that follows a long one in the same term', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('two pauses')
    const all = await members(world, 3, { quorum: 2 })
    for (const ms of [20_000, 3_500]) {
      await world.run(all[0].locks.acquire(`before ${ms}`, { timeout: '1m' }))
      for (const { node } of all) world.sim.pause(node.endpoint)
      await world.pass(ms)
      for (const { node } of all) world.sim.resume(node.endpoint)
      await world.pass(100)
    }
    expect(await world.run(all[0].locks.tryAcquire('x'))).toBeDefined()
  })

  it('goes on granting while all members stand still again and again', async () => {
    await using world = new CollectionWorld('stalls')
    const all = await members(world, 3, { quorum: 2 })
    await world.run(all[0].locks.acquire('first'))
    for (let i = 0; i < 20; i++) {
      for (const { node } of all) world.sim.pause(node.endpoint)
      await world.pass(2_100)
      for (const { node } of all) world.sim.resume(node.endpoint)
      await world.pass(3)
    }
    expect(await world.run(all[0].locks.tryAcquire('x'))).toBeDefined()
  })

  it.each([
    { witness: 'has had a quorum all the time', waits: false },
    { witness: 'was away too', waits: true },
  ])('if a new leader was away for long, and the other member $witness, waiting again is $waits', { tags: ['slow'] }, async ({ waits }) => {
    await using world = new CollectionWorld('witness')
    const [a, b] = await members(world, 2, { quorum: 2 })
    const node = await world.node({ logger: silentLogger })
    const witness = { node, locks: node.collections.writer(Locks, { quorum: 2, preference: { reluctant: 4 } }) }
    await world.run(a.locks.acquire('first').then((lock) => lock.release()))
    await world.pass(10_000)
    const away = waits ? [b, witness] : [b]
    for (const member of away) world.sim.pause(member.node.endpoint)
    await world.pass(18_000)
    world.sim.pause(a.node.endpoint) // after a crash, the witness would be elected before `b` has reconnected
    for (const member of away) world.sim.resume(member.node.endpoint)
    const resumedAt = world.sim.now
    const attempt = follow(world, witness.locks.acquire('x'))
    await granted(world, attempt)
    expect([b.locks.group.isLeader, attempt.grantedAt! - resumedAt > 5_000]).toEqual([true, waits])
  })

  it('never has two holders, although the majority moves to another lineage', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('exclusion')
    const [a, b, c] = await members(world, 3, { quorum: 2, leaseTimeout: '20s' })
    const user = await observer(world, { quorum: 2, leaseTimeout: '20s' })
    const first = follow(world, user.locks.acquire('x'))
    await granted(world, first)
    world.partition(a.node, user.node)
    for (const { node } of [b, c]) world.crash(node)
    const fresh = [await world.restart(b.node), await world.restart(c.node)].map(({ collections }) =>
      collections.writer(Locks, { quorum: 2 }),
    )
    const second = follow(world, fresh[0]!.acquire('x'))
    const { token } = await granted(world, second)
    expect(first.endedAt).toBeLessThan(second.grantedAt!)
    expect(token).toBeGreaterThan(first.lock!.token)
  })

  it("a request in the old leader's uncommitted log gives a child lineage no second holder", { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('tail')
    const options = { quorum: 2, leaseTimeout: '20s' } as const
    const [a, b, c] = await members(world, 3, options)
    await world.run(a.locks.acquire('keeps the lease open'))
    const heal = world.partition(a.node)
    const late = follow(world, a.locks.acquire('x'))
    await world.run(b.locks.when.offline())
    const first = follow(world, b.locks.acquire('x'))
    await granted(world, first)
    // The holder is cut off, and the third member returns without its log beside the old leader.
    world.partition(b.node)
    world.crash(c.node)
    heal()
    const fresh = (await world.restart(c.node)).collections.writer(Locks, options)
    await world.until(
      () => fresh.group.bonds.value.length > 0,
      () => 'a bond',
    )
    await world.run(a.locks.group.recover())
    const { token } = await granted(world, late)
    expect(first.endedAt).toBeLessThan(late.grantedAt!)
    expect(token).toBeGreaterThan(first.lock!.token)
  })
})
