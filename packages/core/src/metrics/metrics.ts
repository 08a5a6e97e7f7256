/** Label values of one time series. */
export type Labels = Readonly<Record<string, string>>

export interface Counter {
  /** Adds `n` (default 1, never negative). */
  add(n?: number): void
}
export interface Gauge {
  set(value: number): void
  add(n: number): void
}
export interface Histogram {
  observe(value: number): void
}

export interface MetricsTextOptions {
  /** `'prometheus'` (default) is the text format 0.0.4. `'openmetrics'` is OpenMetrics 1.0, in which the names of counters end in `_total`. */
  readonly format?: 'prometheus' | 'openmetrics' | undefined
}

/**
 * One registry per node. Names are written with dots (`mosaik.streams.producers.active`); the Prometheus text has
 * underscores. Asking twice for one name and labels gives the same series; a name keeps its kind (`ERR_INVALID_OPTION`).
 */
export interface Metrics {
  counter(name: string, labels?: Labels): Counter
  gauge(name: string, labels?: Labels): Gauge
  histogram(name: string, labels?: Labels, buckets?: readonly number[]): Histogram
  /** All series, in the Prometheus text format unless `options` asks for another. Throws `ERR_INVALID_OPTION` for an unknown format. */
  text(options?: MetricsTextOptions): string
  /** For whoever counts in batches: runs `task` when the text is asked for next, unless the returned function is called before. */
  beforeText?(task: () => void): () => void
  /** The same metrics for something that ends: closing it removes its series, except those that others use. */
  scope?(): MetricsScope
}

export interface MetricsScope extends Metrics {
  /** Idempotent. Updates that come later count nothing. */
  close(): void
}

/** A scope of these metrics. Where they have none, their series stay. */
export function metricsScope(metrics: Metrics): MetricsScope {
  if (metrics.scope !== undefined) return metrics.scope()
  return {
    counter: (name, labels) => metrics.counter(name, labels),
    gauge: (name, labels) => metrics.gauge(name, labels),
    histogram: (name, labels, buckets) => metrics.histogram(name, labels, buckets),
    text: (options) => metrics.text(options),
    ...(metrics.beforeText !== undefined && { beforeText: (task: () => void) => metrics.beforeText?.(task) ?? (() => {}) }),
    close() {},
  }
}
