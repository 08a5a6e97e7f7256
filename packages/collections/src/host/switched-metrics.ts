import type { Counter, Gauge, Histogram, Labels, Metrics, MetricsScope } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'

/** A counter or gauge that forwards to a series in the registry while it is connected. A counter restarts at 0 at each connection. */
class Series implements Counter, Gauge {
  readonly #kind: 'counter' | 'gauge'
  readonly #name: string
  readonly #labels: Labels | undefined
  #value = 0
  #target: Counter | Gauge | undefined

  constructor(kind: 'counter' | 'gauge', name: string, labels: Labels | undefined) {
    this.#kind = kind
    this.#name = name
    this.#labels = labels
  }

  connect(metrics: Metrics | undefined): void {
    this.#target = metrics?.[this.#kind](this.#name, this.#labels)
    // A collection with the same name but another kind may share the series, so a gauge that is still 0 must not overwrite it.
    if (this.#kind === 'gauge' && this.#value !== 0) this.set(this.#value)
  }

  set(value: number): void {
    this.#value = value
    ;(this.#target as Gauge | undefined)?.set(value)
  }

  add(n: number = 1): void {
    this.#value += n
    this.#target?.add(n)
  }
}

/** Series of one replica that are in the registry only between `open` and `close`. It may be opened again. */
export class SwitchedMetrics implements MetricsScope {
  readonly #registry: Metrics
  readonly #series = new Map<string, Series>()
  /** The tasks that wait for `open`. */
  readonly #tasks = new Set<() => void>()
  #scope: MetricsScope | undefined

  constructor(registry: Metrics) {
    this.#registry = registry
  }

  open(): void {
    if (this.#scope !== undefined) return
    this.#scope = metricsScope(this.#registry)
    for (const series of this.#series.values()) series.connect(this.#scope)
    for (const task of this.#tasks) if (this.#tasks.delete(task)) task()
  }

  close(): void {
    if (this.#scope === undefined) return
    this.#scope.close()
    this.#scope = undefined
    for (const series of this.#series.values()) series.connect(undefined)
  }

  scope(): MetricsScope {
    return this
  }

  counter(name: string, labels?: Labels): Counter {
    return this.#seriesOf('counter', name, labels)
  }

  gauge(name: string, labels?: Labels): Gauge {
    return this.#seriesOf('gauge', name, labels)
  }

  histogram(): Histogram {
    throw new Error('a replica has no histograms')
  }

  text(): string {
    return this.#registry.text()
  }

  beforeText(task: () => void): () => void {
    if (this.#scope === undefined) this.#tasks.add(task)
    else if (this.#scope.beforeText === undefined) task()
    else return this.#scope.beforeText(task)
    return () => void this.#tasks.delete(task)
  }

  #seriesOf(kind: 'counter' | 'gauge', name: string, labels: Labels | undefined): Series {
    const key = [name, ...Object.values(labels ?? {})].join(' ')
    let series = this.#series.get(key)
    if (series === undefined) {
      this.#series.set(key, (series = new Series(kind, name, labels)))
      series.connect(this.#scope)
    }
    return series
  }
}
