import { fileLog, type SnapshotItem } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import type { OpenOptions } from '../../src/index.ts'
import { workQueueMachine } from '../../src/kinds/work-queue/machine/machine.ts'
import { id, TestCopy } from '../machines/kit.ts'
import { fail, idsOf, Manual, type Queue, QueueWorld } from './kit.ts'

/** Gives a queue one job in each state, and a schedule. Returns the handler that runs the active job. */
async function fill(world: QueueWorld, queue: Queue): Promise<Manual> {
  const manual = new Manual()
  queue.work((job) => (job.id === 'completed' ? 'result' : job.id === 'failed' ? fail('no') : manual.handler(job)))
  await world.add(queue, ['completed', 'failed'], { attempts: 1 })
  await world.add(queue, ['active', 'waiting'], { key: 'key' })
  await world.add(queue, ['delayed'], { delay: '1m' })
  await world.run(queue.schedule('tick', { every: '90s' }, 'tick'))
  await world.wait(() => manual.ids.length === 1)
  return manual
}

/** Checks that a queue which `fill` has filled, and whose worker is gone, runs the remaining jobs. */
async function expectToContinue(world: QueueWorld, queue: Queue): Promise<void> {
  expect([queue.get('completed')?.result, queue.get('failed')?.error, queue.get('delayed')?.state]).toEqual(['result', 'no', 'delayed'])
  const started: unknown[] = []
  queue.work(({ data }) => void started.push(data), { concurrency: 4 })
  await world.wait(() => started.length === 4, 100_000)
  expect(started).toEqual(['active', 'waiting', 'delayed', 'tick'])
}

const LIMITS = { concurrency: 2, rateLimit: { max: 3, per: '10s' }, failedRetention: { age: '10m' } } as const

/** Gives a queue limits, a failed job, a job with a date and a pause. Returns a check that another queue has them all. */
async function restrict(world: QueueWorld, queue: Queue): Promise<(other: Queue) => Promise<void>> {
  const limited = world.open(world.nodeOf(queue), LIMITS)
  const worker = limited.work((job) => (job.id === 'failed' ? fail('no') : Promise.reject(job.postpone('1d'))))
  await world.add(queue, ['failed', 'postponed'], { attempts: 1 })
  await world.wait(() => queue.counts.failed === 1 && queue.counts.delayed === 1)
  await world.run(worker.close())
  const at = world.sim.clock.now() + 200_000
  await world.add(queue, ['dated'], { at: new Date(at) })
  await world.run(queue.pause())
  await world.add(queue, ['1', '2', '3', '4'])
  await world.pass(60_000)
  const jobs = [...queue.jobs()]
  expect(jobs[0]).toMatchObject({ stack: expect.stringContaining('kit.ts'), finishedAt: expect.any(Number) })
  return async (other) => {
    const manual = new Manual()
    other.work(manual.handler, { concurrency: 9 })
    await world.pass(1_000)
    expect([other.isPaused, ...other.jobs()]).toEqual([true, ...jobs])
    await world.run(other.resume())
    await world.pass(1_000)
    expect(manual.ids).toEqual(['1', '2'])
    for (const { resolve } of manual.started) resolve(0)
    await world.pass(1_000)
    expect(manual.ids).toEqual(['1', '2', '3'])
    await world.wait(() => other.get('dated')?.state !== 'delayed', 200_000)
    expect(world.sim.clock.now() - at).toSatisfy((late) => late >= 0 && late < 2_000)
    await world.wait(() => other.counts.failed === 0, 600_000)
  }
}

describe('limits, times, stacks, dates and a pause', () => {
  it.each(sized([4], [4, 4_096]))('outlast a restart from a disk, with a log of %i entries', { tags: ['slow'] }, async (entries) => {
    await using world = new QueueWorld('limits on disk')
    const disk = world.sim.disk('disk')
    const stored = () => ({ storage: fileLog('/log', { disk: disk.mount({ clock: world.sim.clock }) }), retention: { entries } })
    const before = await world.queue({}, stored())
    const expectKept = await restrict(world, before)
    world.crash(world.nodeOf(before))
    disk.cutPower()
    const after = world.open(await world.restart(world.nodeOf(before)), {}, stored())
    await world.run(after.when.online())
    await expectKept(after)
  })

  it('reach a new member in a snapshot', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('limits in a snapshot')
    const first = await world.queue({}, { retention: { entries: 2 } })
    const expectKept = await restrict(world, first)
    const second = await world.queue()
    expect(world.metric(second, 'syncs_started')).toBe(1)
    await world.run(world.nodeOf(first).collections.close())
    await expectKept(second)
  })

  it('are restored from a backup', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('limits in a backup')
    const first = await world.queue()
    const expectKept = await restrict(world, first)
    const other = await world.queue({ version: 2 })
    await world.run(other.restoreItems([...first.replica.machine.source().items()], true))
    await expectKept(other)
  })
})

