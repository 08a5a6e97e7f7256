/** Compares the directory that the archiver has left with the records. */
import type { History, JudgedRound } from '../../../../apps/mosaik/src/data/history/driver/reader.ts'
import { momentAt } from '../../../../apps/mosaik/src/data/history/driver/seek.ts'
import type { ReportedRound } from './archiver.ts'
import { type StoreName, STORES, type TimeSpan } from './record.ts'
import { replayMoment } from './replay.ts'
import type { HistoryScene } from './scene.ts'

/** Numbers of rounds that a seed replays, among those next to a change of the groups or their bases, and among the others. */
const SAMPLE = { edges: 8, others: 4 }
/** Time that may pass between a round's start and its report, ms. */
const LONGEST_ROUND_MS = 5_000

export async function checkHistory(scene: HistoryScene): Promise<void> {
  const history = await scene.archiver.openHistory()
  const rounds = await Array.fromAsync(history.between(-Infinity, Infinity))
  checkKept(scene, rounds)
  const sample = sampleOf(scene, rounds)
  for (const [at, round] of rounds.entries()) {
    if (!sample.has(round)) continue
    const span = scene.archiver.clock.trueSpanOf(round, windowOf(scene.archiver.rounds, rounds, at))
    if (span === undefined) return scene.run.violate('moments-are-right', `the archiver's clock has not shown the time of ${round.stamp}`)
    await checkRound(scene, history, round, span).catch((error: Error) => {
      scene.run.violate('moments-replay', `${round.stamp}: ${error.stack}`)
    })
  }
}

export function isWhole({ restorable, missing }: JudgedRound): boolean {
  return restorable.length > 0 && missing.length === 0
}

function isSame(a: TimeSpan, b: TimeSpan): boolean {
  return a.from === b.from && a.to === b.to
}

function checkKept({ run, archiver }: HistoryScene, rounds: readonly JudgedRound[]): void {
  // A step of the clock may shorten the window of `--keep`.
  const keptSince = run.now - run.plan.keep + archiver.clock.distance + LONGEST_ROUND_MS
  for (const reported of archiver.rounds.filter(({ isSaved, window }) => isSaved && window.to > keptSince)) {
    const stored = rounds.find((round) => isSame(round, reported))
    if (stored !== undefined && isWhole(stored)) continue
    const why = stored?.missing.map(({ problem }) => problem).join('; ') ?? 'the directory lacks it'
    run.violate('moments-stay', `the round that was saved at ${reported.window.to} ms cannot be restored: ${why}`)
  }
}

function sampleOf({ run }: HistoryScene, rounds: readonly JudgedRound[]): Set<JudgedRound> {
  const basesAt = (at: number): string | undefined => rounds[at]?.restorable.map(({ base }) => base.name).join()
  const isEdge = (round: JudgedRound, at: number): boolean =>
    basesAt(at) !== basesAt(at - 1) || basesAt(at) !== basesAt(at + 1) || round.log !== rounds[at - 1]?.log
  const edges = run.draw.some(
    rounds.filter((round, at) => round.restorable.length > 0 && isEdge(round, at)),
    SAMPLE.edges,
  )
  const rest = rounds.filter((round) => round.restorable.length > 0 && !edges.includes(round))
  const others = run.draw.some(rest, SAMPLE.edges + SAMPLE.others - edges.length)
  return new Set([...edges, ...others, ...rounds.slice(-1)])
}

/** Returns the true times within which a round took place. One that a kill has kept from its report lies between its neighbours. */
function windowOf(reports: readonly ReportedRound[], rounds: readonly JudgedRound[], at: number): TimeSpan {
  const reportOf = (round: JudgedRound): ReportedRound[] => reports.filter((each) => isSame(each, round))
  const [own] = reportOf(rounds[at] as JudgedRound)
  if (own !== undefined) return own.window
  const before = rounds.slice(0, at).flatMap(reportOf).at(-1)
  const [after] = rounds.slice(at + 1).flatMap(reportOf)
  return { from: before?.window.to ?? 0, to: after?.window.from ?? Infinity }
}

async function checkRound({ run, service, scratch }: HistoryScene, history: History, round: JudgedRound, span: TimeSpan): Promise<void> {
  if (isWhole(round)) {
    const found = await momentAt(history, round.to)
    if (found.stamp !== round.stamp) run.violate('moments-replay', `the end of ${round.stamp} selects ${found.stamp}`)
  }
  const { contents } = await replayMoment(history, round, run.world.clock, scratch)
  // A moment promises all stores, also one that the archiver has overlooked.
  for (const store of isWhole(round) ? STORES : round.restorable.map(({ subject }) => storeOf(subject))) {
    const wrong = service.records[store].judge(contents[store], span)
    if (wrong !== undefined) run.violate('moments-are-right', `in the ${store} of ${round.stamp} (${span.from} to ${span.to} ms), ${wrong}`)
  }
  run.count('moments checked')
  run.count('moments checked that lack a group', Number(!isWhole(round)))
  run.count('moments checked on a later base', Number(round.restorable.some(({ base }) => base.name > (history.logs[1] ?? '~'))))
  run.count('moments checked in a later epoch', Number(round.epoch > 0))
}

function storeOf({ kind, name }: JudgedRound['restorable'][number]['subject']): StoreName {
  if (kind === 'group') return name as StoreName
  return kind === 'database' ? 'database' : 'collection'
}
