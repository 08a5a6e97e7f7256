import { drawBurstSize, playBurst } from '../burst.ts'
import type { CallConditions } from '../calls.ts'
import type { Draw } from '../draw.ts'
import type { OperationsCluster, Process } from './cluster.ts'
import { REPLICA_CALL_MS } from './replica.ts'
import type { ObservedReplica } from './replica.ts'
import type { OperationsRun } from './run.ts'
import { WriteSource } from './writes.ts'
import type { DrawnWrite } from './writes.ts'

/** Number of writes per step (`BURST_STEP_MS`) of a write burst, which gives 2 000 writes per second. */
const BURST_STEP_WRITES = 10
const BURST_STEP_MS = 5
const PRELOAD_BATCH = 500
const LONG_TIMEOUT_MS = 120_000
/**
 * Sizes of large values, in bytes. They are smaller than in the other simulations, because here the values stay in the
 * state and in each snapshot.
 */
const LARGE_BYTES = [17_000, 17_000, 70_000]

/** The simulated application, which writes through the running processes. */
export class Load {
  /**
   * Whether writes to a Once collection are postponed. A Once accepts only one write, so that write waits until the
   * scenario has split the group into two lineages (diverged Raft logs).
   */
  holdsOnce: boolean
  readonly #run: OperationsRun
  readonly #cluster: OperationsCluster
  readonly #draw: Draw
  readonly #atOnce: Draw
  readonly #sources: readonly WriteSource[]
  #isStopped = false

  constructor(run: OperationsRun, cluster: OperationsCluster) {
    this.#run = run
    this.#cluster = cluster
    this.#draw = run.draw.under('load')
    this.#atOnce = run.draw.under('calls at once')
    this.#sources = run.oracles.map(({ kind }) => new WriteSource(kind, run.draw.under(kind)))
    this.holdsOnce = run.plan.operations.some(({ type }) => type === 'partition')
  }

  /** Fills the collections with more writes than their Raft logs retain. */
  async preload(): Promise<void> {
    const { writes, valueBytes } = this.#run.plan.system.preload
    const [writer, batch] = [this.#cluster.writers[0], valueBytes === 0 ? PRELOAD_BATCH : 2]
    for (let done = 0; writer !== undefined && done < writes; done += batch) {
      await Promise.all(Array.from({ length: Math.min(batch, writes - done) }, () => this.add(writer, LONG_TIMEOUT_MS, valueBytes)))
    }
  }

  async writeSteadily(): Promise<void> {
    const { writesPerSecond } = this.#run.plan.system
    while (writesPerSecond > 0 && !this.#isStopped) {
      this.write(1)
      await this.#run.pass(this.#draw.around(1_000 / writesPerSecond))
    }
  }

  /** Starts the scenario's bursts of writes, and resolves while they are still in flight. */
  async burst(): Promise<void> {
    await this.#burstSteadily()
    if (this.callAtOnce()) await this.#run.pass(this.#atOnce.float(0, 2 * this.#run.plan.system.maxLatencyMs))
  }

  /**
   * With some probability, starts many simultaneous calls on one replica, without waiting for them. Returns whether it
   * started any.
   */
  callAtOnce(): boolean {
    const [run, draw, { writers }] = [this.#run, this.#atOnce, this.#cluster]
    if (!run.plan.system.callsAtOnce || this.#isStopped || writers.length === 0 || draw.chance(0.4)) return false
    const [{ replicas, network }, i] = [draw.pick(writers), draw.int(0, this.#sources.length - 1)]
    const [replica, source] = [replicas[i] as ObservedReplica, this.#sources[i] as WriteSource]
    if (this.#isHeld(replica)) return false
    const mayPad = ['map', 'vec', 'queue'].includes(replica.oracle.kind)
    const writeFor = ({ flaw, padding }: CallConditions): DrawnWrite => {
      if (flaw === 'unencodable') return source.unencodable()
      return padding !== undefined && mayPad ? source.addition(padding) : source.any(replica.content)
    }
    const size = drawBurstSize(draw)
    run.log(`burst of ${size} calls on ${replica.name} ${replica.oracle.kind}`)
    run.count('bursts')
    void playBurst({
      draw,
      size,
      clock: network.discovery.endpoint.clock,
      timeout: REPLICA_CALL_MS,
      flightMs: 2 * run.plan.system.maxLatencyMs,
      largeBytes: LARGE_BYTES,
      call: (limits) => replica.call(writeFor(limits), limits),
    })
    return true
  }

  async #burstSteadily(): Promise<void> {
    const steps = this.#run.plan.system.burst / BURST_STEP_WRITES
    if (steps === 0 || this.#draw.chance(0.5)) return
    for (let step = 0; step < steps; step++) void this.#run.pass(step * BURST_STEP_MS).then(() => this.write(BURST_STEP_WRITES))
    await this.#run.pass(this.#draw.float(0, steps * BURST_STEP_MS))
  }

  /** Makes `count` writes, each with a random method on a random one of `writers`, without waiting for them. */
  write(count: number, writers: readonly Process[] = this.#cluster.writers): void {
    for (let n = 0; n < count && writers.length > 0 && !this.#isStopped; n++) {
      const i = this.#draw.int(0, this.#sources.length - 1)
      const replica = this.#draw.pick(writers).replicas[i] as ObservedReplica
      if (!this.#isHeld(replica)) void replica.call((this.#sources[i] as WriteSource).any(replica.content))
    }
  }

  /** Adds one entry to each collection. Returns whether all calls returned a result. */
  async add({ replicas }: Process, timeout: number, valueBytes = 0): Promise<boolean> {
    const calls = replicas.map(
      async (replica, i) => this.#isHeld(replica) || replica.call((this.#sources[i] as WriteSource).addition(valueBytes), timeout),
    )
    return (await Promise.all(calls)).every(Boolean)
  }

  /** Generates a write that adds a new value to a collection, without performing it. */
  addition(collection: number): DrawnWrite {
    return (this.#sources[collection] as WriteSource).addition(0)
  }

  stop(): void {
    this.#isStopped = true
    this.#run.orders?.stop()
  }

  #isHeld({ oracle }: ObservedReplica): boolean {
    return this.holdsOnce && oracle.kind === 'once'
  }
}
