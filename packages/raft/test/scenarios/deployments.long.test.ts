import { format } from 'node:util'
import type { Disk, Logger } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import { SimulatedGroup } from '../../src/testing/sim-group/cluster.ts'
import type { SimGroupOptions, SimMember, SimMemberOptions } from '../../src/testing/sim-group/types.ts'
import { Journal } from '../group/world.ts'

type Member = SimMember<Journal>
type Options = SimMemberOptions<Journal>

/** A group with the default timing, and the warnings of all its members. */
class Deployment extends SimulatedGroup<Journal> {
  readonly warnings: string[]

  constructor(seed: string, options: Partial<SimGroupOptions<Journal>> = {}) {
    const warnings: string[] = []
    const warn = (...words: unknown[]): void => void warnings.push(format(...words))
    const logger: Logger = { debug: () => {}, info: () => {}, warn, error: warn }
    super({ seed, machine: () => new Journal(), consensus: {}, endpoint: { logger }, ...options })
    this.warnings = warnings
  }

  /** Starts members together, and waits until they are online. */
  async start(count: number, options: Options = {}): Promise<Member[]> {
    const members: Member[] = []
    for (let i = 0; i < count; i++) members.push(await this.add(options))
    await this.run(Promise.all(members.map(({ group }) => group.when.online())))
    return members
  }

  /** Starts members, and returns them when all have settled: the leader first. */
  async found(count: number, options: Options = {}): Promise<[Member, ...Member[]]> {
    const members = await this.start(count, options)
    const leader = await this.settled(members)
    await this.run(leader.group.execute('first'))
    return [leader, ...members.filter((member) => member !== leader)]
  }

  /** Returns how long `work` takes, in virtual ms. */
  async timed(work: Promise<unknown>): Promise<number> {
    const began = this.now
    await this.run(work)
    return this.now - began
  }

  leaveAll(members: readonly Member[]): Promise<number> {
    return this.timed(Promise.all(members.map((member) => this.leave(member))))
  }

  get lineages(): number {
    return new Set(this.members.flatMap(({ events }) => events.flatMap((event) => (event.type === 'lineage' ? event.lineage : [])))).size
  }
}

function votersOf({ group }: Member): string[] {
  return group.status().members.flatMap(({ peerId, standing }) => (standing === 'voter' ? peerId : []))
}

const idsOf = (members: readonly Member[]): string[] => members.map(({ id }) => id).sort()

describe.each(['memory', 'durable'] as const)('in %s storage', (storage) => {
  it('a rolling release with close() keeps three voters, and pauses no write', async () => {
    await using world = new Deployment('rolling', { storage })
    for (const old of await world.found(3)) {
      const [next] = (await world.start(1)) as [Member]
      expect(await world.leaveAll([old])).toBeLessThan(1_000)
      expect(await world.timed(next.group.execute(old.name))).toBeLessThan(100)
      await world.pass(100)
      expect(votersOf(next)).toEqual(idsOf(world.running))
    }
    expect([world.lineages, world.warnings]).toEqual([1, []])
  })

  it('a rolling release that kills a replica every 3 s continues in one lineage', async () => {
    await using world = new Deployment('killed', { storage })
    for (const old of await world.found(3)) {
      const [next] = (await world.start(1)) as [Member]
      world.crash(old)
      await Promise.all([world.pass('3s'), world.run(next.group.execute(old.name, { timeout: '3s' }))])
      expect(votersOf(next)).toEqual(idsOf(world.running))
    }
    expect(world.lineages).toBe(1)
  })

  it('members that are closed together hand the group to the newcomers', async () => {
    await using world = new Deployment('blue/green', { storage })
    const blue = await world.found(3)
    const green = (await world.start(3)) as [Member, ...Member[]]
    expect(await world.leaveAll(blue)).toBeLessThan(1_000)
    expect(await world.timed(green[0].group.execute('second'))).toBeLessThan(100)
    await world.pass(100)
    expect([votersOf(green[0]), green[0].machine.lines, world.lineages, world.warnings]).toEqual([idsOf(green), ['first', 'second'], 1, []])
  })

  it('a leader of two that has handed over waits for its removal', async () => {
    await using world = new Deployment('scale down', { storage })
    const [leader, other] = (await world.found(2)) as [Member, Member]
    await world.leave(leader)
    expect(votersOf(other)).toEqual([other.id])
    expect(await world.timed(other.group.execute('second'))).toBeLessThan(100)
  })

  it('a learner that closes together with the only voter is not left with a vote', async () => {
    await using world = new Deployment('both', { storage })
    const [leader] = await world.found(1)
    const [leaver, stayer] = (await world.start(2)) as [Member, Member]
    await world.pass(100)
    await world.leaveAll([leader, leaver])
    expect([votersOf(stayer), world.lineages]).toEqual([[stayer.id], 1])
  })
})

