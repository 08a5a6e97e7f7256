import { Argument, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import { systemClock, systemDisk } from '@mosaik/core/system'
import { MosaikError } from '@mosaik/node'
import { type CollectionFilter, collectionTitle } from '../data/backup/selection.ts'
import { findWrites } from '../data/history/driver/find-writes.ts'
import { History, type OnCheckingBase } from '../data/history/driver/reader.ts'
import { explain, latestMoment } from '../data/history/driver/seek.ts'
import { Coverage, type Span } from '../data/history/logic/coverage.ts'
import { isMoment, MOMENT_MS } from '../data/history/logic/moments.ts'
import { utcText } from '../data/history/logic/times.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, outputDrained } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { formatBytes, formatDuration } from '../terminal/units.ts'
import { durationFlag } from './actions.ts'
import { failIfStopped, filterFlags } from './backup-shared.ts'
import { bothZones, createStatus, type Status, timeOf, warnIfFuture } from './history-shared.ts'
import { type StateFlags, writeState } from './history-state.ts'

/** Maximum length of a write's text in a line. `--json` has all of it. */
const MAX_TEXT = 200

interface HistoryFlags extends CollectionFilter, Partial<StateFlags> {
  readonly directory: string
  readonly find?: string
  readonly since?: string
  readonly until?: string
  readonly maxLag?: number
}

export const history: ProgramCommand<HistoryFlags> = {
  name: 'history',
  description: 'Reads the directory of "mosaik backup --follow": the times that it covers, its writes, or the state at one time.',
  json: 'values',
  operands: [new Argument('<directory>', 'directory of mosaik backup --follow, or a copy of it')],
  flags: [
    new Option('--at <time>', 'the time of the state: "2027-01-08 14:02:59", 14:02, 2027-01-08T14:02:59Z, 10m (ago), or latest'),
    new Option('--out <file>', 'with --at: the backup to write, for mosaik restore; - for the standard output'),
    new Option('--machines <file>', "with --at: module whose default export lists the program's own state machines"),
    new Option('--find <text>', 'list the writes that contain this text, such as DELETE').conflicts(['at', 'maxLag']),
    new Option('--since <time>', 'list only what is later than this time').conflicts(['at', 'maxLag']),
    new Option('--until <time>', 'list only what is earlier than this time').conflicts(['at', 'maxLag']),
    new Option('--max-lag <time>', 'fail if the newest moment is older than this').argParser(durationFlag).conflicts('at'),
    ...filterFlags(),
  ],
  main: (run) => failIfStopped(run, 'the command was stopped, and no file was written', () => read(run)),
}

async function read(run: Run<HistoryFlags>): Promise<void> {
  const { options, signal, logger } = run
  const { directory, only, exclude, at, out, machines, find, maxLag } = options
  if ((at === undefined) !== (out === undefined)) throw invalidOption('--at and --out need each other: --at TIME --out FILE')
  if (at === undefined && machines !== undefined) throw invalidOption('--machines needs --at')
  const since = options.since === undefined ? -Infinity : timeOf('--since', options.since)
  const until = options.until === undefined ? Infinity : timeOf('--until', options.until)
  if (since > until) throw invalidOption(`--since is ${utcText(since)}, which is later than --until, ${utcText(until)}`)
  warnIfFuture(run, '--since', since)

  using status = createStatus(run)
  const damaged = new Set<string>()
  const onDamaged = (log: string): void => {
    if (!damaged.has(log)) logger.warn('the file %s is damaged or cut short; take it from another copy of the directory', log)
    damaged.add(log)
  }
  const onLog = (time: number): void => status.show(`reading the log of ${utcText(time)}`)
  // The listing checks every base. `--at` and `--max-lag` read only those of their moment, and a search needs none.
  const isListing = at === undefined && find === undefined && maxLag === undefined
  const onCheckingBase = isListing ? showingCheck(status) : undefined
  const opened = await History.open({ disk: systemDisk, directory, only, exclude, signal, onLog, onDamaged, onCheckingBase })
  if (at !== undefined && out !== undefined) return await writeState(run, opened, { at, out, machines }, status)
  if (maxLag !== undefined) return await checkLag(run, opened, maxLag, status)
  if (find !== undefined) return await listWrites(run, findWrites(opened, find, since, until), status)
  await listCoverage(run, opened, { since, until }, status)
}

function showingCheck(status: Status): OnCheckingBase {
  return (name, done, total) => status.show(`checking ${name}.gz: ${formatBytes(done)} of ${formatBytes(total)}`)
}

async function listCoverage(run: Run, opened: History, { since, until }: { since: number; until: number }, status: Status): Promise<void> {
  const { output } = run
  const coverage = new Coverage()
  const showGap = (reasons: readonly string[]): void => reasons.forEach((reason) => output.say(`  gap: ${sanitize(reason)}`))
  const show = ({ from, to, gapBefore }: Span): void => {
    status.clear()
    showGap(gapBefore)
    output.say(`${utcText(from)} to ${utcText(to)}`)
    output.value({ from: utcText(from), to: utcText(to), gapBefore })
  }
  let last: Parameters<typeof explain>[0]
  for await (const round of opened.between(since, until, (log) => coverage.onDamaged(log))) {
    const ended = coverage.add(round, round)
    if (ended !== undefined) show(ended)
    if (round.restorable.length > 0 || (last?.restorable.length ?? 0) === 0) last = round
  }
  const { span, gapAfter } = coverage.end()
  if (span === undefined) {
    const range = since === -Infinity && until === Infinity ? '' : ' in that time'
    throw new MosaikError('ERR_NOT_FOUND', `${opened.options.directory} has no moment that can be restored${range}${explain(last)}`)
  }
  show(span)
  showGap(gapAfter)
  if (gapAfter.length > 0) output.value({ gapAfter })
}

async function checkLag({ output, logger }: Run, opened: History, maxLag: number, status: Status): Promise<void> {
  const { moment, last } = await latestMoment(opened)
  // The lag is taken first, because a large base takes long to check.
  const lag = systemClock.now() - moment.from
  await opened.checkBases(moment, showingCheck(status))
  status.clear()
  const newest = `the newest moment is ${bothZones(moment.to)}`
  output.value({ newest: utcText(moment.to), lagMs: Math.round(lag) })
  if (-lag > Math.max(maxLag, MOMENT_MS))
    throw new MosaikError('ERR_UNHEALTHY', `${newest}, which is in the future; check the clocks of this host and of the archiver`)
  if (lag <= maxLag) {
    if (last.missing.some(({ isDamaged }) => isDamaged)) logger.warn('the last round cannot be restored%s', explain(last))
    return output.say(`${newest}, ${formatDuration(lag)} ago`)
  }
  const cause = isMoment(last)
    ? '. Check that the archiver runs, and that its files are copied'
    : `. The last round cannot be restored${explain(last)}`
  throw new MosaikError('ERR_UNHEALTHY', `${newest}, which is ${formatDuration(lag)} old${cause}`)
}

async function listWrites({ options, output, signal }: Run, writes: ReturnType<typeof findWrites>, status: Status): Promise<void> {
  let count = 0
  for await (const { subject, index, text, before, savedAt } of writes) {
    const moment = before === undefined ? undefined : utcText(before)
    const line = text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}…` : text
    status.clear()
    output.say(`after ${moment ?? 'no moment'}  ${collectionTitle(subject)} #${index}  ${sanitize(line)}`)
    output.value({ after: moment, savedAt: utcText(savedAt), name: subject.name, group: subject.group, index, text })
    count++
    await outputDrained(signal)
  }
  status.clear()
  const summary = count === 0 ? 'no write contains that text' : 'each line has the last moment before its write; pass that time to --at'
  createScreen(output, options).note(summary)
}
