import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { defineMap, type MapWriter } from '@mosaik/node'
import type { Opener } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import type { CoordinationMember } from '../harness/member.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import type { CoordinationRun } from '../harness/run.ts'
import { StoredQueue } from './layout.ts'

// BullMQ itself uses the real clock. So this workload calls the backend as BullMQ's Queue, Worker and FlowProducer do.

const RULES = {
  'no-job-is-lost': 'every acknowledged job is completed (docs/adapters/bullmq.md)',
  'parents-wait': 'a parent starts only after all its children have completed (docs/adapters/bullmq.md)',
  'completed-once': 'with a quorum, or without a fork, no job is completed twice (docs/adapters/bullmq.md)',
  'started-once': 'with a quorum, or without a fork, no attempt of a job starts twice (docs/protocol/bullmq.md)',
  'schedules-continue': 'a scheduler always has an upcoming job (docs/adapters/bullmq.md)',
  'closes-drain': 'a closing node takes no job, and its running jobs report (docs/adapters/bullmq.md)',
  'derived-entries': "a queue's ids, places and counts follow from its jobs (docs/protocol/bullmq.md)",
} as const
const COUNTS = [
  'jobs',
  'flows',
  'completions',
  'runs with programs on replicas',
  'stalled jobs',
  'scheduled jobs',
  'repairs',
  'changed ids',
  'reports in a close',
] as const

type Run = CoordinationRun<keyof typeof RULES, (typeof COUNTS)[number]>
type Entries = MapWriter<string, string>
type Member = CoordinationMember<Entries>
type Backend = ReturnType<ReturnType<typeof bullmqBackend>>
type JobJson = Parameters<Backend['addJob']>[0]

const QUEUES = ['mail', 'report'] as const
const WORKER = { lockDuration: 4_000, stalledInterval: 3_000, maxStalledCount: 1_000, removeOnComplete: { count: 4 } }
/** Only a worker whose tokens begin with a UUID takes several jobs at once. */
const WORKER_ID = '00000000-0000-0000-0000-000000000000'
const EVERY_MS = 5_000
/** The time for which all processes choose the same `jobId`, ms. It is long enough for both sides of a fork to meet in it. */
const SAME_ID_MS = 10_000

/** What the oracle knows of a job. The job's data is its `tag`. */
interface Fate {
  readonly tag: string
  readonly calledAt: number
  /** Whether several jobs may have the tag, because it is a `jobId` or a deduplication id. */
  readonly isShared: boolean
  readonly children: Fate[]
  id?: string
  acknowledgedAt?: number
  /** Number of completions that are under way, or have an unknown outcome. */
  possibleCompletions: number
  completedAt?: number
  /** When each attempt has started, by its number. */
  readonly starts: Map<unknown, number>
}

class BullmqWorkload implements KindWorkload<Entries> {
  readonly #run: Run
  /** Whether the replicas run producers and workers too. Otherwise they are like `mosaik serve`. */
  readonly #isEverywhere: boolean
  readonly #fates = new Map<string, Fate>()
  readonly #checked = new Set<string>()
  /** The attempts that have not reported while their process ran. */
  readonly #attempts = new Set<{ readonly member: Member; readonly data: string; readonly startedAt: number }>()
  #scheduledAt: number | undefined
  #tokens = 0
  /** The last result of `unfinished`, and its version. */
  #left: { readonly at: string; readonly work: string | undefined } | undefined

