import type { Counter } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { Contender, MapEntries } from '../../machines/map/entries.ts'
import type { CollectionCommand } from '../../machines/types.ts'
import type { CollectionReplica, Execution } from '../replica.ts'
import { KeyQueues } from './key-queues.ts'
import { RightOfWay } from './right-of-way.ts'
import { Turns } from './turns.ts'

/** What one replica of a Map knows about the transactions that compete for its keys. */
export class Contention<K, V> {
  readonly rightOfWay: RightOfWay<K, V>
  readonly conflicts: Counter
  readonly queues: KeyQueues = new KeyQueues()
  readonly turns: Turns = new Turns()
  /** The options of the commits that follow a conflict. */
  readonly retries: WeakSet<CallOptions> = new WeakSet()
  readonly #replica: CollectionReplica<MapEntries<K, V>>

  constructor(replica: CollectionReplica<MapEntries<K, V>>) {
    this.#replica = replica
    this.conflicts = replica.metrics.counter('map.conflicts')
    this.rightOfWay = new RightOfWay(replica)
  }

  /** Records a transaction of any node that was applied at the log index `index`. */
  applied(contender: Contender, isCommitted: boolean, index: number): void {
    const now = this.#replica.clock.monotonic()
    this.turns.applied(contender, isCommitted, index, now)
    this.rightOfWay.applied(contender, isCommitted, now)
  }

  /** Sends any write of a handle. A repeated transaction passes the writes that are held back, since they were called after it. */
  execute(command: CollectionCommand, options: CallOptions | undefined, isInBody: boolean): Execution {
    const isRetry = options !== undefined && this.retries.has(options)
    if (isInBody) this.rightOfWay.release() // a write that a body makes precedes that body's commit
    return isRetry || isInBody ? this.#replica.submit(command, options) : this.rightOfWay.execute(command, options)
  }
}
