import type { StreamId } from '@mosaik/core'
import type { Overview } from '../monitor/index.ts'
import type { Sample } from './types.ts'

/** Samples of the item rates of the last ten minutes, for each stream and for all streams together. */
export interface RateSamples {
  /** Adds the result of a polling round. Nodes measure their rates when they are asked, which is at `begunAt`, ms since the epoch. */
  add(overview: Overview, begunAt?: number): void
  /** Returns a stream's samples, the oldest first. Without an id, returns the sums over all streams. */
  samples(stream?: StreamId): readonly Sample[]
  /**
   * Returns the most recent rates of a stream, in items per second, the oldest first. Without an id, returns the sums
   * over all streams.
   */
  recent(stream?: StreamId): readonly number[]
}

/** The samples of streams, and in `calls` those of functions. A stream and a function may have the same id. */
export interface Trends extends RateSamples {
  readonly calls: Omit<RateSamples, 'add'>
}

type Rate = Omit<Sample, 'at'>

/** A stream or function with its current rate. */
interface Series {
  readonly id: string
  readonly rate: Rate | undefined
}

interface Round {
  readonly ms: number
  readonly series: readonly Series[]
}

const NO_RATE: Rate = { items: 0, dropped: 0 }
const EVERY_MS = 2_000
const KEPT_MS = 600_000
const RECENT = 30
/** Maximum number of streams for which rate samples are kept. */
const MAX_STREAMS = 500
const ALL = ''

export function createTrends(): Trends {
  const items = createSamples(({ streams }) => streams)
  const calls = createSamples(({ functions }) =>
    // A function gets samples from its first call on, so that idle functions do not use up the limit.
    functions.map(({ id, rate, total }) => ({
      id,
      rate: rate && total?.calls !== 0 ? { items: rate.calls, dropped: rate.failed } : undefined,
    })),
  )
  const add = (overview: Overview, begunAt?: number): void => {
    items.add(overview, begunAt)
    calls.add(overview, begunAt)
  }
  return { ...items, add, calls }
}

function createSamples(seriesOf: (overview: Overview) => readonly Series[]): RateSamples {
  const kept = new Map<string, Sample[]>()
  /** The polling rounds since the latest sample. The rates of a round cover the `ms` since the round before. */
  let rounds: Round[] = []
  let polledAt: number | undefined
  let sampledAt = Number.NEGATIVE_INFINITY
  const put = (id: string, sample: Sample): void => {
    const samples = kept.get(id) ?? []
    if (!kept.has(id) && kept.size > MAX_STREAMS) return
    samples.push(sample)
    while ((samples[0]?.at ?? 0) < sample.at - KEPT_MS) samples.shift()
    kept.set(id, samples)
  }
  return {
    add(overview, at = overview.at) {
      const series = seriesOf(overview)
      const ms = Math.max(1, at - (polledAt ?? at))
      polledAt = at
      if (kept.size === 0 && series.every(({ rate }) => rate === undefined)) return
      rounds.push({ ms, series })
      if (at < sampledAt + EVERY_MS) return
      const means = meansOf(rounds)
      rounds = []
      sampledAt = at
      // A stream whose producers are gone has no rate, which is recorded as zero.
      for (const id of new Set([ALL, ...series.map((each) => each.id)]))
        if (means.has(id) || kept.has(id)) put(id, { at, ...(means.get(id) ?? NO_RATE) })
      for (const [id, samples] of kept) if ((samples.at(-1)?.at ?? 0) < at - KEPT_MS) kept.delete(id)
    },
    samples: (stream = ALL as StreamId) => kept.get(stream) ?? [],
    recent: (stream = ALL as StreamId) => (kept.get(stream) ?? []).slice(-RECENT).map(({ items }) => Math.round(items * 10) / 10),
  }
}

/** Returns the mean rate of each series over the time of these rounds, and their sum as `ALL`. */
function meansOf(rounds: readonly Round[]): ReadonlyMap<string, Rate> {
  const total = rounds.reduce((sum, { ms }) => sum + ms, 0)
  const means = new Map<string, Rate>()
  const add = (id: string, rate: Rate, share: number): void => {
    const { items, dropped } = means.get(id) ?? NO_RATE
    means.set(id, { items: items + rate.items * share, dropped: dropped + rate.dropped * share })
  }
  for (const { ms, series } of rounds) {
    for (const { id, rate } of series) {
      if (rate === undefined) continue
      add(id, rate, ms / total)
      add(ALL, rate, ms / total)
    }
  }
  return means
}
