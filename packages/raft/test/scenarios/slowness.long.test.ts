import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { SimulatedGroup } from '../../src/testing/sim-group/cluster.ts'
import type { SimGroupOptions, SimMember } from '../../src/testing/sim-group/types.ts'
import { outcome } from '../group/world.ts'

/** A machine whose state is its last `SLOTS` commands, so that writes do not make it grow. */
class Ring {
  readonly name = 'ring'
  items: string[] = []

  apply(item: string): void {
    if (this.items.push(item) > SLOTS) this.items.shift()
  }
  query(): number {
    return this.items.length
  }
  snapshot(): string[] {
    return [...this.items]
  }
  install(items: string[]): void {
    this.items = [...items]
  }
}

type Member = SimMember<Ring>
const SLOTS = 40
const whyNotReady = ({ groups }: Member): string | undefined => groups.unready()[0]?.reason

/** A group on disks, with the default timing. */
class Service extends SimulatedGroup<Ring> {
  readonly warnings: string[]
  /** The members that have been unready during `write`. */
  readonly unready = new Set<string>()

  constructor(seed: string, options: Partial<SimGroupOptions<Ring>> = {}) {
    const warnings: string[] = []
    const warn = (...words: unknown[]): void => void warnings.push(format(...words))
    const logger: Logger = { debug: () => {}, info: () => {}, warn, error: warn }
    super({ seed, machine: () => new Ring(), consensus: {}, storage: 'durable', replicas: 3, endpoint: { logger }, ...options })
    this.warnings = warnings
  }

  /** Returns the leader first. */
  async found(): Promise<[Member, Member, Member]> {
    const members = [await this.add(), await this.add(), await this.add()]
    const leader = await this.settled()
    for (const { group } of members) await this.run(group.execute('first'))
    return [leader, ...members.filter((member) => member !== leader)] as [Member, Member, Member]
  }

  shapeLinks(member: Member, shape: { latency?: number; bandwidth?: number }): void {
    for (const other of this.running) if (other !== member) this.world.shapePath(member.endpoint, other.endpoint, shape)
  }

  /** Has the `writers` take turns at `burst` writes every 250 ms. Returns the ms of the slowest write. */
  async write(writers: readonly Member[], { seconds = 12, bytes = 10, burst = 1 } = {}): Promise<number> {
    const writes: Promise<number>[] = []
    for (let i = 0; i < 4 * seconds; i++) {
      const [{ group }, from] = [writers[i % writers.length]!, this.now]
      const write = async (): Promise<number> => ((await outcome(group.execute('x'.repeat(bytes)))) === 'done' ? this.now - from : Infinity)
      writes.push(...Array.from({ length: burst }, write))
      await this.pass(250)
      for (const member of this.running) if (whyNotReady(member) !== undefined) this.unready.add(member.name)
    }
    return Math.max(...(await this.run(Promise.all(writes))))
  }
}

describe.each(sized([2_000], [400, 800, 1_500, 2_000]))('with disk writes of %d ms', (writeLatency) => {
  it.each([
    { slow: [0, 1, 2], bytes: 10, burst: 1 },
    { slow: [0, 1, 2], bytes: 4_000, burst: 10 },
    { slow: [0], bytes: 10, burst: 1 },
    { slow: [1], bytes: 10, burst: 1 },
  ])('on members $slow, bursts of $burst take a few delays, and the leader and all readiness stay', async ({ slow, ...load }) => {
    await using service = new Service('slow disks')
    const members = await service.found()
    const { term } = members[0].group
    for (const at of slow) members[at]!.disk.shape({ writeLatency })
    expect(await service.write(members, load)).toBeLessThan(5 * writeLatency)
    expect([members[0].group.term, ...service.unready]).toEqual([term])
  })

  it('a killed leader is replaced in one election', async () => {
    await using service = new Service('slow votes')
    const [leader, ...others] = await service.found()
    const { term } = leader.group
    for (const { disk } of others) disk.shape({ writeLatency })
    service.crash(leader)
    expect(await service.write(others, { seconds: 1 })).toBeLessThan(3_000 + 5 * writeLatency)
    expect(others[0].group.term).toBe(term + 1)
  })
})

it('a vote counts although it takes longer than the election timeout', async () => {
  await using service = new Service('late votes')
  const [leader, ...others] = await service.found()
  for (const { disk } of others) disk.shape({ writeLatency: 3_000 })
  service.crash(leader)
  expect((await service.leader(others)).group.term).toBe(leader.group.term + 1)
})

it('with a latency of 2 s on all links, the group keeps its leader, serves strong queries, and survives a kill', async () => {
  await using service = new Service('slow links', { storage: 'memory' })
  const members = await service.found()
  for (const member of members) service.shapeLinks(member, { latency: 2_000 })
  await service.pass(60_000)
  const leader = await service.leader()
  const others = members.filter((member) => member !== leader)
  const [{ term }, committed] = [leader.group, leader.group.committed.value]
  expect(await service.write(members, { seconds: 6 })).toBeLessThan(10_000)
  await service.pass(4_000)
  expect([leader.group.term, leader.group.committed.value - committed]).toEqual([term, 24])
  const query = (timeout: number): Promise<string> =>
    service.run(outcome(others[0]!.group.query(undefined, { consistency: 'strong', timeout })))
  // The second query does not wait for the response to the first.
  expect([await query(500), await query(5_000)]).toEqual(['ERR_OFFLINE', 'done'])
  service.crash(leader)
  await service.until(() => others.every((member) => whyNotReady(member) === undefined && member.group.term > term), 'a leader', 30_000)
  expect(others[0]!.group.term).toBe(term + 1)
})

