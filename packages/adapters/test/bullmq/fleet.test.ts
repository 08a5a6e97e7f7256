import { defineMap } from '@mosaik/node'
import { expect, it } from 'vitest'
import { onService } from '../service.ts'
import { emitted, jobsOf, programOn } from './program.ts'

/** Runs `test` with three replicas that run no program, and a queue on a client. `pod` starts a further client. */
const inFleet = (test) =>
  onService({ replicas: 3 }, async (service) => {
    const pod = async () => {
      const node = await service.start({ client: true })
      return Object.assign(programOn(node), { node })
    }
    const workers = async (count, handler, settings?) => {
      const pods = []
      while (pods.length < count) {
        const [each, i] = [await pod(), pods.length]
        await each.worker((job) => handler(job, i), settings).waitUntilReady()
        await service.pass(20)
        pods.push(each)
      }
      return pods
    }
    const until = async (holds) => {
      while (!holds()) await service.pass(1)
    }
    await service.nodes[0].database('app').group.members.until((all) => all.every(({ standing }) => standing === 'voter'))
    const leader = service.nodes.find((node) => node.database('app').group.isLeader)
    const web = await pod()
    const queue = web.queue()
    await queue.getVersion()
    await test({ ...service, pod, workers, until, leader, web, queue })
  })

it(
  'idle workers take turns, a job costs three entries, and no client holds a collection',
  { tags: ['slow'] },
  inFleet(async ({ workers, queue, web, leader, pass, logged }) => {
    const [turns, db] = [[], leader.database('app')]
    const pods = await workers(4, async (_, i) => void turns.push(i))
    const first = db.version.index
    for (let n = 0; n < 12; n++) await queue.add('job', {}).then(() => pass(30))
    expect(turns).toEqual([0, 1, 2, 3, 0, 1, 2, 3, 0, 1, 2, 3])
    expect(db.version.index - first).toBeLessThanOrEqual(3 * 12 + 3) // a renewal and its ticks
    expect([[web, ...pods].flatMap((each) => each.db.describe()), logged]).toEqual([[], []])
  }),
)

it(
  'eight workers finish a backlog as fast as each can work',
  { tags: ['slow'] },
  inFleet(async ({ workers, queue, world, pass, until }) => {
    let done = 0
    await workers(8, () => pass(20).then(() => done++))
    const began = world.now
    await queue.addBulk(jobsOf(80))
    await until(() => done === 80)
    expect(world.now - began).toBeLessThan(10 * 26)
  }),
)

it(
  'idle workers share a burst',
  { tags: ['slow'] },
  inFleet(async ({ workers, queue, pass, world, leader }) => {
    const taken = [0, 0, 0]
    const pods = await workers(3, (_, i) => (taken[i]++, pass(1_000)), { concurrency: 50 })
    for (const { node } of pods) world.shapePath(node, leader, { latency: 1 })
    await queue.addBulk(jobsOf(30))
    await pass(100)
    expect([await queue.getActiveCount(), Math.max(...taken) <= 12]).toEqual([30, true])
  }),
)

it(
  'the turn of a worker that does not respond passes to the next, and a lost worker leaves the list',
  { tags: ['slow'] },
  inFleet(async ({ workers, queue, world, pass }) => {
    const turns = []
    const [first] = await workers(2, async (job, i) => void turns.push([i, job.attemptsStarted]))
    expect(await queue.getWorkersCount()).toBe(2)
    world.pause(first.node)
    await queue.add('job', {})
    await pass(150)
    expect(turns).toEqual([[1, 1]])
    world.crash(first.node)
    await pass(20_000)
    expect(await queue.getWorkersCount()).toBe(1)
  }),
)

it(
  'calls whose leader dies between their commit and its reply get their results, and run once',
  inFleet(async ({ web, queue, world, leader, nodes }) => {
    const worker = web.worker(null)
    await worker.waitUntilReady()
    await queue.add('first', 'large data')
    void programOn(leader)
      .map.when.updated()
      .then(() => world.vanish(leader))
    const began = world.now
    const [added, taken, count] = await Promise.all([queue.add('second', {}), worker.getNextJob('token'), queue.getCompletedCount()])
    expect([added.id, taken.data, count, world.now - began > 20]).toEqual(['2', 'large data', 0, true])
    expect([await queue.getWaitingCount(), await queue.getActiveCount(), await queue.getWorkersCount()]).toEqual([1, 1, 1])
    const receipts = nodes
      .find((node) => node !== leader)
      .database('app')
      .reader(defineMap('bullmq.receipts'))
    expect([receipts.size, [...receipts.values()].join().includes('large data')]).toEqual([1, false])
  }),
)