describe('a queue', () => {
  it.each([4, 4_096])('continues from its disk after a crash, with a log of %i entries', { tags: ['slow'] }, async (entries) => {
    await using world = new QueueWorld('disk')
    const disk = world.sim.disk('disk')
    const stored = (): OpenOptions => ({
      storage: fileLog('/log', { disk: disk.mount({ clock: world.sim.clock }) }),
      retention: { entries },
    })
    const before = await world.queue({}, stored())
    await fill(world, before)
    await world.pass(20_000)
    world.crash(world.nodeOf(before))
    disk.cutPower()
    const after = world.open(await world.restart(world.nodeOf(before)), {}, stored())
    await world.run(after.when.online())
    await expectToContinue(world, after)
  })

  it('continues on a member that got it in a snapshot', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('snapshot')
    const first = await world.queue({}, { retention: { entries: 2 } })
    await fill(world, first)
    await world.pass(10_000)
    const second = await world.queue()
    expect([...second.jobs()]).toEqual([...first.jobs()])
    expect(world.nodeOf(second).endpoint.metrics.text()).toMatch(/collections_syncs_started\{.*\} 1/)
    await world.run(first.close())
    await expectToContinue(world, second)
  })

  it('is restored from the items of a snapshot, in place of what it had', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('restore')
    const saved = new TestCopy(workQueueMachine({ id }))
    const [lease, retention] = ['0'.repeat(16), [9, 999, 999_999]]
    const spec = (data: string, key?: string): unknown => ({ data, key, priority: 0, attempts: 3, backoff: undefined })
    for (const name of ['completed', 'failed']) saved.write('add', name, spec(name), 0, 9, retention)
    for (const name of ['active', 'waiting']) saved.write('add', name, spec(name, 'key'), 0, 9, retention)
    saved.write('add', 'delayed', spec('delayed'), 60_000, 9, retention)
    saved.write('schedule', 'tick', { repeat: { every: '90s' }, interval: 90_000 }, spec('tick'), 9, retention)
    saved.write('~open', lease, 'peer', 6_000)
    saved.write('work', lease, lease, 3)
    saved.write('report', lease, [['completed', 1, 'complete', ['result']], ['failed', 2, 'fail', 'no', null]], retention) // prettier-ignore
    const queue = (await world.queue()) as Queue & { restoreItems(items: readonly SnapshotItem[], isFirst: boolean): Promise<unknown> }
    await world.add(queue, ['old'])
    await world.run(queue.schedule('old', { every: '1s' }, 'old'))
    for (const [i, item] of saved.items().entries()) await world.run(queue.restoreItems([item], i === 0))
    expect(idsOf(queue)).toEqual(['completed', 'failed', 'active', 'waiting', 'delayed'])
    const malformed: SnapshotItem = [Buffer.from('tx'), Uint8Array.of(1)]
    await expect(world.run(queue.restoreItems([malformed], true))).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
    await expectToContinue(world, queue)
  })
})