  constructor(run: Run) {
    this.#run = run
    this.#isEverywhere = run.draw.under('roles').chance(0.3)
    run.count('runs with programs on replicas', Number(this.#isEverywhere))
  }

  open(open: Opener, copy: boolean): Entries {
    return open(defineMap<string, string>('bullmq'), { copy })
  }

  start(member: Member): void {
    const factory = bullmqBackend(member.network.database('shop'))
    if (!member.isClient && !this.#isEverywhere) return
    const open = (name: string, isWorker: boolean): Backend =>
      factory(name, { connection: {}, ...WORKER }, { withBlockingConnection: isWorker })
    const queues = QUEUES.map((name) => open(name, false))
    member.repeat(1_200, () => this.#add(member, member.draw.pick(queues)))
    member.repeat(3_500, () => this.#addFlow(member, queues[0] as Backend))
    member.spawn(() => this.#declare(member, queues))
    for (const worker of QUEUES.map((name) => open(name, true))) {
      member.spawn(() => this.#work(member, worker, queues.find(({ qualifiedName }) => qualifiedName === worker.qualifiedName) as Backend))
      member.spawn(async () => {
        for (; member.isRunning; await member.sleep(WORKER.stalledInterval))
          this.#run.count('stalled jobs', (await worker.moveStalledJobsToWait().catch(excused))?.length ?? 0)
      })
    }
  }

  async #declare(member: Member, queues: readonly Backend[]): Promise<void> {
    for (const queue of queues) await member.call('settings', () => queue.setQueueMeta({ 'opts.maxLenEvents': 10 }))
    if (this.#scheduledAt !== undefined) return
    const upsert = (): Promise<unknown> =>
      (queues[1] as Backend).addJobScheduler('tick', 0, '"tick"', {}, { name: 'tick', every: EVERY_MS }, {})
    if ((await member.call('scheduler', upsert)).type === 'returned') this.#scheduledAt ??= this.#run.now
  }

  #newJob(member: Member, more: Partial<JobJson> = {}, sharedTag?: string): [Fate, JobJson] {
    const { draw, endpoint } = member
    const tag = sharedTag ?? `job ${this.#fates.size}`
    const fate = this.#fates.get(tag) ?? {
      tag,
      calledAt: this.#run.now,
      isShared: sharedTag !== undefined,
      children: [],
      possibleCompletions: 0,
      starts: new Map(),
    }
    this.#fates.set(tag, fate)
    const opts = { priority: draw.pick([0, 0, 1]), delay: draw.pick([0, 0, 1_000, 20_000]), ...more.opts }
    return [fate, { name: 'job', data: JSON.stringify(tag), timestamp: Math.floor(endpoint.clock.now()), ...more, opts } as JobJson]
  }

  async #add(member: Member, queue: Backend): Promise<void> {
    const kind = member.draw.pick(['plain', 'plain', 'plain', 'jobId', 'deduplicated'])
    const shared = `${kind} ${queue.qualifiedName.slice(-4)} ${Math.floor(this.#run.now / SAME_ID_MS)}`
    const opts = kind === 'deduplicated' ? { deduplication: { id: shared, keepLastIfActive: true } } : {}
    const [fate, job] = this.#newJob(member, { opts }, kind === 'plain' ? undefined : shared)
    const end = await member.call(`add ${fate.tag}`, () => queue.addJob(job, kind === 'jobId' ? shared : ''))
    if (end.type !== 'returned') return
    Object.assign(fate, { id: end.value, acknowledgedAt: this.#run.now })
    this.#run.count('jobs')
  }

  /** The children have generated ids, as those that a running job adds. */
  async #addFlow(member: Member, backend: Backend): Promise<void> {
    const [fate, jobData] = this.#newJob(member, { opts: { delay: 0 } })
    const root = {
      prefix: 'bull',
      queueName: member.draw.pick(QUEUES),
      jobId: fate.tag,
      jobData,
      parentKeyOpts: { addToWaitingChildren: true },
    }
    const children = [0, 1].map(() => {
      const [child, childData] = this.#newJob(member, { parent: { id: root.jobId, queueKey: `bull:${root.queueName}` } })
      fate.children.push(child)
      return { prefix: 'bull', queueName: member.draw.pick(QUEUES), jobId: '', jobData: childData, parentKeyOpts: {} }
    })
    if ((await member.call(`flow ${fate.tag}`, () => backend.addFlow([root, ...children]))).type !== 'returned') return
    for (const each of [fate, ...fate.children]) each.acknowledgedAt = this.#run.now
    this.#run.count('flows')
  }

  async #work(member: Member, worker: Backend, queue: Backend): Promise<void> {
    while (member.endedAt === Infinity) {
      const [token, wasClosing] = [`${WORKER_ID}:${++this.#tokens}`, member.state === 'closing']
      let job = (await worker.moveToActive(token).catch(excused))?.[0] as JobJson | undefined
      if (job && wasClosing) this.#run.violate('closes-drain', `${member.name} has taken ${job.data} during its close`)
      if (!job) await worker.waitForJob(5)
      while (job) {
        const attempt = { member, data: job.data, startedAt: this.#run.now }
        this.#attempts.add(attempt)
        job = await this.#process(member, worker, job, token)
        if (member.state !== 'closed') this.#attempts.delete(attempt)
        // This job arrives while the worker joins the line.
        if (!job && member.isRunning && this.#run.isWorking && member.draw.chance(0.1)) member.spawn(() => this.#add(member, queue))
      }
    }
  }

  /** Returns the next job, if the report has brought one. */
  async #process(member: Member, worker: Backend, job: JobJson, token: string): Promise<JobJson | undefined> {
    const run = this.#run
    const fate = this.#fates.get(JSON.parse(job.data) as string)
    run.detail?.(`${member.name} starts ${job.data} as ${job.id}`)
    const pending = fate?.children.find((child) => child.completedAt === undefined && child.possibleCompletions === 0)
    if (pending !== undefined) run.violate('parents-wait', `${job.data} has started on ${member.name} before ${pending.tag} completed`)
    if (fate !== undefined) this.#started(member, fate, job)
    if (fate?.id !== undefined && !fate.isShared && fate.id !== job.id) run.count('changed ids')
    if (job.repeatJobKey !== undefined) {
      if ((await worker.updateJobSchedulerNextMillis('tick', 0, '', {}, job.id).catch(excused)) === undefined) return undefined
      run.count('scheduled jobs')
    }
    if (member.draw.chance(0.2)) await worker.addLog(job.id, 'row').catch(excused)
    for (let rounds = member.draw.pick([0, 0, 0, 1, 2]); rounds > 0; rounds--) {
      await member.sleep(WORKER.lockDuration / 3)
      await worker.extendLocks([job.id], [token], WORKER.lockDuration).catch(excused)
    }
    if (member.draw.chance(0.1)) return await worker.retryJob(job.id, false, token).then(() => undefined, excused)
    if (fate !== undefined) fate.possibleCompletions++
    try {
      const { result } = await worker.moveToCompleted(job as never, 'done', member.draw.chance(0.3) || (undefined as never), token, true)
      if (fate !== undefined) this.#completed(member, fate)
      return (result?.[0] as JobJson | null) ?? undefined
    } catch (error) {
      if (fate !== undefined && 'code' in (error as Error)) fate.possibleCompletions--
      // As on Redis, children are checked before the lock. So this also refuses a job that a merge has replaced by its twin.
      if (!/pending dependencies/.test((error as Error).message)) return excused(error)
      const lost = await worker.extendLocks([job.id], [token], WORKER.lockDuration).catch(excused)
      if (lost?.length === 0) run.violate('parents-wait', `${member.name} holds ${job.data}, which has unfinished children`)
      return undefined
    }
  }

  /** Whether what has happened to a job at the time `first` must not happen again. */
  #isFinal(fate: Fate, first: number | undefined): boolean {
    const { interruptions, plan } = this.#run
    if (first === undefined || fate.isShared) return false
    return !(plan.quorum === undefined ? interruptions.hasForkedSince(fate.calledAt) : interruptions.mayHaveLost(first))
  }

  #started(member: Member, fate: Fate, { attemptsStarted }: JobJson): void {
    if (this.#isFinal(fate, fate.starts.get(attemptsStarted)))
      this.#run.violate('started-once', `${member.name} has started attempt ${attemptsStarted} of ${fate.tag} again`)
    fate.starts.set(attemptsStarted, this.#run.now)
  }

  #completed(member: Member, fate: Fate): void {
    if (this.#isFinal(fate, fate.completedAt)) this.#run.violate('completed-once', `${member.name} has completed ${fate.tag} again`)
    fate.completedAt = this.#run.now
    this.#run.count('completions')
    this.#run.count('reports in a close', Number(member.state === 'closing'))
  }

  check(members: readonly Member[]): void {
    for (const { member, data, startedAt } of this.#attempts)
      if (member.state === 'closed' && member.isPatient && this.#run.interruptions.isSteadySince(startedAt))
        this.#run.violate('closes-drain', `${member.name} has closed before ${data} could report`)
    for (const { name, handle } of members) {
      for (const queue of handle.isOnline ? QUEUES : []) {
        // Each version of a queue is checked once, on the first process that shows it.
        const version = `${queue} ${[...handle.range({ prefix: `bull:${queue}/marker/` })].join()}`
        if (this.#checked.has(version)) continue
        this.#checked.add(version)
        const stored = storedQueue(handle, queue)
        if (stored.awaitsRepair) this.#run.count('repairs')
        const problem = stored.awaitsRepair ? undefined : stored.inconsistency()
        if (problem !== undefined) this.#run.violate('derived-entries', `${name} has the queue ${queue}, and ${problem}`)
      }
    }
  }

  unfinished({ handle, hasCopy }: Member): string | undefined {
    if (!hasCopy) return undefined
    const { lineage, index } = handle.version
    if (this.#left?.at !== `${lineage} ${index}`) this.#left = { at: `${lineage} ${index}`, work: this.#workIn(handle) }
    return this.#left.work
  }

  #workIn(handle: Entries): string | undefined {
    const queues = QUEUES.map((name) => storedQueue(handle, name))
    if (queues.some(({ awaitsRepair }) => awaitsRepair)) return 'a queue is not repaired'
    const left = queues.flatMap(({ jobs }) => jobs).find(({ state, scheduler }) => state !== 'completed' && scheduler === undefined)
    const marks = queues.flatMap((queue) => [...queue.values('dedup'), ...queue.values('successor')])
    return (left ?? marks[0]) === undefined ? undefined : `this is left: ${JSON.stringify(left ?? marks[0])}`
  }

  stateOf(handle: Entries): unknown {
    return [handle.size, QUEUES.map((name) => handle.get(`bull:${name}/head`))]
  }

  conclude({ handle }: Member): void {
    const run = this.#run
    const isPromised = (at: number | undefined): boolean => at !== undefined && !run.interruptions.mayHaveLost(at)
    for (const { tag, acknowledgedAt, completedAt, possibleCompletions } of this.#fates.values())
      if (isPromised(acknowledgedAt) && completedAt === undefined && possibleCompletions === 0)
        run.violate('no-job-is-lost', `${tag} is gone`)
    const queue = storedQueue(handle, 'report')
    const [scheduler] = queue.values<{ readonly next: number }>('scheduler')
    const upcoming = queue.jobs.find(({ id }) => id === `repeat:tick:${scheduler?.next}`)
    if (isPromised(this.#scheduledAt) && (upcoming?.state ?? 'completed') === 'completed')
      run.violate('schedules-continue', `the scheduler is ${JSON.stringify(scheduler)}, and its job is ${JSON.stringify(upcoming)}`)
  }
}

function storedQueue(map: Entries, name: string): StoredQueue {
  return new StoredQueue(map.range({ prefix: `bull:${name}/` }))
}

/** Lets the errors pass that BullMQ's worker expects: a lost connection, and a job or a lock that is no longer there. */
function excused(error: unknown): undefined {
  if (!/^(Connection is closed|Missing (key|lock)|Lock mismatch)/.test((error as Error).message)) throw error
}

export const BULLMQ_WORLD: CoordinationWorld<keyof typeof RULES, (typeof COUNTS)[number]> = {
  name: 'bullmq',
  needsDatabase: true,
  shape: 'callers',
  rules: RULES,
  counts: COUNTS,
  createWorkload: (run) => new BullmqWorkload(run),
}
