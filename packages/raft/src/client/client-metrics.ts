import { type Clock, type Gauge, type Labels, type Metrics, type MetricsScope, MosaikError } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'
import { LatencySampler } from '../driver/status/metrics.ts'

/** Counts and times the calls of one client, under the names that a member uses. See docs/reference/metrics.md. */
export class ClientMetrics {
  /** Latency from sending commands to their outcome. */
  readonly commands: LatencySampler
  /** Latency from sending strong queries to their result. */
  readonly reads: LatencySampler
  readonly #metrics: MetricsScope
  readonly #labels: Labels
  readonly #waitingCalls: Gauge
  readonly #waitingReads: Gauge

  constructor(given: Metrics, clock: Clock, labels: Labels) {
    const metrics = metricsScope(given)
    this.#metrics = metrics
    this.#labels = labels
    this.commands = new LatencySampler(clock, metrics.histogram('mosaik.groups.raft.forward.seconds', labels))
    this.reads = new LatencySampler(clock, metrics.histogram('mosaik.groups.raft.read.seconds', labels))
    this.#waitingCalls = metrics.gauge('mosaik.groups.calls.waiting', labels)
    this.#waitingReads = metrics.gauge('mosaik.groups.queries.waiting', labels)
  }

  /** Counts a call that was refused or has failed. */
  failed(call: 'command' | 'query', error: unknown): void {
    const code = MosaikError.is(error) ? error.code : 'aborted'
    this.#metrics.counter('mosaik.groups.calls.failed', { ...this.#labels, call, code }).add()
  }

  setWaiting(calls: number, reads: number): void {
    this.#waitingCalls.set(calls)
    this.#waitingReads.set(reads)
  }

  close(): void {
    this.setWaiting(0, 0)
    this.#metrics.close()
  }
}
