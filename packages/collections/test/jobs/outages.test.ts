import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { idsOf, Manual, QueueWorld } from './kit.ts'

const IDS = Array.from('abcdefghi')
const SEGMENT_BYTES = 65_536

/** A service with the usual timing. Each of its replicas is a voter, and has a worker with as many places as there are `IDS`. */
class Service extends QueueWorld {
  replicas = []
  /** Called with the replica on which the job `poison` starts. */
  onPoison = () => {}

  constructor(seed, storage, options) {
    super(seed, { consensus: {}, ...options })
    this.storage = storage
  }

  /** The leader comes first in `replicas`. */
  async start(count = 3) {
    for (let i = 0; i < count; i++) this.#join(await this.node({ logger: this.logger }), this.sim.disk(`disk ${i}`))
    const votersOf = ({ queue }) => queue.group.members.value.filter(({ standing }) => standing === 'voter')
    await this.wait(() => this.replicas.every((replica) => votersOf(replica).length === count && replica.queue.isOnline))
    await this.pass(1_000)
    this.replicas.sort((a, b) => Number(b.queue.group.isLeader) - Number(a.queue.group.isLeader))
    return [...this.replicas]
  }

  kill(replica) {
    this.crash(replica.node)
    replica.disk.killAll()
    this.replicas = this.replicas.filter((other) => other !== replica)
  }

  /** Starts a killed replica on its disk, or a new one in memory. */
  async revive({ node, disk }) {
    return this.#join(await (this.storage === 'disk' ? this.restart(node) : this.node()), disk)
  }

  /** The attempts whose handlers run, as in `a2`. */
  get running() {
    const jobs = this.replicas.flatMap(({ manual }) => manual.started.map(({ job }) => job))
    return jobs.flatMap(({ id, attempt, signal }) => (signal.aborted ? [] : [`${id}${attempt}`])).sort()
  }

  async startJobs(options) {
    await this.add(this.replicas[0].queue, IDS, options)
    await this.wait(() => this.running.length === IDS.length)
    await this.pass(2_000)
  }

  #join(node, disk) {
    const storage =
      this.storage === 'disk'
        ? { storage: fileLog('/log', { disk: disk.mount({ clock: node.endpoint.clock }), segmentBytes: SEGMENT_BYTES }) }
        : {}
    const replica = { node, disk, queue: this.open(node, {}, storage), manual: new Manual() }
    const handler = (job) => {
      if (job.id === 'poison') this.onPoison(replica)
      return replica.manual.handler(job)
    }
    replica.queue.work(handler, { concurrency: IDS.length })
    this.replicas.push(replica)
    return replica
  }
}

const inAttempt = (attempt) => IDS.map((id) => id + attempt)
const HANGING = { writeLatency: Infinity }

// With two attempts, a single loss that counts would make a job suspect, so that it runs alone.
describe('an outage costs each job one attempt, and then all run at once:', () => {
  it.each([8_000, 25_000])('no network for %i ms', { tags: ['slow'] }, async (ms) => {
    await using world = new Service('network', 'disk', { attempts: 2 })
    const replicas = await world.start()
    await world.startJobs()
    for (const { node } of replicas.slice(1)) world.partition(node)
    await world.pass(ms)
    world.sim.heal()
    await world.wait(() => world.running.length === IDS.length, 20_000)
    expect(world.running).toEqual(inAttempt(2))
  })

  it('all disks hang', { tags: ['slow'] }, async () => {
    await using world = new Service('disks', 'disk', { attempts: 2 })
    const replicas = await world.start()
    await world.startJobs()
    for (const { disk } of replicas) disk.shape(HANGING)
    await world.pass(20_000)
    for (const { disk } of replicas) disk.shape({ writeLatency: 0 })
    await world.wait(() => world.running.length === IDS.length, 10_000)
    expect(world.running).toEqual(inAttempt(2))
  })

  it.each([2, 3])('%i of three replicas are killed', { tags: ['slow'] }, async (count) => {
    await using world = new Service('kills', 'disk')
    const victims = (await world.start()).slice(-count)
    await world.startJobs()
    for (const victim of victims) world.kill(victim)
    await world.pass(10_000)
    for (const victim of victims) await world.revive(victim)
    // These jobs are so many that the dead workers would get some.
    const later = Array.from('jklmnopqrstuvwx')
    await world.add(world.replicas[0].queue, later)
    await world.wait(() => world.running.length === IDS.length + later.length, 15_000)
    expect(world.running).toEqual([...inAttempt(2), ...later.map((id) => `${id}1`)])
  })
})

it('the jobs of a dead worker go to no other whose lease is running out', async () => {
  await using world = new QueueWorld('together', { consensus: {} })
  const [queue, manual] = [await world.queue(), new Manual()]
  const dying = [await world.observer({}), await world.observer({})].map((each) => world.nodeOf(each))
  for (const node of dying) world.open(node, {}, { preference: 'observer', leaseTimeout: '2s' }).work(manual.handler, { concurrency: 2 })
  await world.pass(100)
  await world.add(queue, ['a', 'b'])
  for (const node of dying) world.crash(node)
  await world.pass(5_000)
  expect(Array.from(queue.jobs(), ({ state, attempt }) => state + attempt)).toEqual(['waiting1', 'waiting1'])
})

