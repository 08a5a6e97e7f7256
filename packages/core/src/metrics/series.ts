import type { Counter, Gauge, Histogram } from './metrics.ts'

export type MetricKind = 'counter' | 'gauge' | 'histogram'

/** Everything of one name. `key` of a series: its label text as the exposition writes it. */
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
  /** Scopes that use it; infinite when it was asked for without one. */
  holders: number
  value: number
  sum: number
  /** Observations per bucket (not cumulated), one more for those above the last. Empty unless a histogram. */
  readonly counts: number[]
  readonly handle: Counter | Gauge | Histogram
}
