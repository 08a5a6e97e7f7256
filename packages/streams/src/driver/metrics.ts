import { type Counter, type Endpoint, type Gauge, type Labels, type Metrics, type MetricsScope, shortId, type StreamId } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'

/** The metric series of one producer. */
export interface ProducerMetrics {
  /** Removes the producer's series. */
  close(): void
  readonly consumers: Gauge
  readonly accepted: Counter
  readonly rejected: Counter
  readonly items: readonly Counter[]
  readonly bytes: readonly Counter[]
  readonly dropped: Counter
}

/** The metric series of all consumers of one stream. */
export interface ConsumerMetrics {
  /**
   * Called when a consumer closes. The stream's metric series are removed once no producer or consumer of the stream is
   * open.
   */
  close(): void
  readonly active: Gauge
  readonly producers: Gauge
  /** Counters of the items that the application has read. */
  readonly items: readonly Counter[]
  readonly bytes: readonly Counter[]
  readonly invalid: Counter
  /** Counters of the items received from producers, whether or not the application has read them. */
  readonly allItems: readonly Counter[]
  readonly allBytes: readonly Counter[]
}

/** Creates the metrics of a node's streams. */
export class StreamMetrics {
  readonly producers: Gauge
  readonly accepted: Counter
  readonly rejected: Counter
  readonly #metrics: Metrics
  readonly #network: string

  constructor(metrics: Metrics, network: string) {
    this.#metrics = metrics
    this.#network = network
    this.producers = metrics.gauge('mosaik.streams.producers.active', { network })
    this.accepted = metrics.counter('mosaik.streams.connections.accepted', { network })
    this.rejected = metrics.counter('mosaik.streams.connections.rejected', { network })
  }

  /** Returns the counter of peers whose tickets were refused for this reason. */
  ticketsRefused(reason: string): Counter {
    return this.#metrics.counter('mosaik.streams.tickets.refused', { network: this.#network, reason })
  }

  producer(id: StreamId, name: string): ProducerMetrics {
    const { metrics, labels } = this.#open(id, name)
    return {
      close: () => metrics.close(),
      consumers: metrics.gauge('mosaik.streams.producer.consumers', labels),
      accepted: metrics.counter('mosaik.streams.producer.consumers.accepted', labels),
      rejected: metrics.counter('mosaik.streams.producer.consumers.rejected', labels),
      items: [metrics.counter('mosaik.streams.producer.items.sent', labels), metrics.counter('mosaik.streams.datums.total', labels)],
      bytes: [metrics.counter('mosaik.streams.producer.bytes.sent', labels), metrics.counter('mosaik.streams.bytes.total', labels)],
      dropped: metrics.counter('mosaik.streams.producer.items.dropped', labels),
    }
  }

  consumer(id: StreamId, name: string): ConsumerMetrics {
    const { metrics, labels } = this.#open(id, name)
    return {
      close: () => metrics.close(),
      active: metrics.gauge('mosaik.streams.consumers.active', labels),
      producers: metrics.gauge('mosaik.streams.consumer.producers', labels),
      items: [metrics.counter('mosaik.streams.consumer.items.received', labels)],
      bytes: [metrics.counter('mosaik.streams.consumer.bytes.received', labels)],
      invalid: metrics.counter('mosaik.streams.consumer.items.invalid', labels),
      allItems: [metrics.counter('mosaik.streams.datums.total', labels)],
      allBytes: [metrics.counter('mosaik.streams.bytes.total', labels)],
    }
  }

  #open(id: StreamId, name: string): { readonly metrics: MetricsScope; readonly labels: Labels } {
    const labels = { stream: shortId(id), network: this.#network }
    const metrics = metricsScope(this.#metrics)
    metrics.gauge('mosaik.streams.info', { ...labels, name }).set(1)
    return { metrics, labels }
  }
}

/**
 * Counts a stream's items and bytes, and adds them to the metrics in batches. Updating the metrics for each item would
 * cost as much as handling the item itself. The metrics are updated once per event-loop iteration, and whenever they
 * are read.
 */
export class BatchedCounter {
  readonly #node: Pick<Endpoint, 'clock' | 'metrics'>
  readonly #itemCounters: readonly Counter[]
  readonly #byteCounters: readonly Counter[]
  #items = 0
  #bytes = 0
  #cancel: (() => void) | undefined

  constructor(node: Pick<Endpoint, 'clock' | 'metrics'>, items: readonly Counter[], bytes: readonly Counter[]) {
    this.#node = node
    this.#itemCounters = items
    this.#byteCounters = bytes
  }

  add(bytes: number): void {
    if (this.#items === 0) {
      this.#node.clock.turn(this.#report)
      this.#cancel = this.#node.metrics.beforeText?.(this.#report)
    }
    this.#items += 1
    this.#bytes += bytes
  }

  readonly #report = (): void => {
    if (this.#items === 0) return
    this.#cancel?.()
    for (const counter of this.#itemCounters) counter.add(this.#items)
    for (const counter of this.#byteCounters) counter.add(this.#bytes)
    this.#items = 0
    this.#bytes = 0
  }
}
