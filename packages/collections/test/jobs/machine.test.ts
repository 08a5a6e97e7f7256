import { canonical } from '@mosaik/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { workQueueMachine } from '../../src/kinds/work-queue/machine/machine.ts'
import type { WorkQueueState } from '../../src/kinds/work-queue/machine/state.ts'
import { hexOf, id, TestCopy } from '../machines/kit.ts'
import { Stamped } from '../machines/stamped.ts'

type State = WorkQueueState<unknown, unknown>

const create = (): ReturnType<typeof workQueueMachine> => workQueueMachine({ id })
const KEEP = [Infinity, Infinity, Infinity]
const WORKERS = ['a', 'b', 'c'].map((digit) => digit.repeat(16))
const [LEASE] = WORKERS as [string]

function spec(data: unknown, priority = 0, key?: string, attempts = 3): unknown {
  return { data, priority, key, attempts, backoff: undefined }
}

interface ModelJob {
  readonly id: string
  readonly priority: number
  readonly key: string | undefined
  state: string
  attempt: number
  worker?: string | undefined
}

/** A queue as a list that is searched for every decision. It leaves the choice among free workers to the machine. */
class Model {
  jobs: ModelJob[] = []
  readonly places = new Map<string, number>()

  find(name: string): ModelJob | undefined {
    return this.jobs.find((job) => job.id === name)
  }

  release(job: ModelJob, state: string): void {
    job.state = state === 'waiting' && job.attempt >= 2 ? 'failed' : state
    job.worker = undefined
  }

  settle(workerOf: (id: string) => string | undefined): void {
    const hasRoom = (worker: string): boolean => this.jobs.filter((job) => job.worker === worker).length < (this.places.get(worker) ?? 0)
    const isBlocked = (job: ModelJob, at: number): boolean =>
      job.key !== undefined &&
      this.jobs.some((other, i) => other.key === job.key && (other.state === 'active' || (i < at && other.state === 'waiting')))
    while (WORKERS.some(hasRoom)) {
      const [next] = this.jobs
        .filter((job, at) => job.state === 'waiting' && !isBlocked(job, at))
        .toSorted((a, b) => b.priority - a.priority)
      if (next === undefined) return
      const worker = workerOf(next.id)
      if (worker === undefined || !hasRoom(worker)) throw new Error(`job ${next.id} is not on a worker with room`)
      Object.assign(next, { state: 'active', attempt: next.attempt + 1, worker })
    }
  }
}

const step = fc.record({
  kind: fc.constantFrom('add', 'add', 'add', 'complete', 'fail', 'fail', 'remove', 'retry', 'work', 'leave'),
  name: fc.constantFrom('1', '2', '3', '4', '5', '6'),
  priority: fc.integer({ min: -1, max: 1 }),
  key: fc.constantFrom(undefined, 'k', 'k', 'kk'),
  worker: fc.constantFrom(...WORKERS),
  places: fc.nat(2),
})

/** Applies one step to the model, and returns the command for it. */
function commandOf(
  model: Model,
  state: State,
  { kind, name, priority, key, worker, places }: typeof step extends fc.Arbitrary<infer S> ? S : never,
): unknown[] {
  const job = model.find(name)
  if (kind === 'add' && job === undefined) model.jobs.push({ id: name, priority, key, state: 'waiting', attempt: 0 })
  if (kind === 'add') return [kind, name, spec(name, priority, key, 2), 0, 99, KEEP]
  if (kind === 'remove') model.jobs = model.jobs.filter((other) => other !== job)
  if (kind === 'retry' && job?.state === 'failed') Object.assign(job, { state: 'waiting', attempt: 0 })
  if (kind === 'remove' || kind === 'retry') return [kind, name, null]
  if (kind === 'work' || kind === 'leave') model.places.set(worker, kind === 'work' ? places : 0)
  if (kind === 'work') return [kind, worker, LEASE, places]
  if (kind === 'leave') {
    for (const held of model.jobs)
      if (held.worker === worker) Object.assign(held, { state: 'waiting', attempt: held.attempt - 1, worker: undefined })
    return [kind, worker]
  }
  const [reporter, serial] = [job?.worker ?? worker, state.queue.job(name)?.serial ?? 0]
  if (job?.state === 'active') model.release(job, kind === 'complete' ? 'completed' : 'waiting')
  return ['report', reporter, [kind === 'complete' ? [name, serial, kind, []] : [name, serial, kind, 'no', 0]], KEEP]
}