describe.each([
  ['leader', 0],
  ['follower', 1],
])('the jobs of a %s', (_, place) => {
  it.each([
    ['is full', { size: 0 }, 10_000],
    // A follower works on for the 5 s after which its disk counts as hanging.
    ['hangs', HANGING, 15_000],
  ])('whose disk %s move with the end of its lease, and are not suspect', { tags: ['slow'] }, async (_, shape, ms) => {
    await using world = new Service('one disk', 'disk', { attempts: 2 })
    const victim = (await world.start())[place]
    await world.startJobs()
    victim.disk.shape(shape)
    void world.replicas[1 - place].queue.add('x'.repeat(SEGMENT_BYTES), { delay: '1d' }) // needs a new segment
    await world.pass(ms)
    expect(world.running).toEqual(IDS.map((id) => id + (victim.manual.ids.includes(id) ? 2 : 1)))
  })
})

describe('a job that crashes its process', () => {
  it.each([
    ['at once', 'memory', 3, 70_000, 1],
    ['at once', 'disk', 3, 30_000, 1],
    ['at once', 'memory', 5, 30_000, 1],
    ['late', 'memory', 3, 12_000, 3_000],
    ['late', 'disk', 3, 12_000, 3_000],
  ])('%s takes one voter at a time: %s, %i voters, each away for %i ms', { tags: ['slow'] }, async (_, storage, count, awayMs, crashMs) => {
    await using world = new Service('poison', storage)
    const [{ queue }] = await world.start(count)
    const crashes = []
    world.onPoison = (replica) =>
      world.sim.clock.after(crashMs, () => {
        world.kill(replica)
        crashes.push(count - world.replicas.length)
        if (crashes.length < 3) world.sim.clock.after(awayMs, () => void world.revive(replica))
      })
    await world.run(queue.add(0, { id: 'poison', delay: '1s' }))
    await world.wait(() => crashes.length === 3, 2 * awayMs + 40_000)
    expect(crashes).toEqual([1, 1, 1])
  })

  // The seeds choose the victim, and whether the new member leads afterwards.
  it.each([1, 3, 18, 19])(
    'waits for a voter that it has crashed just after a new member had joined, seed %i',
    { tags: ['slow'] },
    async (seed) => {
      await using world = new Service(`newcomer ${seed}`, 'memory')
      const [leader, , lost] = await world.start()
      world.kill(lost)
      await world.pass(30_000)
      let crashes = 0
      world.onPoison = (replica) => {
        crashes++
        world.sim.clock.after(1, () => world.kill(replica))
      }
      const { queue } = await world.revive(lost)
      await world.wait(() => queue.group.members.value.filter(({ standing }) => standing === 'voter').length === 3)
      leader.queue.add(0, { id: 'poison' }).catch(() => {})
      await world.pass(60_000)
      expect(crashes).toBe(1)
    },
  )

  it('waits for a leader that it has crashed before the others learnt of its start', { tags: ['slow'] }, async () => {
    await using world = new Service('poisoned leader', 'disk')
    const [leader, ...followers] = await world.start()
    for (const { node } of followers) world.sim.shapePath(leader.node.endpoint, node.endpoint, { latency: 20 })
    // Only the followers keep a job, so that the leader has the most free places.
    for (let n = 0; n < 3; n++) await world.run(leader.queue.add(0, { id: `${n}` }))
    await world.pass(6_000)
    await world.run(leader.queue.remove(leader.manual.started[0].job.id))
    const victims = []
    world.onPoison = (replica) => {
      victims.push(replica)
      world.sim.partition(replica.node.endpoint) // the commit index does not leave the process
      world.sim.clock.after(0, () => world.kill(replica))
    }
    leader.queue.add(0, { id: 'poison' }).catch(() => {})
    await world.pass(30_000)
    expect(victims.map((replica) => replica === leader)).toEqual([true])
  })
})

describe('an innocent job whose voter is gone for good runs again', () => {
  it.each([
    ['after memberGrace', 3, 2_000, 19_000],
    ['after memberGrace if the voter died before the assignment', 3, undefined, 19_000],
    ['within 5 min if it is suspect', 2, 2_000, 307_000],
  ])('%s', { tags: ['slow'] }, async (_, attempts, runsMs, ms) => {
    await using world = new Service('gone', 'disk', { attempts })
    const [{ queue }, victim] = await world.start()
    // Each job goes to the next worker, so that each starts one.
    if (runsMs === undefined) world.kill(victim)
    await world.add(queue, ['a', 'b', 'c'])
    const id = idsOf(queue).find((each) => queue.get(each).worker === victim.node.id)
    await world.pass(runsMs ?? 0)
    if (runsMs !== undefined) world.kill(victim)
    await world.pass(ms)
    expect(world.running).toContain(`${id}2`)
  })
})
