import type { Counter } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { MapEntries } from '../kinds/map/machine/entries.ts'
import type { CollectionCommand } from '../machine/types.ts'
import type { Execution } from '../host/log.ts'
import type { LocalCopy } from '../host/local-copy.ts'
import { KeyQueues } from './key-queues.ts'
import { StarvationGuard } from './starvation-guard.ts'
import { FairQueues } from './fair-queues.ts'

/** What one replica of a Map knows about the transactions that compete for its keys. */
export class Contention<K, V> {
  readonly starvationGuard: StarvationGuard<K, V>
  readonly conflicts: Counter
  readonly queues: KeyQueues = new KeyQueues()
  readonly fairQueues: FairQueues = new FairQueues()
  /** Marks the commits that retry a transaction after a conflict, by the identity of their options. */
  readonly retries: WeakSet<CallOptions> = new WeakSet()
  readonly #replica: LocalCopy<MapEntries<K, V>>

  constructor(replica: LocalCopy<MapEntries<K, V>>) {
    this.#replica = replica
    this.conflicts = replica.metrics.counter('map.conflicts')
    this.starvationGuard = new StarvationGuard(replica)
    replica.machine.state.onTransaction = (contender, isCommitted, index) => {
      const now = replica.clock.monotonic()
      this.fairQueues.applied(contender, isCommitted, index, now)
      this.starvationGuard.applied(contender, isCommitted, now)
    }
  }

  /** Sends a write of a handle. A retried transaction overtakes the writes that are held back, since they were called after it. */
  execute(command: CollectionCommand, options: CallOptions | undefined, isInBody: boolean): Execution {
    this.#replica.log.sendGathered() // it may have to be held too
    const isRetry = options !== undefined && this.retries.has(options)
    if (isInBody) this.starvationGuard.release() // a write from inside a transaction's body precedes that transaction
    return isRetry || isInBody ? this.#replica.submit(command, options) : this.starvationGuard.execute(command, options)
  }
}
