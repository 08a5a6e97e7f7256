import { type CanonicalValue, isBytes } from '@mosaik/core'
import { invalidDatum } from '../../../logic/invalid.ts'
import type { Clearance } from '../logic/clearance.ts'
import {
  type AttemptReport,
  isSelected,
  JOB_STATES,
  MAX_CONCURRENCY,
  MAX_JOB_NAME,
  MAX_METADATA,
  type QueueEntry,
  type ReturnReason,
} from '../logic/job.ts'
import { retentionAfter } from '../logic/settings.ts'
import { keyTextOfBytes } from '../../../logic/keys/key-text.ts'
import { type GivenRetention, givenRetentionArgument, retentionArgument, type RetentionLimits } from '../../../logic/retention.ts'
import { type Argument, asArray, checkedArgument, countArgument, textArgument } from '../../../logic/values/argument.ts'
import type { JobState } from '../types.ts'
import { controlsArgument, decodeQueueEntry, type JobElements, reportsArgument, specArgument, timesArgument } from './job-records.ts'
import { atLevel, creating, customMethod, extended, housekeepingMethod, type Method } from '../../../machine/command.ts'
import { leaseArgument } from '../../../machine/time/timekeeper.ts'
import type { CollectionCommand, PreparedPart } from '../../../machine/types.ts'
import { FULL, type JobQueue } from './queue.ts'

// The commands of a WorkQueue. docs/protocol/work-queue.md describes them.

type Reply = boolean | typeof FULL

// The id of a schedule's job is longer than the schedule's name, so it may exceed the limit for ids that callers give.
const ID = textArgument('id', 2 * MAX_JOB_NAME)
const NAME = textArgument('name', MAX_JOB_NAME)
const METADATA = nullable(textArgument('metadata', MAX_METADATA))
/** The sender's wall-clock time. */
const WALL: Argument<number | undefined> = countArgument('wall') as Argument<number | undefined>
/** The limits that the sender's definition names. From level 2 on, they take the place of a command's whole retention. */
const GIVEN = nullable(givenRetentionArgument())

export function queueCommands(queue: JobQueue): Record<string, Method> {
  const all = { ...jobCommands(queue), ...operatorCommands(queue), ...driverCommands(queue) }
  return Object.fromEntries(Object.entries(all).map(([name, method]) => [name, timed(queue, method)]))
}

export function attemptEnded(id: string): string {
  return `this attempt of the job ${JSON.stringify(id)} has already ended`
}

/** Checks a queue's part of a database's transaction: `report` commands with one completion each, and then `add` commands. */
export function prepareQueuePart(queue: JobQueue, commands: readonly CollectionCommand[]): PreparedPart {
  const added = commands.length > 1 ? new Set<string>() : undefined
  const writes: CollectionCommand[] = []
  let { uncompleted } = queue.index
  for (const command of commands) {
    if (command.method === 'report') {
      const [worker, [[id, serial]]] = command.args as [string, [AttemptReport]]
      const job = queue.job(id)
      if (job?.worker !== worker || job.serial !== serial) return { refusal: { code: 'ERR_LEASE_LOST', refused: attemptEnded(id) } }
      uncompleted--
    } else {
      const [id, , , capacity] = command.args as [string, unknown, number, number]
      if (added?.has(id) === true || queue.job(id) !== undefined) continue
      added?.add(id)
      if (uncompleted++ >= capacity) {
        const refused = `the queue is at its capacity of ${capacity} jobs; start workers, remove failed jobs, or raise \`capacity\``
        return { refusal: { code: 'ERR_FULL', refused } }
      }
    }
    writes.push(command)
  }
  return { writes }
}

/** Makes a command set the queue's wall-clock time first, if it carries one. */
function timed(queue: JobQueue, method: Method): Method {
  const position = method.args.indexOf(WALL as Argument<unknown>)
  if (position < 0) return method
  return {
    ...method,
    apply: (...args) => {
      queue.wall = (args[position] as number | undefined) ?? queue.wall
      return method.apply(...args)
    },
  }
}

