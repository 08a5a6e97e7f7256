import type { CanonicalValue } from '@mosaik/core'
import { inSteps, isBytes } from '@mosaik/core/internal'
import type { Steps } from '@mosaik/raft/internal'
import { invalidDatum } from '../../../logic/invalid.ts'
import type { Clearance } from '../logic/clearance.ts'
import {
  type AttemptReport,
  isSelected,
  JOB_STATES,
  MAX_CONCURRENCY,
  MAX_JOB_NAME,
  MAX_METADATA,
  type JobSpec,
  type QueueEntry,
  type ReturnReason,
} from '../logic/job.ts'
import { retentionAfter } from '../logic/settings.ts'
import { keyTextOfBytes } from '../../../logic/keys/key-text.ts'
import { type GivenRetention, givenRetentionArgument, retentionArgument, type RetentionLimits } from '../../../logic/retention.ts'
import {
  type Argument,
  asArray,
  checkedArgument,
  countArgument,
  flagArgument,
  nullable,
  textArgument,
} from '../../../logic/values/argument.ts'
import type { JobState } from '../types.ts'
import {
  controlsArgument,
  decodeQueueEntry,
  type FieldLevel,
  type JobElements,
  reportsArgument,
  specArgument,
  timesArgument,
} from './job-records.ts'
import { command, CUSTOM_WRITE, HOUSEKEEPING, type Method, type OlderForm, type Table } from '../../../machine/command.ts'
import { leaseArgument } from '../../../machine/time/timekeeper.ts'
import type { CollectionCommand, PreparedPart } from '../../../machine/types.ts'
import { FULL, type JobQueue } from './queue.ts'
import { findJob } from './state.ts'

// The commands of a WorkQueue. docs/protocol/work-queue.md describes them.

type Reply = boolean | typeof FULL
type Wall = number | undefined
export type RetentionTail = [limits: RetentionLimits | null, given: GivenRetention | null, wall: Wall]

export interface QueueCommands extends Record<'retry' | 'remove' | 'unschedule', [string, ...RetentionTail]> {
  add: [id: string, JobSpec, delay: number, capacity: number, ...RetentionTail, boolean, at: number | null, metadata: string | null]
  schedule: [name: string, times: object, JobSpec, capacity: number, ...RetentionTail, isCheckable: boolean]
  retryMany: [ids: readonly string[], JobState, before: number | null, Wall]
  removeMany: this['retryMany']
  configure: [controls: readonly object[], Wall]
  resume: [Wall]
  restore: [entries: readonly object[], isFirst: boolean, Wall]
  load: this['restore']
}

// The id of a schedule's job is longer than the schedule's name, so it may exceed the limit for ids that callers give.
const ID = textArgument('id', 2 * MAX_JOB_NAME)
const NAME = textArgument('name', MAX_JOB_NAME)
const METADATA = nullable(textArgument('metadata', MAX_METADATA))
/** The sender's wall-clock time. */
const WALL: Argument<number | undefined> = countArgument('wall') as Argument<number | undefined>
/** The retention limits that the sender's definition sets. From level 2 on, they are used instead of the argument that has all three. */
const GIVEN = nullable(givenRetentionArgument())

/** The command that restores a batch of entries, by the highest level among their fields. */
export const RESTORE_COMMANDS: Readonly<Record<FieldLevel, 'restore' | 'load'>> = { 0: 'restore', 2: 'load' }

