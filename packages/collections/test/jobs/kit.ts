import { format } from 'node:util'
import { type Logger, type MosaikError, silentLogger } from '@mosaik/core'
import { type ActiveJob, defineWorkQueue, type OpenOptions, type WorkQueueOptions, type WorkQueueWriter } from '../../src/index.ts'
import { CollectionWorld, type Node } from '../group/world.ts'

export type Queue = WorkQueueWriter<unknown, unknown>

/** A simulated world whose nodes open one queue. */
export class QueueWorld extends CollectionWorld {
  /** The warnings and errors of all nodes. */
  readonly warnings: string[] = []
  readonly #options: WorkQueueOptions
  readonly #nodes = new Map<Queue, Node>()

  constructor(seed: string, options: WorkQueueOptions = {}) {
    super(seed)
    this.#options = { consensus: { preset: 'fast', recoveryTimeout: '5s' }, ...options }
  }

  get logger(): Logger {
    const warn = (...args: unknown[]): void => void this.warnings.push(format(...args))
    return { debug: silentLogger.debug, info: silentLogger.info, warn, error: warn }
  }

  open(node: Node, options?: WorkQueueOptions, open?: OpenOptions): Queue {
    const queue = node.collections.writer(defineWorkQueue<unknown, unknown>('jobs', {}, { ...this.#options, ...options }), open)
    this.#nodes.set(queue, node)
    return queue
  }

  /** Opens the queue on a new node, and waits until it is online. */
  async queue(options?: WorkQueueOptions, open?: OpenOptions): Promise<Queue> {
    const queue = this.open(await this.node({ logger: this.logger }), options, open)
    await this.run(queue.when.online())
    return queue
  }

  observer(options?: WorkQueueOptions): Promise<Queue> {
    return this.queue(options, { preference: 'observer' })
  }

  /** Opens the queue on three nodes, and waits until all vote. The leader comes first. */
  async voters(): Promise<[Queue, Queue, Queue]> {
    const queues = [await this.queue(), await this.queue(), await this.queue()]
    await this.wait(() => queues.every(({ group }) => group.members.value.filter(({ standing }) => standing === 'voter').length === 3))
    return queues.toSorted((a, b) => Number(b.group.isLeader) - Number(a.group.isLeader)) as [Queue, Queue, Queue]
  }

  nodeOf(queue: Queue): Node {
    return this.#nodes.get(queue) as Node
  }

  /** Returns the value of the series `mosaik_collections_<name>` on a queue's node. `label` picks one of several. */
  metric(queue: Queue, name: string, label = ''): number {
    const text = this.nodeOf(queue).endpoint.metrics.text()
    return Number(new RegExp(`^mosaik_collections_${name}\\{.*${label}.*\\} (.*)$`, 'm').exec(text)?.[1])
  }

  wait(holds: () => boolean, ms?: number): Promise<void> {
    return this.until(holds, () => String(holds), ms)
  }

  /** Adds jobs whose data is their id. */
  async add(queue: Queue, ids: readonly string[], options?: Parameters<Queue['add']>[1]): Promise<void> {
    await this.run(Promise.all(ids.map((id) => queue.add(id, { id, ...options }))))
  }
}

export interface Started extends PromiseWithResolvers<unknown> {
  readonly job: ActiveJob<unknown>
}

/** A handler whose attempts run until the test ends them. */
export class Manual {
  readonly started: Started[] = []
  readonly handler = (job: ActiveJob<unknown>): Promise<unknown> => {
    const started = { job, ...Promise.withResolvers() }
    this.started.push(started)
    return started.promise
  }

  get ids(): string[] {
    return this.started.map(({ job }) => job.id)
  }

  /** Returns the latest attempt of a job. */
  of(id: string): Started {
    return this.started.findLast(({ job }) => job.id === id) as Started
  }

  /** Returns the code with which the latest attempt of a job was aborted, if it was. */
  abortOf(id: string): string | undefined {
    return (this.of(id).job.signal.reason as MosaikError | undefined)?.code
  }
}

export function idsOf(queue: Queue, state?: Parameters<Queue['jobs']>[0]): string[] {
  return Array.from(queue.jobs(state), ({ id }) => id)
}

export function fail(message: string): never {
  throw new Error(message)
}
