// State machines keep indexes and sums that they update step by step, and that no snapshot contains. Members that make
// the same mistake there still agree with each other, so these checks recompute such state from what it is derived from.
// They import only types of the machines.
import { mapWatch } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { JoinOptions } from '@mosaik/raft'
import type { DatabaseState } from '../../../../collections/src/database/machine/state.ts'
import type { LocksState } from '../../../../collections/src/kinds/locks/state.ts'
import type { Job } from '../../../../collections/src/kinds/work-queue/logic/job.ts'
import type { JobQueue } from '../../../../collections/src/kinds/work-queue/machine/queue.ts'
import type { Timekeeper } from '../../../../collections/src/machine/time/timekeeper.ts'
import type { CoordinationRun } from './run.ts'

interface Machine {
  readonly kind?: string
  readonly state: unknown
  readonly time?: Timekeeper | undefined
}

/** Reports a violation unless the value that a machine keeps is the recomputed one. */
type Compare = (what: string, kept: unknown, recomputed: unknown) => void

/** Checks the machine of each group that `network` joins from now on, after each batch of applied entries. */
export function checkDerivedState(run: CoordinationRun, name: string, { groups }: Network): void {
  const overheads = new Map<string, number>()
  const compare: Compare = (what, kept, recomputed) => {
    if (kept !== recomputed) run.violate('derived-state', `on ${name}, ${what} is ${show(kept)} instead of ${show(recomputed)}`)
  }
  const join = groups.join.bind(groups)
  const joinAndCheck = (options: JoinOptions & { machine: Machine }): unknown => {
    const group = join(options as JoinOptions)
    const { machine } = options
    const check = (): void => {
      run.count('checks of derived state')
      if (!run.isInDatabase) return checkCollection(machine, compare)
      const state = machine.state as DatabaseState
      for (const slot of state.slots.existing.values()) checkCollection(slot.machine, compare)
      checkBytes(state, overheads, compare)
      checkAgenda(state, compare)
    }
    // Reading an agenda brings it up to date. The check listens after the node itself has done that, so it changes nothing.
    queueMicrotask(() => mapWatch(group.position, check))
    return group
  }
  Object.assign(groups, { join: joinAndCheck })
}

function show(value: unknown): string {
  return typeof value === 'object' && value !== null && 'id' in value ? `job ${String(value.id)}` : String(value)
}

function checkCollection({ kind, state, time }: Machine, compare: Compare): void {
  if (kind === 'work-queue') checkJobIndex((state as { queue: JobQueue }).queue, compare)
  if (kind === 'locks') checkLockTable(state as LocksState, compare)
  if (time === undefined) return
  let [waiting, nextDue] = [0, Infinity]
  if (time.timers.size > 0)
    for (const { due } of time.timers.byKey.values()) {
      if (due === undefined) waiting++
      else nextDue = Math.min(nextDue, due)
    }
  compare('the number of waiting timers', time.timers.waiting, waiting)
  compare('the due time of the first timer', time.timers.nextDue, nextDue)
}

/** Each collection counts with its own bytes and a fixed amount for its kind, which `overheads` learns from the first one. */
function checkBytes({ memory, slots }: DatabaseState, overheads: Map<string, number>, compare: Compare): void {
  let [bytes, heapBytes] = [0, 0]
  for (const { kind, machine, bytes: counted } of slots.existing.values()) {
    const overhead = overheads.getOrInsertComputed(kind, () => counted - machine.bytes)
    bytes += overhead + machine.bytes
    heapBytes += overhead + machine.heapBytes
  }
  compare("the database's size in bytes", memory.bytes, bytes)
  compare("the database's heap in bytes", memory.heapBytes, heapBytes)
}

function checkAgenda({ agenda, slots }: DatabaseState, compare: Compare): void {
  let [waiting, nextDue, hasUnstarted] = [0, Infinity, false]
  for (const slot of slots.existing.values()) {
    const { time } = slot.machine
    if (time === undefined) continue
    const needsStart = time.waiting > 0 || time.hasUnmarked
    compare('whether the agenda lists a collection as unstarted', agenda.unstarted(slot.serial) === slot, needsStart)
    waiting += time.waiting
    nextDue = Math.min(nextDue, time.nextDue)
    hasUnstarted ||= needsStart
  }
  compare("the agenda's number of waiting timers", agenda.waiting, waiting)
  compare("the agenda's next due time", agenda.nextDue, nextDue)
  compare('whether the agenda has anything to start', agenda.hasUnmarked, hasUnstarted)
  compare('whether the agenda lists anything', agenda.isTimed, hasUnstarted || nextDue < Infinity)
}

function checkLockTable({ table }: LocksState, compare: Compare): void {
  const holders = [...table.requests.values()].filter(({ grant }) => grant !== undefined)
  compare('the number of holders', table.held, holders.length)
  compare('the number of held locks', table.heldLocks, new Set(holders.map(({ name }) => name)).size)
}

function checkJobIndex({ entries, index }: JobQueue, compare: Compare): void {
  const jobs: Record<Job['state'], Job[]> = { waiting: [], delayed: [], active: [], completed: [], failed: [] }
  let schedules = 0
  for (const [{ values }] of entries.leaves())
    for (const entry of values) {
      if ('state' in entry) jobs[entry.state].push(entry)
      else if ('repeat' in entry) schedules++
    }
  compare('the number of schedules', index.schedules.size, schedules)
  for (const state of Object.keys(jobs) as Job['state'][]) compare(`the number of ${state} jobs`, index.count(state), jobs[state].length)
  compare('the size of the completed jobs', index.bytes.completed, sum(jobs.completed.map(({ bytes }) => bytes)))
  compare('the size of the failed jobs', index.bytes.failed, sum(jobs.failed.map(({ bytes }) => bytes)))
  const oldest = jobs.completed.reduce((first, job) => (first === undefined || job.serial < first.serial ? job : first), jobs.completed[0])
  compare('the oldest completed job', index.oldestCompleted, oldest)

  const unfinished = [...jobs.waiting, ...jobs.delayed, ...jobs.active]
  for (const job of unfinished) compare('the job at a position', index.byOrder.get(job.order), job)
  compare('the number of jobs that have lost a worker', sum([...index.lost.values()]), unfinished.filter(({ lostBy }) => lostBy).length)
  for (const [worker = '', held] of Map.groupBy(jobs.active, (job) => job.worker))
    compare("the number of a worker's jobs", index.heldBy(worker).size, held.length)

  const isHeldBack = ({ spec: { key }, order }: Job): boolean =>
    key !== undefined && unfinished.some((other) => other.spec.key === key && (other.state === 'active' || other.order < order))
  const ready = jobs.waiting.filter((job) => !isHeldBack(job))
  const forAnyWorker = ready.filter(({ lostBy, rejectedBy }) => lostBy === undefined && rejectedBy === undefined)
  compare('the next job', index.next, forAnyWorker.sort((a, b) => b.spec.priority - a.spec.priority || a.order - b.order)[0])
  const restricted = sum(Array.from(index.restricted.values(), ({ size }) => size))
  compare('the number of ready jobs that not every worker may get', restricted, ready.length - forAnyWorker.length)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0)
}
