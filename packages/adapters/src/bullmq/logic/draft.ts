import { MosaikError } from '@mosaik/core'
import { type Caller, QueueState, type RuleContext } from './queue-state.ts'
import { FORMAT } from './records.ts'
import { type Source, TextStore } from './store.ts'

/** What a draft is for. Only `calls` insists on repaired queues, and `peek` does not look for merges. */
type Purpose = 'calls' | 'repair' | 'peek'

/** Stops a batch of calls that has reached a queue which must be repaired first. */
export class RepairNeeded extends Error {
  readonly queue: string

  constructor(queue: string) {
    super(`the queue ${queue} must be repaired`)
    this.queue = queue
  }
}

/** The queues that one run of a transaction reads and changes. */
export class QueuesDraft implements RuleContext {
  readonly store: TextStore
  readonly now: number
  readonly newId: () => string
  readonly queues: Map<string, QueueState> = new Map()
  caller: Caller = { skew: 0, rivalsOf: () => 0 }
  mayStart: () => boolean = () => true
  readonly #purpose: Purpose

  constructor(source: Source, now: number, newId: () => string, purpose: Purpose) {
    this.store = new TextStore(source)
    this.now = Math.floor(now)
    this.newId = newId
    this.#purpose = purpose
  }

  queue(name: string): QueueState {
    const known = this.queues.get(name)
    if (known !== undefined) return known
    const queue = new QueueState(this, name)
    const { format } = queue.head
    if (format > FORMAT) {
      const problem = `the BullMQ queue ${name} has the format ${format}, and this release of Mosaik reads only ${FORMAT}`
      throw new MosaikError('ERR_MACHINE_MISMATCH', `${problem}; run the release that has written it`)
    }
    if (this.#purpose !== 'peek') queue.noticeMerge()
    if (this.#purpose === 'calls' && queue.head.repair !== undefined) throw new RepairNeeded(name)
    this.queues.set(name, queue)
    return queue
  }

  get isWritten(): boolean {
    return this.queues.values().some(({ isWritten }) => isWritten)
  }

  /** Completes the writes of `store`. */
  flush(): void {
    for (const queue of this.queues.values()) queue.flush()
  }
}
