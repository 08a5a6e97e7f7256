import { InvalidArgumentError, Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { type JobInfo, type JobState, MosaikError, type WorkQueueWriter } from '@mosaik/node'
import { allDetailsOf, nodeName } from '../data/collections/details.ts'
import type { Sampled } from '../data/collections/map-excerpt.ts'
import { displayText, SAMPLE, toJson, valueOf } from '../data/values.ts'
import { invalidOption } from '../errors.ts'
import { JOB_STATE_ORDER, queueFacts } from '../monitor/collections.ts'
import { outputDrained } from '../terminal/screen.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { formatCount, formatDate, plural } from '../terminal/units.ts'
import { actionCommand, type ActionFlags, type ActionRun, type CopyOpener, durationFlag } from './actions.ts'

interface Flags {
  readonly id?: string
  readonly priority?: number
  readonly delay?: number
  readonly at?: Date
  /** A date, or an age in ms. */
  readonly finishedBefore?: Date | number
  readonly key?: string
  readonly attempts?: number
  readonly limit?: number
}

interface Listed {
  fetchFirst(limit: number, state: JobState | undefined, options: { signal: AbortSignal }): Promise<JobInfo<unknown, unknown>[] | undefined>
}

type Queue = WorkQueueWriter<unknown, unknown> & Sampled<unknown> & Listed
type JobsRun = ActionRun<Queue, Flags> & CopyOpener<Queue>

export const jobs: ProgramCommand<ActionFlags & Flags> = actionCommand<Queue, Flags>({
  kind: 'work-queue',
  description: 'Shows and changes the jobs of a WorkQueue',
  flags: [
    new Option('--id <text>', 'id of the new job; nothing is added while the queue has a job with this id'),
    new Option('--priority <number>', 'priority of the new job; higher ones start first').argParser(priorityFlag),
    new Option('--delay <time>', 'time before the new job may start, like 10s or 2h').argParser(durationFlag),
    new Option('--at <date>', 'date before which the new job does not start, like 2031-05-04T07:00Z').argParser(dateFlag),
    new Option('--key <text>', 'key of the new job; jobs with the same key run one at a time'),
    new Option('--attempts <number>', "how often the new job may start; default: as in the queue's definition").argParser(wholeNumber(1)),
    new Option('--limit <number>', 'maximum number of jobs to list').argParser(wholeNumber(1)),
    new Option('--finished-before <time>', 'only jobs that finished before this date, or longer ago than a time like 7d').argParser(
      (text) => (/^\d{4}-/.test(text) ? dateFlag(text) : durationFlag(text)),
    ),
  ],
  actions: {
    counts: { usage: '', copy: false, run: showCounts },
    status: { usage: '', run: showStatus },
    ls: { usage: '[STATE]', copy: false, flags: ['limit'], run: listJobs },
    get: { usage: 'ID', copy: false, run: showJob },
    add: {
      usage: 'DATA',
      copy: false,
      flags: ['id', 'priority', 'delay', 'at', 'key', 'attempts'],
      storesOptions: () => true,
      run: addJob,
    },
    retry: { usage: 'ID…', copy: false, run: (run) => changeJobs(run, 'retry') },
    remove: { usage: 'ID…', copy: false, run: (run) => changeJobs(run, 'remove') },
    'retry-all': { usage: '', copy: false, flags: ['finishedBefore'], run: retryAll },
    'remove-all': { usage: 'STATE', copy: false, flags: ['finishedBefore'], run: removeAll },
    pause: { usage: '', copy: false, run: (run) => setPaused(run, true) },
    resume: { usage: '', copy: false, run: (run) => setPaused(run, false) },
    schedules: { usage: '', run: listSchedules },
  },
})

async function showCounts({ handle, client, output, screen, signal }: JobsRun): Promise<void> {
  const counts = await handle.fetchCounts({ signal })
  output.value(counts)
  screen.table(
    [{ title: 'STATE' }, { title: 'JOBS', align: 'right' }],
    JOB_STATE_ORDER.map((state) => [state, formatCount(counts[state])]),
  )
  if (allDetailsOf(client, handle).queue?.isPaused === true) screen.note('the queue is paused; the action resume lets jobs start again')
}

function showStatus({ handle, client, output, screen }: JobsRun): void {
  const details = allDetailsOf(client, handle)
  output.value({ ...details.queue })
  for (const [name, text = 'none'] of Object.entries<string | undefined>({
    Paused: handle.isPaused ? 'yes' : 'no',
    ...queueFacts(details),
  }))
    screen.line(`${screen.paint('gray', name.toLowerCase().padEnd(15))}${text}`)
}

function stateOf(word: string): JobState {
  const state = JOB_STATE_ORDER.find((each) => each === word)
  if (state !== undefined) return state
  throw invalidOption(`${quoted(word)} is not a state of a job; pass one of ${JOB_STATE_ORDER.join(', ')}`)
}

async function jobsToList({ handle, options: { words, limit }, signal, withCopy }: JobsRun): Promise<Iterable<JobInfo<unknown, unknown>>> {
  const [state] = words.map(stateOf)
  const first = limit === undefined ? undefined : await handle.fetchFirst(limit, state, { signal })
  return first ?? Iterator.from((await withCopy()).jobs(state)).take(limit ?? Infinity)
}

async function listJobs(run: JobsRun): Promise<void> {
  const { client, output, screen, signal } = run
  const rows: string[][] = []
  for (const job of await jobsToList(run)) {
    const { id, attempt, worker, data, error = '' } = job
    await outputDrained(signal)
    if (output.isJson) output.value(plain(job))
    else
      rows.push(
        [
          id,
          job.state,
          String(attempt),
          formatDate(job.finishedAt ?? job.startedAt ?? job.addedAt) ?? '',
          nodeName(client, worker),
          displayText(data),
          error,
        ].map(sanitize),
      )
  }
  const flexible = (title: string) => ({ title, min: 12 })
  screen.table(
    [
      { title: 'ID' },
      { title: 'STATE' },
      { title: 'ATTEMPT', align: 'right' },
      { title: 'TIME' },
      ...['WORKER', 'DATA', 'ERROR'].map(flexible),
    ],
    rows,
  )
}

async function showJob({ handle, options, output, screen, signal }: JobsRun): Promise<void> {
  const [id = ''] = options.words
  const job = await handle.fetch(id, { signal })
  if (job === undefined)
    throw new MosaikError('ERR_NOT_FOUND', `there is no job ${quoted(id)} in ${quoted(options.name)}; the action ls lists its jobs`)
  output.value(plain(job))
  const { stack, addedAt, startedAt, finishedAt, ...fields } = job
  const times = { addedAt: formatDate(addedAt), startedAt: formatDate(startedAt), finishedAt: formatDate(finishedAt) }
  const show = (field: string, text: string): void => screen.line(`${screen.paint('gray', field.padEnd(11))}${sanitize(text)}`)
  for (const [field, value] of Object.entries({ ...fields, ...times })) if (value !== undefined) show(field, displayText(value))
  stack?.split('\n').forEach((line, i) => show(i === 0 ? 'stack' : '', line))
}

async function addJob({ handle, options, output, screen, signal }: JobsRun): Promise<void> {
  const { id, priority, delay, at, key, attempts, words } = options
  const given = Object.fromEntries(Object.entries({ id, priority, delay, at, key, attempts }).filter(([, value]) => value !== undefined))
  const samples = await handle.fetchSample(SAMPLE, { signal })
  const added = await handle.add(valueOf(words[0] ?? '', samples), { ...given, signal })
  output.value({ id: added.id, isAdded: added.result })
  screen.line(added.result ? sanitize(added.id) : `nothing was added: the queue already has a job ${quoted(added.id)}`)
}

/** Retries or removes the named jobs. If some cannot be changed, it changes the others and then fails. */
async function changeJobs({ handle, options, output, screen, signal }: JobsRun, action: 'retry' | 'remove'): Promise<void> {
  const ids = [...new Set(options.words)]
  const results = await Promise.all(ids.map((id) => handle[action](id, { signal })))
  const unchanged = ids.filter((_, i) => results[i]?.result !== true)
  const [verb, count] = [action === 'retry' ? 'retried' : 'removed', ids.length - unchanged.length]
  output.value({ [verb]: count })
  screen.line(`${verb} ${plural(count, 'job')}`)
  if (unchanged.length === 0) return
  const what = action === 'retry' ? 'failed job' : 'job'
  throw new MosaikError('ERR_NOT_FOUND', `there is no ${what} ${unchanged.map(quoted).join(', ')} in ${quoted(options.name)}`)
}

async function retryAll(run: JobsRun): Promise<void> {
  const { result: retried } = await run.handle.retryAll(bulkOptions(run))
  run.output.value({ retried })
  run.screen.line(`retried ${plural(retried, 'job')}`)
}

async function removeAll(run: JobsRun): Promise<void> {
  const { result: removed } = await run.handle.removeAll({ state: stateOf(run.options.words[0] ?? ''), ...bulkOptions(run) })
  run.output.value({ removed })
  run.screen.line(`removed ${plural(removed, 'job')}`)
}

function bulkOptions({ client, options: { finishedBefore: given }, signal }: JobsRun): {
  finishedBefore?: Date | number
  signal: AbortSignal
} {
  if (given === undefined) return { signal }
  const now = client.network.discovery.endpoint.clock.now()
  return { finishedBefore: typeof given === 'number' ? Math.max(0, Math.floor(now - given)) : given, signal }
}

async function setPaused({ handle, output, screen, signal }: JobsRun, isPaused: boolean): Promise<void> {
  const { result: isChanged } = await handle[isPaused ? 'pause' : 'resume']({ signal })
  output.value({ isPaused, isChanged })
  if (isPaused) screen.line(isChanged ? 'paused; active jobs finish, and no others start' : 'the queue was already paused')
  else screen.line(isChanged ? 'resumed' : 'the queue was not paused')
}

function listSchedules({ handle, output, screen }: JobsRun): void {
  const schedules = [...handle.schedules]
  for (const [name, repeat] of schedules) output.value({ name, ...repeat })
  const rows = schedules.map(([name, repeat]) =>
    'cron' in repeat
      ? [name, repeat.cron, repeat.timeZone ?? 'UTC']
      : [name, `every ${typeof repeat.every === 'number' ? `${repeat.every}ms` : repeat.every}`, ''],
  )
  screen.table(
    [{ title: 'SCHEDULE', min: 12 }, { title: 'REPEATS' }, { title: 'TIME ZONE' }],
    rows.map((row) => row.map(sanitize)),
  )
}

function plain({ data, result, ...job }: JobInfo<unknown, unknown>): object {
  return { ...job, data: toJson(data), ...(result !== undefined && { result: toJson(result) }) }
}

function priorityFlag(text: string): number {
  if (text.trim() === '' || !Number.isFinite(Number(text))) throw new InvalidArgumentError('pass a number')
  return Number(text)
}

/** Parses ISO 8601. `Date` alone would also accept "7", and turn 30 February into a day in March. */
function dateFlag(text: string): Date {
  const day = /^\d{4}-\d\d-\d\d(?=T|$)/.exec(text)?.[0] ?? ''
  if (formatDate(Date.parse(day))?.startsWith(day) === true && !Number.isNaN(Date.parse(text))) return new Date(text)
  throw new InvalidArgumentError('pass a date in ISO 8601, like 2031-05-04 or 2031-05-04T07:00+02:00')
}
