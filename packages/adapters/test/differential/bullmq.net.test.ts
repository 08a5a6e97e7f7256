import { simWorld } from '@mosaik/node/testing'
import { FlowProducer, Queue, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { bullmqBackend } from '../../src/bullmq.ts'
import { differential } from './driver.ts'

const HOUR = 3_600_000
/** Time passes in steps of 3 hours, so that no lifetime on Redis ends near a call. */
const HOURS = [1, 4, 7].map((hours) => hours * HOUR)
const STATES = ['waiting', 'prioritized', 'delayed', 'active', 'waiting-children', 'completed', 'failed']
const CUSTOM_IDS = ['a', 'b', 'c/d', 'e%2F', 'ü']
const ON_FAILURE = ['failParentOnFailure', 'continueParentOnFailure', 'ignoreDependencyOnFailure', 'removeDependencyOnFailure']
const SHORTEN = `for _, key in ipairs(redis.call('KEYS', ARGV[2])) do
  local left = redis.call('PTTL', key)
  if left > 0 then redis.call('PEXPIRE', key, left - ARGV[1]) end
end`

const world = simWorld({ seed: 1, latency: { min: 0.2, max: 1 } })
const nodes = []
beforeAll(async () => {
  while (nodes.length < 3) nodes.push(await world.node('app', { replicas: 3, logger: false, bootstrap: nodes[0]?.local.addresses ?? [] }))
  await world.run(Promise.all(nodes.map((node) => node.database('app').ready())))
  vi.useFakeTimers({ toFake: ['Date'] })
})
afterAll(() => (vi.useRealTimers(), world[Symbol.asyncDispose]()))

/** Returns the database with the wall clock that BullMQ has too. */
function withFakeDate(db) {
  const { clock, prng, logger } = db.endpoint
  const own = {
    now: () => Date.now(),
    monotonic: () => clock.monotonic(),
    after: (...args) => clock.after(...args),
    turn: (task) => clock.turn(task),
  }
  const endpoint = { clock: own, prng, logger }
  return new Proxy(db, { get: (_, key) => (key === 'endpoint' ? endpoint : (db[key]?.bind?.(db) ?? db[key])) })
}

const plain = (value) => (value === undefined ? undefined : JSON.parse(JSON.stringify(value)))
const sorted = (items) => items.map((item) => JSON.stringify(item)).sort()
const hoursOf = (ms) => (ms > 0 ? Math.round(ms / HOUR) : ms)

function shown(job) {
  return (
    job &&
    plain({ ...job.asJSON(), stacktrace: job.stacktrace?.length, delay: job.delay, priority: job.priority, parentKey: job.parentKey })
  )
}

/** The objects of one program. Producers, workers and flows use the three backends. */
async function open(stack, options, [first, second, third], run, shorten) {
  const opened = (each) => stack.adopt(each, () => run(each.close()))
  const queues = ['one', 'two'].map((name) => opened(new Queue(name, options, first)))
  const workerOf = (lockDuration) => (queue) =>
    opened(new Worker(queue.name, null, { ...options, lockDuration, stalledInterval: HOUR, metrics: { maxDataPoints: 3 } }, second))
  const [workers, mortals] = [queues.map(workerOf(100_000 * HOUR)), queues.map(workerOf(HOUR))]
  const flows = opened(new FlowProducer(options, third))
  await run(Promise.all(queues.map((queue) => queue.getVersion())))
  const lastEvents = queues.map(() => '0-0')
  const newEvents = async ({ backend }, i) => {
    await backend.publishEvent({ event: 'end' }, 10_000)
    const all = []
    while (all.at(-1)?.[1] !== 'end') {
      const [[, events]] = await backend.readEvents(lastEvents[i], 1_000)
      lastEvents[i] = events.at(-1)[0]
      all.push(...events.map(([, fields]) => fields))
    }
    return all.slice(0, -1)
  }
  return { queues, workers, mortals, flows, shorten, events: () => Promise.all(queues.map(newEvents)) }
}

/** Returns what a program can do. `n` is the index of a queue. */
function methodsOf({ queues, workers, mortals, flows, shorten }) {
  const onJob =
    (method) =>
    async (n, id, ...args) => {
      const job = await queues[n].getJob(id)
      return job && ((await method(job, ...args)) ?? null)
    }
  /** Calls `method` with an active job as its worker has it, and with its token. */
  const onActive =
    (method) =>
    async (n, index, isHolder, ...args) => {
      const active = await queues[n].getActive()
      const job = active[index % active.length] && (await workers[n].Job.fromId(workers[n], active[index % active.length].id))
      return job && ((await method(job, isHolder ? 'token' : 'other', ...args)) ?? null)
    }
  const pass = (ms) => (vi.setSystemTime(Date.now() + ms), shorten(ms))
  const next = (reply) => reply?.[1] || null
  let uniquePriority = 100
  return {
    add: async (n, data, opts) => (await queues[n].add('job', data, opts)).id,
    addBulk: async (n, all) => (await queues[n].addBulk(all.map((opts) => ({ name: 'bulk', data: {}, opts })))).map(({ id }) => id),
    addFlow: async (flow) => void (await flows.add(flow)),
    addChild: async (n, m, id, opts) => (await queues[n].add('child', {}, { ...opts, parent: { id, queue: queues[m].qualifiedName } })).id,
    take: async (n) => shown(await workers[n].getNextJob('token', { block: false })),
    complete: onActive(async (job, token, value, fetchNext) => next(await job.moveToCompleted(value, token, fetchNext))),
    fail: onActive(async (job, token, fetchNext) =>
      next(await job.moveToFailed(Object.assign(new Error('no'), { stack: 'x' }), token, fetchNext)),
    ),
    delay: onActive((job, token, ms) => job.moveToDelayed(Date.now() + ms, token)),
    // Redis orders the jobs that were put ahead of one priority by their ids.
    handBack: onActive(
      async (job, token) => (
        job.priority && (await job.changePriority({ priority: ++uniquePriority })),
        hoursOf(await job.moveToWait(token))
      ),
    ),
    awaitChildren: onActive((job, token) => job.moveToWaitingChildren(token)),
    extendLock: onActive((job, token) => job.extendLock(token, 100_000 * HOUR)),
    async stall(n) {
      const job = await mortals[n].getNextJob('lost', { block: false })
      const sweep = () => pass(3 * HOUR).then(() => mortals[n].backend.moveStalledJobsToWait())
      return [job?.id, await sweep(), await sweep()]
    },
    pass: () => pass(3 * HOUR).then(() => {}),
    retry: onJob((job, state, reset) => job.retry(state, { resetAttemptsMade: reset })),
    promote: onJob((job) => job.promote()),
    changeDelay: onJob((job, ms) => job.changeDelay(ms)),
    changePriority: onJob((job, priority, lifo) => job.changePriority({ priority: lifo && priority ? ++uniquePriority : priority, lifo })),
    updateData: onJob((job, data) => job.updateData(data)),
    updateProgress: onJob((job, progress) => job.updateProgress(progress)),
    log: onJob((job, row) => job.log(row)),
    clearLogs: onJob((job, kept) => job.clearLogs(kept)),
    logs: (n, id, ...range) => queues[n].getJobLogs(id, ...range),
    remove: (n, id, removeChildren) => queues[n].remove(id, { removeChildren }),
    removeUnprocessedChildren: onJob((job) => job.removeUnprocessedChildren()),
    removeChildDependency: onJob((job) => job.removeChildDependency()),
    dependencies: onJob(async (job) => {
      const { unprocessed, failed, ...others } = await job.getDependencies()
      return [unprocessed.sort(), failed.sort(), plain(others), await job.getDependenciesCount()]
    }),
    job: onJob(async (job) => [shown(job), await job.getState()]),
    ...queueMethodsOf(queues),
  }
}

function queueMethodsOf(queues) {
  const ids = async (n, state, ...range) => (await queues[n].getJobs([state], ...range)).map(({ id }) => id)
  return {
    list: async (n, state, ...range) => (state === 'waiting-children' ? (await ids(n, state)).sort() : await ids(n, state, ...range)),
    counts: async (n) => [await queues[n].getJobCounts(), await queues[n].getCountsPerPriority([0, 1, 2]), await queues[n].isMaxed()],
    pause: (n, isPaused) => (isPaused ? queues[n].pause() : queues[n].resume()),
    concurrency: (n, max) => (max ? queues[n].setGlobalConcurrency(max) : queues[n].removeGlobalConcurrency()).then(() => {}),
    limit: (n, max) => (max ? queues[n].setGlobalRateLimit(max, HOUR) : queues[n].removeGlobalRateLimit()).then(() => {}),
    limitTtl: async (n) => hoursOf(await queues[n].getRateLimitTtl()),
    clean: (n, ...args) => queues[n].clean(...args),
    drain: async (n, withDelayed) => void (await queues[n].drain(withDelayed)),
    retryJobs: (n, state) => queues[n].retryJobs({ state, count: 2 }),
    promoteJobs: (n) => queues[n].promoteJobs({ count: 2 }),
    metrics: async (n, state) => (({ count, data }) => [count, data])(await queues[n].getMetrics(state)),
    deduplicated: (n, id) => queues[n].getDeduplicationJobId(id),
    removeDeduplicationKey: (n, id) => queues[n].removeDeduplicationKey(id),
    upsertScheduler: async (n, id, rhythm, template) => (await queues[n].upsertJobScheduler(id, rhythm, template))?.id,
    removeScheduler: (n, id) => queues[n].removeJobScheduler(id),
    schedulers: async (n) => plain(await queues[n].getJobSchedulers()).sort((a, b) => a.key.localeCompare(b.key)),
  }
}

/** Returns each method's weight, and a function for its arguments. */
function callsOf({ below, pick }, hasSchedulers) {
  const [queue, flag] = [() => pick([0, 0, 0, 1]), () => below(2) === 0]
  const sometimes = (every, value) => (below(every) === 0 ? value : {})
  let added = 0
  const id = () => (below(3) === 0 ? pick(CUSTOM_IDS) : String(Math.max(1, added - below(12))))
  const keep = () => pick([true, 2, { age: 5 * 3_600 }, { age: 5 * 3_600, count: 1 }])
  const common = () => ({
    ...sometimes(4, { priority: 1 + below(2) }),
    ...sometimes(5, { delay: pick(HOURS) }),
    ...sometimes(5, { lifo: true }),
    ...sometimes(3, { attempts: 2, ...sometimes(2, { backoff: HOUR }) }),
    ...sometimes(4, { removeOnComplete: keep() }),
    ...sometimes(4, { removeOnFail: keep() }),
    ...sometimes(6, { keepLogs: 2 }),
  })
  const modes = [{}, { replace: true }, { extend: true }, { replace: true, extend: true }, { keepLastIfActive: true }]
  const deduplication = () => ({ id: pick(['x', 'y/z']), ...pick(modes), ...sometimes(2, { ttl: pick(HOURS) }) })
  const opts = () => (
    added++,
    { ...common(), ...sometimes(5, { jobId: pick(CUSTOM_IDS) }), ...sometimes(4, { deduplication: deduplication() }) }
  )
  const onFailure = () => sometimes(2, { [pick(ON_FAILURE)]: true })
  let flowJobs = 0
  const flow = (depth) => ({
    name: 'flow',
    queueName: pick(['one', 'one', 'two']),
    opts: { ...common(), delay: 0, jobId: below(3) === 0 ? pick(CUSTOM_IDS) : `f${++flowJobs}`, ...(depth > 0 && onFailure()) },
    ...(below(depth * 3 + 1) === 0 && depth < 2 && { children: Array.from({ length: 1 + below(2) }, () => flow(depth + 1)) }),
  })
  const job = () => [queue(), below(4) === 0 ? `f${Math.max(1, flowJobs - below(6))}` : id()]
  const active = () => [queue(), below(3), below(10) > 0]
  const range = () => [pick([0, 0, 1]), pick([-1, -1, 1, 2]), flag()]
  const rhythm = () =>
    pick([{ every: 2 * HOUR }, { every: 5 * HOUR, limit: 3 }, { every: 2 * HOUR, offset: 60_000 }, { pattern: '0 */5 * * *', tz: 'UTC' }])
  const finished = () => pick(['completed', 'failed'])
  return {
    add: [12, () => [queue(), { text: pick(['plain', 'line\nbreak', '😀']) }, opts()]],
    addBulk: [1, () => [queue(), [opts(), opts()]]],
    addFlow: [3, () => [flow(0)]],
    addChild: [2, () => [queue(), ...job(), { ...common(), ...onFailure() }]],
    take: [14, () => [queue()]],
    complete: [9, () => [...active(), pick([null, 1, { a: 'b' }]), flag()]],
    fail: [6, () => [...active(), flag()]],
    delay: [1, () => [...active(), pick(HOURS)]],
    handBack: [1, active],
    awaitChildren: [2, active],
    extendLock: [1, active],
    stall: [1, () => [queue()]],
    pass: [2, () => []],
    retry: [2, () => [...job(), finished(), flag()]],
    promote: [1, job],
    changeDelay: [1, () => [...job(), pick(HOURS)]],
    changePriority: [2, () => [...job(), below(3), flag()]],
    updateData: [1, () => [...job(), { n: below(9) }]],
    updateProgress: [1, () => [...job(), pick([50, { step: 2 }])]],
    log: [3, () => [...job(), `row ${below(99)}`]],
    clearLogs: [1, () => [...job(), below(2)]],
    logs: [2, () => [...job(), ...range()]],
    remove: [2, () => [...job(), flag()]],
    removeUnprocessedChildren: [1, job],
    removeChildDependency: [1, job],
    dependencies: [3, job],
    job: [5, job],
    list: [6, () => [queue(), pick(STATES), ...range()]],
    counts: [3, () => [queue()]],
    pause: [1, () => [queue(), below(4) === 0]],
    concurrency: [1, () => [queue(), pick([0, 0, 2])]],
    limit: [1, () => [queue(), pick([0, 0, 2])]],
    limitTtl: [1, () => [queue()]],
    clean: [
      1,
      () => [queue(), pick([0, 4 * HOUR]), pick([0, 2]), pick(['wait', 'prioritized', 'delayed', 'active', 'completed', 'failed'])],
    ],
    drain: [hasSchedulers ? 0 : 1, () => [queue(), flag()]],
    retryJobs: [1, () => [queue(), finished()]],
    promoteJobs: [1, () => [queue()]],
    metrics: [1, () => [queue(), finished()]],
    deduplicated: [1, () => [queue(), pick(['x', 'y/z'])]],
    removeDeduplicationKey: [1, () => [queue(), 'x']],
    upsertScheduler: [
      hasSchedulers ? 3 : 0,
      () => [queue(), pick(['s', 't']), rhythm(), pick([undefined, { name: 'n', data: { a: 1 }, opts: { priority: 1 } }])],
    ],
    removeScheduler: [hasSchedulers ? 1 : 0, () => [queue(), 's']],
    schedulers: [hasSchedulers ? 2 : 0, () => [queue()]],
  }
}

/** Redis visits the children of a job in the order of a hash table. */
const UNORDERED = new Set(['remove', 'removeUnprocessedChildren'])

differential('BullMQ', { seeds: sized(2, 200), calls: 250 }, async ({ seed, random, server: { path }, stack }) => {
  const connection = stack.adopt(new Redis({ path, maxRetriesPerRequest: null }), (client) => client.disconnect())
  const options = { connection, prefix: `seed${seed}` }
  const shorten = (ms) => connection.eval(SHORTEN, 0, ms, `${options.prefix}:*`)
  const backends = nodes.map((node) => bullmqBackend(withFakeDate(node.database('app')), { name: options.prefix }))
  let time = Date.UTC(2030, 0, 1, 0, 10)
  const sideOf = (program, run) => {
    const observed =
      ([name, method]) =>
      async (...args) => {
        vi.setSystemTime(time)
        const result = await run(method(...structuredClone(args)).catch(({ name: type, message, code }) => ({ type, message, code })))
        const events = await run(program.events())
        return { result, events: UNORDERED.has(name) ? events.map(sorted) : events }
      }
    return Object.fromEntries(Object.entries(methodsOf(program)).map((entry) => [entry[0], observed(entry)]))
  }
  const [directly, simulated] = [(promise) => promise, (promise) => world.run(promise)]
  const redis = sideOf(await open(stack, options, [], directly, shorten), directly)
  const mosaik = sideOf(await open(stack, options, backends, simulated, async () => {}), simulated)
  const hasSchedulers = seed % 2 === 0
  const calls = Object.entries(callsOf(random, hasSchedulers)).flatMap(([name, [weight, args]]) =>
    Array(weight).fill(() => [name, ...args()]),
  )
  vi.setSystemTime(time)
  return { redis, mosaik, settings: { hasSchedulers }, next: () => ((time = Date.now() + 1), random.pick(calls)()) }
})
