/** Finds the moment of a time. It reads only the logs since that moment's bases. */
import { MosaikError } from '@mosaik/node'
import { shortId } from '@mosaik/core'
import { describeMissing, isMoment, MOMENT_MS } from '../logic/moments.ts'
import { utcText } from '../logic/times.ts'
import { epochIn, stampIn, timeIn } from '../wire/names.ts'
import { findBreaks } from './find-breaks.ts'
import type { History, JudgedRound } from './reader.ts'

/** How far from a time in a gap the nearest moments are looked for, ms. */
const NEAR_MS = 3_600_000

interface Search {
  moment?: JudgedRound | undefined
  /** The last round that was looked for, whether or not it is a moment. */
  last?: JudgedRound | undefined
  /** The last round at which any group can be restored. */
  partial?: JudgedRound | undefined
  /** Whether a round has followed those that were looked for. */
  hasPassed: boolean
}

/** Returns the last moment that has ended by `at`. Rejects with `ERR_NOT_FOUND` if that time is in a gap. */
export async function momentAt(history: History, at: number): Promise<JudgedRound> {
  const { logs } = history
  const searches: Search[] = []
  for (const epoch of new Set(logs.map(epochIn))) {
    const isNear = (log: string): boolean => epochIn(log) === epoch && timeIn(log) <= at && timeIn(log) >= at - NEAR_MS
    const last = logs.findLastIndex(isNear)
    if (last === -1) continue
    const search = await searchBack(history, logs.findIndex(isNear), last, (round) => round.epoch === epoch && round.to <= at)
    const next = logs[last + 1]
    // The clock has stepped back before it reached this time, so only a later epoch can have it.
    const endsEarlier = next !== undefined && epochIn(next) !== epoch && !search.hasPassed && search.last?.to !== at
    if (!endsEarlier) searches.push(search)
  }
  const moments = searches.flatMap(({ moment }) => moment ?? [])
  const exact = moments.filter(({ to }) => to === at)
  const [moment, ...others] = exact.length > 0 ? exact : moments.filter(({ from }) => at - from <= MOMENT_MS)
  if (moment === undefined) throw await inGap(history, at, searches.at(-1))
  if (others.length === 0) return moment
  const choices = `pass ${utcText(moment.to)} for the first time, or ${others.map(({ to }) => utcText(to)).join(' or ')} for a later one`
  throw new MosaikError('ERR_NOT_FOUND', `the archiver's clock has stepped back, and has shown ${utcText(at)} more than once; ${choices}`)
}

/** Returns the newest moment, and the newest round. Rejects with `ERR_NOT_FOUND` if there is no moment. */
export async function latestMoment(history: History): Promise<{ moment: JudgedRound; last: JudgedRound; partial: JudgedRound }> {
  const { moment, last, partial } = await searchBack(history, 0, history.logs.length - 1, () => true)
  if (moment !== undefined && last !== undefined && partial !== undefined) return { moment, last, partial }
  throw new MosaikError('ERR_NOT_FOUND', `${history.options.directory} has no moment that can be restored${explain(partial ?? last)}`)
}

/** Like `latestMoment`, but rejects if that would give up newer data of some groups because another one is missing. */
export async function newestState(history: History, warn?: (text: string) => void): Promise<JudgedRound> {
  const { moment, partial, last } = await latestMoment(history)
  const isNear = ({ epoch, to }: JudgedRound): boolean => epoch === moment.epoch && to - moment.to <= MOMENT_MS
  if (isNear(partial)) {
    if (!isNear(last)) warn?.(`the archiver ran until ${utcText(last.to)}, but its last round cannot be restored${explain(last)}`)
    if (warn !== undefined) for (const warning of await findBreaks(history, moment)) warn(warning)
    return moment
  }
  const message = `the last moment with all groups is ${utcText(moment.to)}, which you can pass to --at. Some groups reach up to ${utcText(partial.to)}`
  throw new MosaikError('ERR_NOT_FOUND', message + explain(partial))
}

/** Returns the end of a message that says why a round cannot be restored. */
export function explain(round: JudgedRound | undefined): string {
  if (round === undefined) return ''
  if (round.selected.length === 0) return '. It has no group, or --only and --exclude select none'
  if (round.missing.length === 0) return ''
  const lines = round.missing.map((each) => `\n  ${describeMissing(each)}`).join('')
  const flags = round.missing.map(({ subject }) => `--exclude ${shortId(subject.group)}`).join(' ')
  return `. It lacks:${lines}${round.restorable.length > 0 ? `\nFor the other groups, add ${flags}` : ''}`
}

/** Looks for the last moment among the rounds that are `wanted`, from the log at `last` back to the one at `first`. */
async function searchBack(history: History, first: number, last: number, isWanted: (round: JudgedRound) => boolean): Promise<Search> {
  const search: Search = { hasPassed: false }
  for (let end = last; end >= first && search.moment === undefined;) {
    const start = await history.startFor(end)
    const startStamp = start === 0 ? '' : stampIn(history.logs[start] as string)
    const found: Omit<Search, 'hasPassed'> = {}
    let next = start - 1
    for await (const round of history.judged(start, end)) {
      if (!isWanted(round)) {
        search.hasPassed ||= round.log === last
        continue
      }
      found.last = round
      if (round.restorable.length > 0) found.partial = round
      if (isMoment(round)) found.moment = round
      else if (round.log < end && round.selected.some(({ parts }) => parts.some(({ base }) => base < startStamp))) {
        // This verdict may be wrong, because the entries of a base begin before the logs that were read.
        found.moment = undefined
        next = round.log
      }
    }
    search.moment = found.moment
    search.last ??= found.last
    search.partial ??= found.partial
    end = next
  }
  return search
}

async function inGap(history: History, at: number, search: Search | undefined): Promise<MosaikError> {
  const nearest = search?.moment === undefined ? [] : [utcText(search.moment.to)]
  for await (const round of history.between(at, at + NEAR_MS)) {
    if (!isMoment(round)) continue
    nearest.push(utcText(round.to))
    break
  }
  const { directory } = history.options
  const advice = nearest.length > 0 ? `the nearest moments are ${nearest.join(' and ')}` : `"mosaik history ${directory}" lists its times`
  const last = search?.last !== undefined && at - search.last.from <= MOMENT_MS ? search.last : undefined
  return new MosaikError('ERR_NOT_FOUND', `${directory} has no state of ${utcText(at)}; ${advice}${explain(last)}`)
}