/** The writes of single jobs and schedules. Their retention is null if the queue's present one is to stay. */
function jobCommands(queue: JobQueue): Record<string, Method> {
  const spec = specArgument(queue.elements.data)
  const capacity = countArgument('capacity')
  const tail = [nullable(retentionArgument()), GIVEN, WALL] as const
  const wrote = (reply: Reply, limits: RetentionLimits | null, given: GivenRetention | null | undefined): Reply => {
    if (reply === FULL) queue.stamper.refuse()
    else if (given === undefined) queue.retention = limits ?? queue.retention
    else if (given !== null) queue.retention = retentionAfter(given, queue.retention)
    return reply
  }
  const named = (name: Argument<string>, write: (name: string) => boolean): Method =>
    extended(
      customMethod([name, ...tail], (text, limits, given, _wall) => wrote(write(text), limits, given)),
      2,
    )
  const add = customMethod(
    [ID, spec, countArgument('delay'), capacity, ...tail, flag('isCheckable'), nullable(countArgument('at')), METADATA],
    (id, spec, delay, capacity, ...[limits, given, _wall, isCheckable, at, metadata]) =>
      wrote(queue.add(id, { ...spec, isCheckable, metadata: metadata ?? undefined }, delay, capacity, at ?? undefined), limits, given),
  )
  const schedule = customMethod(
    [NAME, timesArgument(), spec, capacity, ...tail, flag('isCheckable')],
    (name, times, spec, capacity, ...[limits, given, _wall, isCheckable]) =>
      wrote(
        queue.schedule({ name, ...times, spec: { ...spec, isCheckable }, capacity, lastJob: undefined, handledUntil: undefined }),
        limits,
        given,
      ),
  )
  return {
    add: extended(add, 5),
    retry: named(ID, (id) => queue.retry(id)),
    remove: named(ID, (id) => queue.remove(id)),
    schedule: extended(schedule, 5),
    unschedule: named(NAME, (name) => queue.unschedule(name)),
  }
}

/** The writes that concern many jobs, or the whole queue. */
function operatorCommands(queue: JobQueue): Record<string, Method> {
  const selection = [
    checkedArgument<readonly string[]>('ids', 'a list of texts', isTexts),
    checkedArgument<JobState>('state', 'the state of a job', (data) => JOB_STATES.includes(data as JobState)),
    nullable(countArgument('before')),
  ] as const
  const bulk = (write: (id: string) => boolean): Method =>
    customMethod(
      [...selection, WALL],
      (ids, state, before, _wall) => ids.filter((id) => isSelected(queue.job(id), state, before) && write(id)).length,
    )
  const configure = customMethod([controlsArgument(), WALL], (controls, _wall) =>
    controls.map((control) => queue.setControl(control)).includes(true),
  )
  const complement = customMethod([controlsArgument(), WALL], (controls, _wall) =>
    controls.map((each) => queue.index.controls[each.control] === undefined && queue.setControl(each)).includes(true),
  )
  const resume = customMethod([WALL], (_wall) => queue.resume())
  const restore = customMethod([itemsArgument(queue.elements), flag('isFirst'), WALL], (entries, isFirst, _wall) => {
    if (isFirst) queue.clear()
    for (const entry of entries) queue.restore(entry)
  })
  return {
    retryMany: atLevel(
      2,
      bulk((id) => queue.retry(id)),
    ),
    removeMany: atLevel(
      2,
      bulk((id) => queue.remove(id)),
    ),
    configure: atLevel(2, configure),
    complement: atLevel(2, complement),
    resume: atLevel(2, resume),
    restore: extended(restore, 2),
    load: atLevel(2, restore),
  }
}