describe('close()', () => {
  it.each([0, 1, 2])('of all durable members within 100 ms leaves the voters as they are: all but member %i resume', async (absent) => {
    await using world = new Deployment(`all ${absent}`, { storage: 'durable' })
    const members = await world.found(3)
    await world.start(1, { storage: 'memory' })
    const leaving = members.map(async (_, i) => {
      await world.pass(50 * i)
      await world.leave(members[(absent + 1 + i) % 3] as Member) // the absent member leaves last
    })
    expect(await world.timed(Promise.all(leaving))).toBeLessThan(500)
    const resumed = members.toSpliced(absent, 1)
    for (const member of resumed) await world.restart(member)
    const leader = await world.leader(resumed)
    await world.run(leader.group.execute('second'))
    expect([leader.machine.lines, world.lineages]).toEqual([['first', 'second'], 1])
  })

  it('does not wait for a commit that quorum makes impossible', async () => {
    await using world = new Deployment('quorum', { quorum: 3 })
    for (const member of await world.found(3)) expect(await world.leaveAll([member])).toBeLessThan(500)
  })

  it.each([
    ['30s', 200, []],
    [
      '1s',
      0,
      [expect.stringMatching(/work remaining: the state has not been fully replicated to .*; no member has taken over.*longer timeout/)],
    ],
  ] as const)('with a timeout of %s hands over %i lines of a state whose transfer takes 8 s', async (timeout, lines, warnings) => {
    await using world = new Deployment('transfer', { bandwidth: 250_000, retention: { entries: 4 } })
    const [old] = await world.found(1)
    for (let i = 1; i < 200; i++) await world.run(old.group.execute('x'.repeat(10_000)))
    await world.pass('1s')
    const next = await world.add()
    await world.run(next.group.when.leaderElected())
    expect(await world.timed(old.groups.close({ timeout }))).toBeLessThan(timeout === '1s' ? 3_100 : 15_000)
    expect([next.machine.lines.length, world.warnings]).toEqual([lines, warnings])
  })
})

describe('jobs that write once beside an observer', () => {
  it('each continue at once from the goodbye that the observer passes on, and leave it their write', async () => {
    await using world = new Deployment('jobs')
    const reader = await world.add({ preference: 'observer' })
    for (const line of ['a', 'b', 'c']) {
      const job = await world.add()
      await world.run(job.group.execute(line, { timeout: '6s' }))
      await world.leave(job)
    }
    await world.pass(100)
    expect(reader.machine.lines).toEqual(['a', 'b', 'c'])
  })

  it('wait for a killed one only for the rest of recoveryTimeout', async () => {
    await using world = new Deployment('killed job')
    await world.add({ preference: 'observer' })
    const job = await world.add()
    await world.run(job.group.execute('a'))
    await world.pass(100)
    world.crash(job)
    await world.pass('20s')
    const waited = await world.timed((await world.add()).group.execute('b', { timeout: '1m' }))
    expect(waited).toBeGreaterThan(10_000)
    expect(waited).toBeLessThan(17_000)
  })
})

it('a newcomer in memory does not take the place of a disk', async () => {
  await using world = new Deployment('disk', { storage: 'durable' })
  const [leader, stayer, leaver] = (await world.found(3)) as [Member, Member, Member]
  await world.start(1, { storage: 'memory' })
  await world.leave(leaver)
  await world.pass('30s')
  expect(votersOf(leader)).toEqual(idsOf([leader, stayer, leaver]))
})

it('a durable newcomer takes the place of a disk, although a member in memory has stayed longer', async () => {
  await using world = new Deployment('disks', { storage: 'durable' })
  const [leader, stayer, leaver] = (await world.found(3)) as [Member, Member, Member]
  await world.start(1, { storage: 'memory' })
  await world.pass('11s')
  await world.leave(leaver)
  const next = await world.start(1)
  await world.pass('1s')
  expect(votersOf(leader)).toEqual(idsOf([leader, stayer, ...next]))
})

