import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import { builtInMetrics } from './built-in.ts'
import { escape, openMetricsText, prometheusText } from './exposition.ts'
import type { Counter, Gauge, Histogram, Labels, Metrics, MetricsScope, MetricsTextOptions } from './metrics.ts'
import type { Family, MetricKind, Series } from './series.ts'

/** Options of `createMetrics`. */
export interface MetricsOptions {
  /**
   * Maximum number of time series. Default 15 000. Above the limit, all new label combinations of a metric are recorded
   * in a single series, labelled `overflow="true"`.
   */
  readonly maxSeries?: number
  /** Labels added to every series, for example `{ network: shortId(id) }`. */
  readonly labels?: Labels
  /**
   * Help texts for your own metrics, by name: `{ 'shop.orders': 'Orders accepted.' }`. Mosaik's metrics already have
   * help texts.
   */
  readonly help?: Readonly<Record<string, string>> | undefined
}

const NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/
const LABEL = /^[a-zA-Z_][a-zA-Z0-9_]*$/
const MAX_SERIES = 15_000
/** Default histogram bounds in seconds, from 1 ms to 10 s, which covers the latencies that Mosaik measures. */
const DEFAULT_BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]
const OVERFLOW_LABELS = { overflow: 'true' }
const OVERFLOWED = 'mosaik.metrics.overflowed'

/** Creates an empty metrics registry. It shares no state with other registries in the process. */
export function createMetrics(options: MetricsOptions = {}): Metrics {
  const maxSeries = check.integer('maxSeries', options.maxSeries, { min: 1, max: 10_000_000, default: MAX_SERIES })
  const help = Object.entries(check.options('help', options.help)).map(
    ([name, text]) => [exposedName(name), check.text<string>(`help of ${name}`, text)] as const,
  )
  return new Registry(maxSeries, options.labels ?? {}, new Map(help))
}

/** A registry that records nothing. Its text contains no series. */
export const noMetrics: Metrics = {
  counter: () => ({ add() {} }),
  gauge: () => ({ set() {}, add() {} }),
  histogram: () => ({ observe() {} }),
  text: (options) => exposition(new Map(), options),
}

class Registry implements Metrics {
  readonly #families = new Map<string, Family>()
  readonly #maxSeries: number
  readonly #labels: Labels
  readonly #help: ReadonlyMap<string, string>
  readonly #batches = new Set<() => void>()
  #size = 0

  constructor(maxSeries: number, labels: Labels, help: ReadonlyMap<string, string>) {
    this.#help = help
    this.#maxSeries = maxSeries
    this.#labels = labels
  }