/** The commands that workers and the leader send. They change `version` only if they change a job. */
function driverCommands(queue: JobQueue): Record<string, Method> {
  const worker = { ...leaseArgument(), name: 'worker' } // the ids of workers and leases have the same form
  const time = (name: string): Argument<number> => checkedArgument(name, 'a finite number', Number.isFinite)
  const work = housekeepingMethod([worker, leaseArgument(), countArgument('places'), WALL], (id, lease, places, _wall) =>
    queue.work(id, lease, Math.min(places, MAX_CONCURRENCY)),
  )
  const leave = housekeepingMethod([worker, WALL], (id, _wall) => queue.leave(id))
  const report = housekeepingMethod(
    [
      worker,
      reportsArgument(queue.elements.result),
      retentionArgument(),
      GIVEN,
      WALL,
      checkedArgument<readonly string[]>('stacks', 'a list of texts', isTexts),
    ],
    (id, reports, limits, ...[given, wall, stacks]) => {
      queue.retention = wall === undefined ? limits : retentionAfter(given, queue.retention)
      let failures = 0
      for (const each of reports) queue.report(id, each, (each[2] === 'fail' && stacks?.[failures++]) || undefined)
    },
  )
  const takeBack = housekeepingMethod(
    [worker, ID, countArgument('serial'), checkedArgument<ReturnReason>('reason', 'a known reason or a delay', isReturnReason), WALL],
    (id, job, serial, reason, _wall) => queue.takeBack(id, job, serial, reason),
  )
  const clear = housekeepingMethod(
    [checkedArgument<Clearance>('clearance', 'two lists of peers around a count', isClearance), countArgument('lostWorkers'), WALL],
    (clearance, lostWorkers, _wall) => {
      if (lostWorkers === queue.lostWorkers) queue.clearance = clearance
    },
  )
  return {
    work: creating(true, extended(work, 3)),
    pause: housekeepingMethod([worker], (id) => queue.pause(id)),
    leave: extended(leave, 1),
    report: extended(report, 3),
    return: atLevel(2, takeBack),
    clearance: atLevel(2, clear),
    cron: housekeepingMethod(
      [NAME, timesArgument(), nullable(time('from')), time('until'), nullable(time('due'))],
      (name, times, from, until, due) => queue.cron({ name, ...times }, from, until, due),
    ),
  }
}

function flag(name: string): Argument<boolean> {
  return checkedArgument(name, 'true or false', (data) => typeof data === 'boolean')
}

function isTexts(data: unknown): boolean {
  return Array.isArray(data) && data.every((each) => typeof each === 'string')
}

function isReturnReason(data: unknown): boolean {
  return data === 'closing' || data === 'misfit' || (Number.isSafeInteger(data) && (data as number) >= 0)
}

function isClearance(data: unknown): boolean {
  return Array.isArray(data) && data.length === 3 && isTexts(data[0]) && Number.isSafeInteger(data[1]) && isTexts(data[2])
}

function nullable<T>(argument: Argument<T>): Argument<T | null> {
  return {
    name: argument.name,
    accept: (value) => (value === null ? null : argument.accept(value)),
    receive: (data) => (data === null ? null : argument.receive(data)),
    inspect: undefined,
    copy: (value) => value,
  }
}

/** The snapshot items of a queue's entries, as a backup holds them. */
function itemsArgument(elements: JobElements): Argument<readonly QueueEntry[]> {
  const entryOf = (item: CanonicalValue): QueueEntry => {
    const [key, value] = asArray(item, 'an item', 2, 2)
    if (!isBytes(key) || !isBytes(value)) throw invalidDatum('the key and value of an item must be bytes', item)
    return decodeQueueEntry(keyTextOfBytes(key), value, elements)
  }
  return {
    name: 'items',
    accept: (items) => items as CanonicalValue,
    receive: (data) => asArray(data, 'items').map(entryOf),
    inspect: undefined,
    copy: (entries) => entries,
  }
}