it('a lone voter promotes newcomers early only in pairs, and only for a minute', async () => {
  await using world = new Deployment('pairs')
  const [leader, leaver] = (await world.found(2)) as [Member, Member]
  await world.leave(leaver)
  const pair = await world.start(1)
  await world.pass('1s')
  expect(votersOf(leader)).toEqual([leader.id])
  pair.push(...(await world.start(1)))
  await world.pass('1s')
  expect(votersOf(leader)).toEqual(idsOf([leader, ...pair]))
  await world.leaveAll(pair)
  await world.pass('61s')
  await world.start(2)
  await world.pass('1s')
  expect(votersOf(leader)).toEqual([leader.id])
})

it('learners that keep pace are promoted although they always lack hundreds of entries', async () => {
  await using world = new Deployment('load', { latency: { min: 100, max: 100 } })
  const [leader] = await world.found(1)
  await world.start(2)
  await world.pass('8s')
  for (let i = 0; i < 300; i++) {
    for (let j = 0; j < 20; j++) void leader.group.feed('x')
    await world.pass(10)
  }
  expect(votersOf(leader)).toEqual(idsOf(world.running))
})

describe('a newcomer', () => {
  it('joins the lineage of a bootstrap node that answers later than bootstrapDelay', async () => {
    await using world = new Deployment('slow', { consensus: { preset: 'fast', electionTimeout: '2s' }, latency: { min: 100, max: 100 } })
    await world.found(1)
    const { reply } = await world.run((await world.add()).group.execute('second'))
    expect([reply, world.lineages]).toEqual([2, 1])
  })

  it('founds a lineage within 10 s if a member in the catalog never answers', async () => {
    await using world = new Deployment('mute')
    const newcomer = await world.add()
    const mute = await world.world.endpoint('groups')
    world.world.pause(mute)
    newcomer.discovery.insert({ peerId: mute.id, addresses: mute.addresses, groups: [newcomer.group.id] })
    const waited = await world.timed(newcomer.group.when.online())
    expect(waited).toBeGreaterThan(9_000)
    expect(waited).toBeLessThan(11_000)
  })
})

/** Wraps a disk or file so that its calls wait for `gate()`. */
function gated<T extends object>(inner: T, gate: () => Promise<void> | undefined): T {
  return new Proxy(inner, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name)
      if (typeof value !== 'function') return value
      return async (...args: unknown[]) => {
        await gate()
        const result = (await value.apply(target, args)) as object
        return name === 'open' ? gated(result, gate) : result
      }
    },
  })
}

it('a leader whose disk hangs warns, and hands over', async () => {
  const repair = Promise.withResolvers<void>()
  const hung = new Set<string>()
  await using world = new Deployment('hang', {
    storage: ({ name, disk, endpoint }) =>
      fileLog('/log', { disk: gated<Disk>(disk.mount({ clock: endpoint.clock }), () => (hung.has(name) ? repair.promise : undefined)) }),
  })
  const [leader, follower] = (await world.found(3)) as [Member, Member]
  hung.add(leader.name)
  await world.run(follower.group.execute('second'))
  expect(await world.timed(follower.group.when.leaderChanged())).toBeLessThan(3_000)
  expect(world.warnings).toEqual([expect.stringMatching(/the store has not completed a write for \d+ ms/)])
  repair.resolve()
  await world.run(follower.group.execute('third'))
  await world.converged()
})

describe('the end of a process on the same machine', () => {
  /** Lets all endpoints see each other's processes, as on one machine. */
  function onOneMachine(world: Deployment): void {
    const endpoint = world.world.endpoint.bind(world.world)
    world.world.endpoint = async (...args) => {
      const watch =
        ([at = 0]: Uint8Array) =>
        () =>
          world.members[at]?.state === 'gone'
      return Object.assign(await endpoint(...args), { processes: { self: Uint8Array.of(world.members.length), watch } })
    }
  }

  it.each([
    ['follower', 1],
    ['leader', 2],
  ])('of the %s of two in memory ends the wait for it', async (role, lineages) => {
    await using world = new Deployment('watch')
    onOneMachine(world)
    const members = await world.found(2)
    const [victim, survivor] = (role === 'leader' ? members : members.toReversed()) as [Member, Member]
    world.crash(victim)
    expect(await world.timed(survivor.group.execute('second'))).toBeLessThan(3_000)
    expect(world.lineages).toBe(lineages)
  })

  it('proves nothing about a disk', async () => {
    await using world = new Deployment('watch disk', { storage: 'durable' })
    onOneMachine(world)
    const [leader, follower] = (await world.found(2)) as [Member, Member]
    world.crash(leader)
    await world.pass('45s')
    expect([follower.group.isOnline, world.lineages]).toEqual([false, 1])
  })
})