export function queueCommands(queue: JobQueue): Record<string, Method> {
  const all: Table<QueueCommands> = { ...jobCommands(queue), ...operatorCommands(queue), ...driverCommands(queue) }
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

/** Returns the older forms of a command that release 0.5 has sent with its first `length` arguments. */
function firstForm(length: number): OlderForm[] {
  return [{ level: 0, length }]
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
function jobCommands(queue: JobQueue) {
  const spec = specArgument(queue.elements.data)
  const capacity = countArgument('capacity')
  const tail = [nullable(retentionArgument()), GIVEN, WALL] as const
  const wrote = (reply: Reply, limits: RetentionLimits | null, given: GivenRetention | null | undefined): Reply => {
    if (reply === FULL) queue.stamper.refuse()
    else if (given === undefined) queue.retention = limits ?? queue.retention
    else if (given !== null) queue.retention = retentionAfter(given, queue.retention)
    return reply
  }
  const role = CUSTOM_WRITE
  const named = (name: Argument<string>, write: (name: string) => boolean) =>
    command([name, ...tail], { role, level: 2, older: firstForm(2), grows: 'never', result: 'plain' }, (text, limits, given) =>
      wrote(write(text), limits, given),
    )
  return {
    add: command(
      [ID, spec, countArgument('delay'), capacity, ...tail, flagArgument('isCheckable'), nullable(countArgument('at')), METADATA],
      { role, level: 2, older: firstForm(5), grows: (id) => findJob(queue.entries, id) === undefined, result: 'plain' },
      (id, spec, delay, capacity, ...[limits, given, _wall, isCheckable, at, metadata]) =>
        wrote(queue.add(id, { ...spec, isCheckable, metadata: metadata ?? undefined }, delay, capacity, at ?? undefined), limits, given),
    ),
    retry: named(ID, (id) => queue.retry(id)),
    remove: named(ID, (id) => queue.remove(id)),
    // A service sets its schedules at every start, so this command must work at the memory limit.
    schedule: command(
      [NAME, timesArgument(), spec, capacity, ...tail, flagArgument('isCheckable')],
      { role, level: 2, older: firstForm(5), grows: 'never', result: 'plain' },
      (name, times, spec, capacity, ...[limits, given, _wall, isCheckable]) => {
        const schedule = { name, ...times, spec: { ...spec, isCheckable }, capacity, lastJob: undefined, handledUntil: undefined }
        return wrote(queue.schedule(schedule), limits, given)
      },
    ),
    unschedule: named(NAME, (name) => queue.unschedule(name)),
  }
}

/** The writes that concern many jobs, or the whole queue. */
function operatorCommands(queue: JobQueue) {
  const selection = [
    checkedArgument<readonly string[]>('ids', 'a list of texts', isTexts),
    checkedArgument<JobState>('state', 'the state of a job', (data) => JOB_STATES.includes(data as JobState)),
    nullable(countArgument('before')),
  ] as const
  const role = CUSTOM_WRITE
  const bulk = (write: (id: string) => boolean) =>
    command([...selection, WALL], { role, level: 2, grows: 'never', result: 'plain' }, (ids, state, before) => {
      return ids.filter((id) => isSelected(queue.job(id), state, before) && write(id)).length
    })
  const batch = [itemsArgument(queue.elements), flagArgument('isFirst'), WALL] as const
  const hasEntries = (entries: readonly QueueEntry[]): boolean => entries.length > 0
  function* restoring(entries: readonly QueueEntry[], isFirst: boolean): Steps<void> {
    if (isFirst) yield* queue.clear()
    for (const entry of entries) queue.restore(entry)
  }
  const restore = (entries: readonly QueueEntry[], isFirst: boolean): unknown => inSteps(restoring(entries, isFirst))
  return {
    retryMany: bulk((id) => queue.retry(id)),
    removeMany: bulk((id) => queue.remove(id)),
    configure: command([controlsArgument(), WALL], { role, level: 2, grows: 'never', result: 'plain' }, (controls) =>
      controls.map((control) => queue.setControl(control)).includes(true),
    ),
    complement: command([controlsArgument(), WALL], { role, level: 2, grows: 'never', result: 'plain' }, (controls) =>
      controls.map((each) => queue.index.controls[each.control] === undefined && queue.setControl(each)).includes(true),
    ),
    resume: command([WALL], { role, level: 2, grows: 'never', result: 'plain' }, () => queue.resume()),
    restore: command(batch, { role, level: 2, older: firstForm(2), grows: hasEntries, result: 'plain' }, restore),
    load: command(batch, { role, level: 2, grows: hasEntries, result: 'plain' }, restore),
  }
}

/** The commands that workers and the leader send. They change `version` only if they change a job. */
function driverCommands(queue: JobQueue) {
  const worker = { ...leaseArgument(), name: 'worker' } // the ids of workers and leases have the same form
  const time = (name: string): Argument<number> => checkedArgument(name, 'a finite number', Number.isFinite)
  const stacks = checkedArgument<readonly string[]>('stacks', 'a list of texts', isTexts)
  const reason = checkedArgument<ReturnReason>('reason', 'a known reason or a delay', isReturnReason)
  const clearance = checkedArgument<Clearance>('clearance', 'two lists of peers around a count', isClearance)
  const lostWorkers = countArgument('lostWorkers')
  const role = HOUSEKEEPING
  return {
    work: command(
      [worker, leaseArgument(), countArgument('places'), WALL],
      { role: { ...role, creates: true }, level: 2, older: firstForm(3), grows: 'never', result: 'plain' },
      (id, lease, places) => queue.work(id, lease, Math.min(places, MAX_CONCURRENCY)),
    ),
    pause: command([worker], { role, level: 0, grows: 'never', result: 'plain' }, (id) => queue.pause(id)),
    leave: command([worker, WALL], { role, level: 2, older: firstForm(1), grows: 'never', result: 'plain' }, (id) => queue.leave(id)),
    report: command(
      [worker, reportsArgument(queue.elements.result), retentionArgument(), GIVEN, WALL, stacks],
      // A completion outweighs whatever else its transaction writes, because a backlog could not drain otherwise.
      { role, level: 2, older: firstForm(3), grows: () => -Infinity, removes: () => true, result: 'plain' },
      (id, reports, limits, ...[given, wall, traces]) => {
        queue.retention = wall === undefined ? limits : retentionAfter(given, queue.retention)
        let failures = 0
        for (const each of reports) queue.report(id, each, (each[2] === 'fail' && traces?.[failures++]) || undefined)
      },
    ),
    return: command(
      [worker, ID, countArgument('serial'), reason, WALL],
      { role, level: 2, grows: 'never', result: 'plain' },
      (id, job, serial, why) => queue.takeBack(id, job, serial, why),
    ),
    clearance: command([clearance, lostWorkers, WALL], { role, level: 2, grows: 'never', result: 'plain' }, (given, lost) => {
      if (lost === queue.lostWorkers) queue.clearance = given
    }),
    cron: command(
      [NAME, timesArgument(), nullable(time('from')), time('until'), nullable(time('due'))],
      { role, level: 0, grows: 'never', result: 'plain' },
      (name, times, from, until, due) => queue.cron({ name, ...times }, from, until, due),
    ),
  }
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