describe('a fork', () => {
  /** Cuts one of three voters off, and waits until it has a lineage of its own. That lineage ends in the merge. */
  async function fork(world: QueueWorld, [leader, , alone]: readonly Queue[]): Promise<() => Promise<void>> {
    await world.level(leader!, alone!)
    const heal = world.partition(world.nodeOf(alone!))
    await world.wait(() => alone!.isOnline && alone!.group.lineage !== leader!.group.lineage)
    return async () => {
      const { lineage } = leader!.group
      heal()
      await world.together(leader!, alone!)
      await world.pass(500)
      expect(alone!.group.lineage).toBe(lineage)
      expect([...alone!.jobs()]).toEqual([...leader!.jobs()])
    }
  }

  it('keeps the limits, times, stacks, dates and the pause of the side that ends', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('limits in a merge')
    const queues = await world.voters()
    const merge = await fork(world, queues)
    const expectKept = await restrict(world, queues[2])
    await merge()
    await expectKept(queues[0])
  })

  it('ends a pause that one side has ended', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('resumed')
    const queues = await world.voters()
    await world.run(queues[0].pause())
    const merge = await fork(world, queues)
    await world.run(queues[2].resume())
    await merge()
    expect(queues.map(({ isPaused }) => isPaused)).toEqual([false, false, false])
  })

  it('ends with the jobs and schedules of both sides, even above the capacity', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('union', { capacity: 4 })
    const queues = await world.voters()
    const [ours, , theirs] = queues
    await world.add(ours, ['removed there', 'removed here'])
    const merge = await fork(world, queues)
    await world.run(Promise.all([ours.remove('removed here'), theirs.remove('removed there')]))
    await world.add(ours, ['both', 'ours 1', 'ours 2'])
    await world.add(theirs, ['z', 'both'])
    await world.add(theirs, ['a'], { delay: '1m' })
    await world.run(theirs.schedule('tick', { every: '90s' }, 'tick'))
    const result = theirs.result('a')
    await merge()
    expect(idsOf(ours)).toEqual(['both', 'ours 1', 'ours 2', 'z', 'a'])
    const started: unknown[] = []
    ours.work(({ data }) => started.push(data))
    expect(await world.run(result)).toBe(5)
    await world.wait(() => started.includes('tick'))
  })

  it('keeps a job that was added again, unless the other side has also added or retried its id', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('again', { attempts: 1 })
    const queues = await world.voters()
    const [ours, , theirs] = queues
    const failing = ours.work(({ id }) => id.startsWith('completed') || fail('no'))
    await world.add(ours, ['completed here', 'completed there', 'retried', 'twice'])
    await world.wait(() => ours.counts.failed === 2)
    await world.run(failing.close())
    const merge = await fork(world, queues)
    await world.run(Promise.all([ours.retry('retried'), ours.remove('twice'), ours.add('twice', { id: 'twice' })]))
    const completing = ours.work(() => {})
    await world.wait(() => ours.counts.completed === 4)
    await world.run(completing.close())
    for (const [queue, name] of [[ours, 'completed here'], [theirs, 'completed there'], [theirs, 'retried'], [theirs, 'twice']] as const)
      await world.run(Promise.all([queue.remove(name), queue.add(name, { id: name })])) // prettier-ignore
    await merge()
    expect([idsOf(ours, 'waiting'), idsOf(ours, 'completed')]).toEqual([
      ['completed here', 'completed there'],
      ['retried', 'twice'],
    ])
  })

  it('takes a job that was added again with the same data, and then retried, for the earlier one', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('retried', { attempts: 1 })
    const queues = await world.voters()
    const [ours, , theirs] = queues
    await world.add(ours, ['job'])
    const merge = await fork(world, queues)
    let runs = 0
    ours.work(() => ++runs)
    await world.run(Promise.all([theirs.remove('job'), theirs.add('job', { id: 'job' })]))
    const failing = theirs.work(() => fail('no'))
    await world.wait(() => theirs.counts.failed === 1 && ours.counts.completed === 1)
    await world.run(failing.close())
    await world.run(theirs.retry('job'))
    await merge()
    expect([ours.get('job')?.state, runs]).toEqual(['completed', 1])
  })

  it("keeps what either side has completed, and aborts the ended side's attempts", { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('completed')
    const queues = await world.voters()
    const [[ours, , theirs], here, there] = [queues, new Manual(), new Manual()]
    await world.add(ours, ['here', 'there', 'both', 'neither'])
    const merge = await fork(world, queues)
    await world.add(theirs, ['only there'])
    ours.work(here.handler, { concurrency: 5 })
    theirs.work(there.handler, { concurrency: 5 })
    await world.wait(() => here.ids.length === 4 && there.ids.length === 5)
    const aborted = ['here', 'neither', 'only there'].map((name) => there.of(name).job.signal)
    for (const name of ['here', 'both']) here.of(name).resolve('ours')
    for (const name of ['there', 'both']) there.of(name).resolve('theirs')
    await world.pass(100)
    await merge()
    expect(Array.from(ours.jobs(), ({ state, attempt, result }) => result ?? `${state} ${attempt}`)).toEqual([
      'ours',
      'theirs',
      'ours',
      'active 1',
      'active 1',
    ])
    expect(aborted.map(({ reason }) => (reason as { code?: string })?.code)).toEqual(Array(3).fill('ERR_LEASE_LOST'))
    expect([here.abortOf('there'), here.abortOf('neither')]).toEqual(['ERR_LEASE_LOST', undefined])
  })
})