it.each(sized([450, 1_900], [300, 450, 990, 1_900]))(
  'with a latency of %d ms on all links, a write after a pause costs no election',
  async (latency) => {
    await using service = new Service(`pauses ${latency}`, { storage: 'memory' })
    const members = await service.found()
    for (const member of members) service.shapeLinks(member, { latency })
    await service.pass(60_000)
    const leader = await service.leader()
    const { term } = leader.group
    for (let i = 0; i < 20; i++) {
      await service.run(leader.group.execute('after a pause'))
      await service.pass(15_000 + 37 * i)
    }
    expect(leader.group.term).toBe(term)
  },
)

it('a slow link to one follower does not delay the failover', async () => {
  await using service = new Service('far observer', { storage: 'memory' })
  const [leader, ...others] = await service.found()
  const far = await service.add({ preference: 'observer' })
  await service.settled()
  service.shapeLinks(far, { latency: 2_000 })
  await service.pass(20_000)
  service.crash(leader)
  expect(await service.write(others, { seconds: 1 })).toBeLessThan(3_000)
})

describe('a member whose disk hangs', () => {
  it.each(['leader', 'follower'])('is not ready and sends no calls as a %s, until the disk responds', async (role) => {
    await using service = new Service('hang')
    const members = await service.found()
    const hung = members[role === 'leader' ? 0 : 1]
    const others = members.filter((member) => member !== hung)
    hung.disk.shape({ writeLatency: Infinity })
    expect(await service.write(others, { seconds: 6 })).toBeLessThan(1_000)
    const reason = /its store has not completed a write for \d+ s/
    expect([whyNotReady(hung), hung.group.status().missing]).toEqual([expect.stringMatching(reason), expect.stringMatching(reason)])
    expect(service.warnings.join()).toContain('the store has stopped completing writes')
    await expect(service.run(hung.group.execute('unsent'))).rejects.toMatchObject({ code: 'ERR_OFFLINE', message: reason })
    expect(others.map(whyNotReady)).toEqual([undefined, undefined])

    hung.disk.shape({})
    await service.until(() => whyNotReady(hung) === undefined, 'it is ready', 2_000)
    expect(await service.write([hung], { seconds: 1 })).toBeLessThan(1_000)
    expect(hung.machine.items).not.toContain('unsent')
  })

  it.each([0, 1])('leaves no member ready if the majority needs it (member %d)', async (at) => {
    await using service = new Service('needed')
    const members = await service.found()
    service.crash(members[2])
    members[at]!.disk.shape({ writeLatency: Infinity })
    void outcome(members[0].group.execute('stuck'))
    await service.until(() => service.running.every((member) => whyNotReady(member) !== undefined), 'none is ready', 10_000)
    members[at]!.disk.shape({})
    expect(await service.write(service.running, { seconds: 1 })).toBeLessThan(5_000)
  })
})

describe('a member behind a narrow link, with a state of 25 times the retention', () => {
  const [BYTES, RATE] = [10_000, 100_000]

  /** Leaves a follower behind, and then writes `share` of its link's rate until `isOver`. */
  async function chase(service: Service, share: number, how: string, isOver: (late: Member, leader: Member) => boolean): Promise<void> {
    const [leader, late] = await service.found()
    const heal = service.partition(late)
    await service.until(() => leader.group.bonds.value.length === 1, 'the bond has ended')
    for (let i = 0; i < SLOTS; i++) await service.run(leader.group.execute('x'.repeat(BYTES)))
    await service.pass(1_000)
    service.shapeLinks(late, { bandwidth: RATE })
    heal()
    if (how === 'restarted') await service.restart(late)
    for (const end = service.now + 60_000; !isOver(late, leader); await service.pass((1_000 * BYTES) / (share * RATE))) {
      if (service.now > end) throw new Error(`after 60 s: ${whyNotReady(late)}`)
      void outcome(leader.group.execute('x'.repeat(BYTES)))
    }
  }
  const retention = { bytes: (SLOTS * BYTES) / 25 }

  it.each([
    ['running', 'memory'],
    ['restarted', 'durable'],
  ] as const)('catches up with one snapshot at four fifths of the link, and is not ready meanwhile: %s, %s', async (how, storage) => {
    await using service = new Service('chase', { retention, storage })
    let hasFetched = false
    await chase(service, 0.8, how, (late, leader) => {
      hasFetched ||= whyNotReady(late)?.includes('fetching a snapshot') === true
      return hasFetched && whyNotReady(late) === undefined && leader.group.committed.value - late.group.position.value.index < 4
    })
    expect(service.warnings.join()).not.toMatch(/another snapshot|not catching up/)
  })

  it('reports that it cannot catch up if the writes exceed the link', async () => {
    await using service = new Service('in vain', { retention, storage: 'memory' })
    const cause = /another snapshot.*carries less than the group writes/
    await chase(service, 2, 'running', () => cause.test(service.warnings.join()))
  })
})

it('a follower that falls ever further behind in the log is not ready, and reports the cause', async () => {
  await using service = new Service('falling', { storage: 'memory' })
  const [leader, late] = await service.found()
  service.shapeLinks(late, { bandwidth: 40_000 })
  await service.write([leader], { seconds: 45, bytes: 20_000 })
  expect(whyNotReady(late)).toMatch(/\d+ log entries behind the leader/)
  expect(service.warnings.join()).toMatch(/not catching up.*carries less than the group writes/)
  await service.until(() => whyNotReady(late) === undefined, 'it is ready again')
})