describe('the machine of a WorkQueue', () => {
  it('agrees with a simple model, and with a member that installs a snapshot before each command', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
        const [replica, twin, model] = [new TestCopy(create()), new TestCopy(create()), new Model()]
        replica.write('~open', LEASE, 'peer', 6_000)
        for (const each of steps) {
          const [method, ...args] = commandOf(model, replica.state, each) as [string]
          twin.install(replica.items())
          for (const member of [replica, twin]) member.write(method, ...args)
          model.settle((name) => replica.state.queue.job(name)?.worker)
          const shown = ({ id, state, attempt }: ModelJob | { id: string; state: string; attempt: number }): string =>
            `${id} ${state} ${attempt}`
          expect(Array.from(replica.state.snapshot().values(), shown).join()).toBe(model.jobs.map(shown).join())
          // The last but one section holds the log index of the last change, which differs between these two.
          const items = (member: TestCopy<State>): string => hexOf(member.items().filter(([key]) => key[0] !== 0x83)).join()
          expect(items(twin)).toBe(items(replica))
        }
      }),
      { numRuns: 40 },
    )
  })

  it('refuses malformed commands without changing anything', () => {
    const replica = new TestCopy(create())
    const good = ['data', 0, null, 3, null]
    for (const command of [
      ['add', '', good, 0, 9, null],
      ['add', 'id', ['data', NaN, null, 3, null], 0, 9, null],
      ['add', 'id', ['data', 0, 7, 3, null], 0, 9, null],
      ['add', 'id', ['data', 0, null, 0, null], 0, 9, null],
      ['add', 'id', good, -1, 9, null],
      ['schedule', 'name', [0, 0], good, 9, null],
      ['report', LEASE, [['id', 1, 'other']], KEEP],
      ['report', LEASE, [['id', 1, 'fail', 'no']], KEEP],
      ['restore', [['key', 'value']], true],
    ])
      expect(replica.deliver(canonical(command)), JSON.stringify(command)).toHaveProperty('refused')
    expect(replica.items()).toEqual([])
  })

  it('spreads a large cut of the retention over several commands', { tags: ['slow'] }, () => {
    const replica = new TestCopy(create())
    replica.write('~open', LEASE, 'peer', 6_000)
    replica.write('work', LEASE, LEASE, 5_000)
    const ids = Array.from({ length: 5_000 }, (_, i) => `job${i}`)
    for (const name of ids) replica.write('add', name, spec(0), 0, 5_000, KEEP)
    replica.write(
      'report',
      LEASE,
      ids.map((name, i) => [name, i + 1, 'complete', []]),
      [1, Infinity, Infinity],
    )
    expect([replica.state.counts.completed, replica.machine.time?.nextDue]).toEqual([5_000 - 4_096, 0])
    replica.write('~tick', 1, 0, 1, 0, 0, 0)
    expect([...replica.state.snapshot().keys()]).toEqual(['job4999'])
  })
})

describe('a merge of two jobs with one id', () => {
  /** `drop` sets a retention that keeps no completed job. */
  type Act = 'add' | 'add other' | 'complete' | 'fail' | 'retry' | 'remove' | 'drop'

  function play(member: Stamped<State>, session: string, acts: readonly Act[]): void {
    let number = 0
    const write = (method: string, ...args: unknown[]): unknown => member.write(`${session}:${++number}`, method, ...args)
    for (const act of acts) {
      if (act === 'add' || act === 'add other') write('add', 'job', spec(act === 'add' ? 'data' : 'other'), 0, 9, KEEP)
      else if (act === 'retry' || act === 'remove') write(act, 'job', null)
      else if (act === 'drop') write('remove', 'other job', [0, 0, 0])
      else {
        write('~open', LEASE, 'peer', 6_000)
        write('work', LEASE, LEASE, 1)
        const serial = member.machine.state.queue.job('job')?.serial
        write('report', LEASE, [act === 'fail' ? ['job', serial, act, 'no', null] : ['job', serial, act, [session]]], KEEP)
        write('leave', LEASE)
      }
    }
  }

  it.each<[shared: Act[], ours: Act[], theirs: Act[], outcome: string | undefined, displaced?: string]>([
    [['add'], [], ['complete'], 'data completed theirs'],
    [['add'], ['fail'], ['complete'], 'data completed theirs'],
    [['add'], ['complete'], ['fail', 'retry'], 'data completed ours'],
    [['add'], ['fail', 'retry'], ['complete'], 'data completed theirs'],
    [['add', 'fail'], [], ['retry'], 'data waiting'],
    [['add', 'fail'], ['retry'], [], 'data waiting'],
    [['add'], [], ['remove'], undefined],
    [['add'], [], ['complete', 'drop'], undefined],
    [['add'], ['complete', 'drop'], [], undefined],
    [['add', 'complete'], ['remove', 'add'], [], 'data waiting'],
    [['add', 'complete'], [], ['remove', 'add'], 'data waiting'],
    [['add', 'complete'], [], ['remove', 'add other', 'fail', 'retry'], 'other waiting'],
    [[], ['add'], ['add', 'complete'], 'data completed theirs'],
    [[], ['add'], ['add other'], 'data waiting', 'other'],
    [[], ['add'], ['add other', 'complete'], 'other completed theirs', 'data'],
  ])('after %j, with %j here and %j there, leaves %s', (shared, ours, theirs, outcome, displaced) => {
    const here = new Stamped(create)
    play(here, 'shared', shared)
    const there = here.fork()
    play(here, 'ours', ours)
    play(there, 'theirs', theirs)
    here.merge(here.abridge(there.contribution()))
    const job = here.machine.state.get('job')
    expect(job && [job.data, job.state, job.result].join(' ').trim()).toBe(outcome)
    expect(here.report?.displaced.map(({ value }) => value)).toEqual(displaced === undefined ? [] : [displaced])
    expect(here.merge(there.contribution()).isChanged).toBe(false)
  })
})