  counter(name: string, labels?: Labels): Counter {
    return this.#permanent(this.#series(name, 'counter', labels, [])).handle as Counter
  }
  gauge(name: string, labels?: Labels): Gauge {
    return this.#permanent(this.#series(name, 'gauge', labels, [])).handle as Gauge
  }
  histogram(name: string, labels?: Labels, buckets: readonly number[] = DEFAULT_BUCKETS): Histogram {
    return this.#permanent(this.#series(name, 'histogram', labels, buckets)).handle as Histogram
  }
  text(options?: MetricsTextOptions): string {
    for (const task of this.#batches) task()
    this.#batches.clear()
    return exposition(this.#families, options)
  }

  beforeText(task: () => void): () => void {
    this.#batches.add(task)
    return () => void this.#batches.delete(task)
  }

  scope(): MetricsScope {
    const held = new Set<Series>()
    let isOpen = true
    const use = (series: Series): Series => {
      if (!held.has(series)) series.holders++
      held.add(series)
      return series
    }
    return {
      counter: (name, labels) => (isOpen ? (use(this.#series(name, 'counter', labels, [])).handle as Counter) : noMetrics.counter(name)),
      gauge: (name, labels) => (isOpen ? (use(this.#series(name, 'gauge', labels, [])).handle as Gauge) : noMetrics.gauge(name)),
      histogram: (name, labels, buckets = DEFAULT_BUCKETS) =>
        isOpen ? (use(this.#series(name, 'histogram', labels, buckets)).handle as Histogram) : noMetrics.histogram(name),
      text: (options) => this.text(options),
      beforeText: (task) => this.beforeText(task),
      close: () => {
        isOpen = false
        for (const series of held) if (--series.holders === 0) this.#remove(series)
        held.clear()
      },
    }
  }

  #remove({ family, labels }: Series): void {
    family.series.delete(labels)
    this.#size--
    if (family.series.size === 0) this.#families.delete(family.name)
  }

  #permanent(series: Series): Series {
    series.holders = Number.POSITIVE_INFINITY
    return series
  }

  #series(name: string, kind: MetricKind, labels: Labels | undefined, buckets: readonly number[]): Series {
    const family = this.#family(name, kind, buckets)
    const key = labelText(name, { ...this.#labels, ...labels })
    const existing = family.series.get(key)
    if (existing !== undefined) return existing
    if (this.#size < this.#maxSeries || labels === undefined) return this.#create(family, key)
    this.counter(OVERFLOWED).add()
    const shared = labelText(name, { ...this.#labels, ...OVERFLOW_LABELS })
    return family.series.get(shared) ?? this.#create(family, shared)
  }

  #family(name: string, kind: MetricKind, buckets: readonly number[]): Family {
    const text = exposedName(name)
    const existing = this.#families.get(text)
    if (existing !== undefined) {
      if (existing.kind === kind) return existing
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `the metric ${name} is already a ${existing.kind}, so it cannot be registered as a ${kind}`,
      )
    }
    if (!NAME.test(text))
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `a metric name may contain only letters, digits, dots and underscores; got ${JSON.stringify(name)}`,
      )
    if (buckets.some((bound, i) => !Number.isFinite(bound) || (i > 0 && bound <= (buckets[i - 1] as number)))) {
      throw new MosaikError('ERR_INVALID_OPTION', `the bucket bounds of the histogram ${name} must be finite and ascending`)
    }
    const help = this.#help.get(text) ?? builtInMetrics.get(name)?.help
    const family: Family = { name: text, kind, help, buckets: [...buckets], series: new Map() }
    this.#families.set(text, family)
    return family
  }

  #create(family: Family, key: string): Series {
    const counts = family.kind === 'histogram' ? new Array<number>(family.buckets.length + 1).fill(0) : []
    const series: Series = { family, labels: key, holders: 0, value: 0, sum: 0, counts, handle: undefined as never }
    Object.assign(series, { handle: handleOf(family, series) })
    family.series.set(key, series)
    this.#size++
    return series
  }
}

function exposedName(name: string): string {
  return name.replaceAll('.', '_')
}

function exposition(families: ReadonlyMap<string, Family>, options: MetricsTextOptions | undefined): string {
  const format = check.oneOf('format', options?.format, ['prometheus', 'openmetrics'], { default: 'prometheus' })
  return format === 'openmetrics' ? openMetricsText(families) : prometheusText(families)
}

function handleOf(family: Family, series: Series): Counter | Gauge | Histogram {
  return family.kind === 'counter' ? counterOf(family, series) : family.kind === 'gauge' ? gaugeOf(series) : histogramOf(family, series)
}

function counterOf(family: Family, series: Series): Counter {
  return {
    add: (n = 1) => {
      if (!(n >= 0)) throw new MosaikError('ERR_INVALID_OPTION', `the counter ${family.name} cannot decrease; add() was called with ${n}`)
      series.value += n
    },
  }
}

function gaugeOf(series: Series): Gauge {
  return { set: (value) => void (series.value = value), add: (n) => void (series.value += n) }
}

function histogramOf({ buckets }: Family, series: Series): Histogram {
  return {
    observe: (value) => {
      const found = buckets.findIndex((bound) => value <= bound)
      const bucket = found === -1 ? buckets.length : found
      series.counts[bucket] = (series.counts[bucket] as number) + 1
      series.sum += value
      series.value++
    },
  }
}

/** Renders labels as `a="1",b="2"`. They are sorted by name, so the order in which they were given does not matter. */
function labelText(name: string, labels: Labels): string {
  return Object.keys(labels)
    .sort()
    .map((label) => {
      if (!LABEL.test(label))
        throw new MosaikError('ERR_INVALID_OPTION', `the metric ${name} has a label with the invalid name ${JSON.stringify(label)}`)
      return `${label}="${escape(String(labels[label]))}"`
    })
    .join(',')
}
