import { shortId } from '@mosaik/core'
import type { Counter, Gauge, GroupId, Labels, Metrics, MetricsScope, NetworkId, StoreId } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'
import { SwitchedMetrics } from './switched-metrics.ts'

const PREFIX = 'mosaik.collections'

/** The values from which the names and labels of a replica's metrics are built. See docs/reference/metrics.md. */
interface SeriesNames {
  readonly network: NetworkId
  readonly group: GroupId
  readonly store: StoreId
  /** The collection's name. For a collection that has a secret, the short form of its group id is used instead. */
  readonly name: string
  readonly kind: string
  readonly metricName: string
}

/** The metrics of one replica. */
export class CopyMetrics {
  readonly #given: Metrics
  readonly #metrics: MetricsScope
  /** On a client, the series that describe the data, and so exist only while it has a copy. */
  readonly #ofCopy: SwitchedMetrics | undefined
  readonly #scopes = new Set<MetricsScope>()
  readonly #labels: Labels
  readonly #size: Gauge
  readonly #bytes: Gauge
  readonly #syncs: Counter
  readonly #misfits: Counter
  readonly #displaced: Counter
  readonly #cancels: (() => void)[] = []

  constructor(given: Metrics, { network, group, store, name, kind, metricName }: SeriesNames, isClient: boolean) {
    const metrics = metricsScope(given)
    this.#given = given
    this.#metrics = metrics
    this.#ofCopy = isClient ? new SwitchedMetrics(given) : undefined
    const labels = { network: shortId(network), group: shortId(group), store: shortId(store) }
    this.#labels = labels
    metrics.gauge(`${PREFIX}.info`, { ...labels, name, kind }).set(1)
    this.#size = this.dataGauge(`${metricName}.size`)
    this.#bytes = this.dataGauge(kind === 'database' ? 'database.bytes' : 'bytes')
    this.#syncs = metrics.counter(`${PREFIX}.syncs.started`, labels)
    this.#misfits = metrics.counter(`${PREFIX}.misfits`, labels)
    this.#displaced = metrics.counter(`${PREFIX}.displaced`, labels)
  }

  /** Returns the gauge `mosaik.collections.<name>`, with the collection's labels and `labels`. It ends with the replica. */
  gauge(name: string, labels?: Labels): Gauge {
    return this.#metrics.gauge(`${PREFIX}.${name}`, { ...this.#labels, ...labels })
  }

  /** Like `gauge`, for a value that is read from the data. A client without a copy has no such series. */
  dataGauge(name: string, labels?: Labels): Gauge {
    return (this.#ofCopy ?? this.#metrics).gauge(`${PREFIX}.${name}`, { ...this.#labels, ...labels })
  }

  /** Like `dataGauge`, for a counter. */
  dataCounter(name: string): Counter {
    return (this.#ofCopy ?? this.#metrics).counter(`${PREFIX}.${name}`, this.#labels)
  }

  setHasCopy(hasCopy: boolean): void {
    if (hasCopy) this.#ofCopy?.open()
    else this.#ofCopy?.close()
  }

  /** Like `gauge`, for a counter. */
  counter(name: string, labels?: Labels): Counter {
    return this.#metrics.counter(`${PREFIX}.${name}`, { ...this.#labels, ...labels })
  }

  /** Like `gauge`, for a series that may end before the replica does. `close` removes it. */
  closableGauge(name: string, labels: Labels): { readonly gauge: Gauge; close(): void } {
    const scope = metricsScope(this.#given)
    this.#scopes.add(scope)
    const close = (): void => void (this.#scopes.delete(scope) && scope.close())
    return { gauge: scope.gauge(`${PREFIX}.${name}`, { ...this.#labels, ...labels }), close }
  }

  /**
   * Returns a function that schedules `update` for just before the metrics are next read. If the registry has no such hook, the
   * function runs `update` at once.
   */
  lazily(update: () => void): () => void {
    let cancel: (() => void) | undefined
    this.#cancels.push(() => cancel?.())
    return () => {
      cancel = this.#given.beforeText?.(update)
      if (cancel === undefined) update()
    }
  }

  size(items: number, bytes: number): void {
    this.#bytes.set(bytes)
    this.#size.set(items)
  }

  syncStarted(): void {
    this.#syncs.add()
  }

  misfit(): void {
    this.#misfits.add()
  }

  displaced(count: number): void {
    this.#displaced.add(count)
  }

  close(): void {
    for (const cancel of this.#cancels) cancel()
    this.size(0, 0)
    this.#metrics.close()
    this.#ofCopy?.close()
    for (const scope of this.#scopes) scope.close()
  }
}