it(
  'a new process removes the receipts that have expired',
  inFleet(async ({ pod, leader, world }) => {
    const receipts = leader.database('app').writer(defineMap('bullmq.receipts'))
    for (const minutes of [19, 21]) await receipts.set(`${minutes}`, `[1,${world.clock.now() - 60_000 * minutes},{}]`)
    await (await pod()).queue().add('job', {})
    expect([receipts.has('19'), receipts.has('21'), receipts.size]).toEqual([true, false, 3])
  }),
)

it(
  'a handler reads the row that was stored before its job, also while its copy loads',
  { tags: ['slow'] },
  inFleet(async ({ pod, web, queue, nodes, world }) => {
    const rows = web.db.writer(defineMap('rows'), { copy: false })
    const place = (id) => rows.set(id, new Uint8Array(id === 0 ? 500_000 : 1)).then(() => queue.add('job', id))
    await place(0)
    const machine = await pod()
    for (const node of nodes) world.shapePath(machine.node, node, { latency: 0.2, bandwidth: 1_000_000 })
    const [copy, seen] = [machine.db.reader(defineMap('rows')), []]
    const worker = machine.worker(async ({ data }) => void seen.push(await Promise.try(() => copy.has(data)).catch(String)))
    await emitted(worker, 'completed')
    for (let id = 1; id < 10; id++) await Promise.all([place(id), emitted(worker, 'completed')])
    expect(seen).toEqual(Array(10).fill(true))
  }),
)

it.each([-8_000, 8_000])("a delay lasts as long as asked although the producer's clock is %d ms off", (ms) =>
  inFleet(async ({ pod, web, queue, world }) => {
    const worker = (await pod()).worker(async () => {})
    await worker.waitUntilReady()
    world.stepClock(web.node, ms)
    const began = world.now
    await Promise.all([
      queue.add('job', {}, { delay: 3_000, timestamp: Math.floor(web.db.endpoint.clock.now()) }),
      emitted(worker, 'active'),
    ])
    expect(world.now - began).toBeCloseTo(3_000, -2)
  })(),
)

it(
  'a time that is not finite is refused, and changes nothing',
  { tags: ['slow'] },
  inFleet(async ({ web, queue }) => {
    const [delayed] = await queue.addBulk([...jobsOf(1, {}, { delay: 1e15 }), ...jobsOf(1)])
    const active = await web.worker(null).getNextJob('token')
    const calls = [
      () => queue.add('job', {}, { delay: Infinity }),
      () => queue.addBulk([...jobsOf(300), ...jobsOf(1, {}, { delay: NaN })]),
      () => queue.add('job', {}, { deduplication: { id: 'a', ttl: NaN } }),
      () => delayed.changeDelay(NaN),
      () => active.moveToDelayed(Infinity, 'token'),
      () => active.extendLock('token', NaN),
      () => queue.rateLimit(NaN),
      () => queue.setGlobalRateLimit(1, Infinity),
      () => queue.upsertJobScheduler('s', { every: Infinity }),
      () => queue.upsertJobScheduler('s', { every: 1_000, startDate: '31.12.2027' }),
      () => queue.clean(NaN, 0, 'delayed'),
    ]
    for (const call of calls) await expect(call()).rejects.toThrow('must be a finite number')
    expect(await queue.getJobCounts('delayed', 'active', 'waiting')).toMatchObject({ delayed: 1, active: 1, waiting: 0 })
  }),
)

it(
  'a worker that has dropped a copy takes no job until the copy is back',
  { tags: ['slow'] },
  inFleet(async ({ start, web, queue, pass }) => {
    const machine = programOn(await start({ client: true, memoryLimit: '1MiB' }))
    const [rows, copy] = [web.db.writer(defineMap('rows'), { copy: false }), machine.db.reader(defineMap('rows'))]
    const worker = machine.worker(async ({ data }) => (data === 'grow' ? void (await rows.set(0, new Uint8Array(2 ** 21))) : copy.size))
    await queue.addBulk([...jobsOf(1, 'grow'), ...jobsOf(3)])
    await pass(3_000)
    expect(await queue.getJobCounts()).toMatchObject({ completed: 1, waiting: 3 })
    await Promise.all([rows.clear(), emitted(worker, 'completed', 3)])
  }),
)

it(
  'a lock is renewed while a copy lags, and a job that cannot start in time goes back',
  { tags: ['slow'] },
  inFleet(async ({ pod, web, queue, nodes, world }) => {
    const machine = await pod()
    const [copy, worker] = [machine.db.reader(defineMap('rows')), machine.worker(null, { lockDuration: 8_000 })]
    await queue.addBulk(jobsOf(2))
    const job = await worker.getNextJob('token')
    for (const node of nodes) world.shapePath(machine.node, node, { bandwidth: 125_000 })
    await web.db.writer(defineMap('rows'), { copy: false }).set(0, new Uint8Array(5_000_000))
    expect([await job.extendLock('token', 60_000), await worker.getNextJob('other'), copy.size]).toEqual([1, undefined, 0])
    expect(await queue.getJobCounts()).toMatchObject({ active: 1, waiting: 1 })
  }),
)
