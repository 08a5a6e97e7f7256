import type { Counter, Gauge, Histogram } from './metrics.ts'

export type MetricKind = 'counter' | 'gauge' | 'histogram'

/** All series of one metric name. `series` is keyed by the rendered label text. */
export interface Family {
  readonly name: string
  readonly kind: MetricKind
  readonly help: string | undefined
  readonly buckets: readonly number[]
  readonly series: Map<string, Series>
}

export interface Series {
  readonly family: Family
  readonly labels: string
  /**
   * Number of metrics scopes that use this series; the series is removed when the last one closes. Infinity if the
   * series was requested outside any scope, so that it is never removed.
   */
  holders: number
  value: number
  sum: number
  /**
   * Number of observations in each bucket (not cumulative), plus one entry for values above the last bound. Empty
   * except for histograms.
   */
  readonly counts: number[]
  readonly handle: Counter | Gauge | Histogram
}
