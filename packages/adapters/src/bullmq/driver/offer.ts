import type { Clock } from '@mosaik/core'
import { collectHanded, handedJob } from '../logic/offers.ts'
import type { QueueState } from '../logic/queue-state.ts'
import type { Taker } from '../logic/records.ts'
import { copyOfJob, type JobCopy, withdrawOffer } from '../logic/working.ts'
import type { Batches } from './batches.ts'
import { UNCLAIMED_MS } from './prefetch.ts'

interface OfferHost {
  readonly batches: Batches
  readonly clock: Clock
  peek(name: string): QueueState | undefined
  review(): void
}

/** A worker's side of its offer. While the offer is open, the worker may start a handed job without a round trip. */
export class WorkerOffer {
  readonly queue: string
  readonly #host: OfferHost
  readonly #holder: string
  /** Set while the offer is open. */
  #cancelTimer: (() => void) | undefined
  /** The number of pending withdrawals, each of which may give a handed job back. */
  #withdrawals = 0

  constructor(host: OfferHost, queue: string, holder: string) {
    this.queue = queue
    this.#host = host
    this.#holder = holder
  }

  /** Notes that an offer has committed. A worker that is paused without waiting may never ask again, so a timer withdraws it. */
  open(): void {
    this.#close()
    this.#cancelTimer = this.#host.clock.after(UNCLAIMED_MS, () => void this.withdraw())
    this.#host.review()
  }

  isAnswered(q: QueueState): boolean {
    return this.#cancelTimer !== undefined && handedJob(q, this.#holder) !== undefined
  }

  /** Returns the handed job at once, and collects it. The worker must have no call pending, since that call could collect it too. */
  claim(taker: Taker): JobCopy | undefined {
    const q = this.#cancelTimer && this.#withdrawals === 0 ? this.#host.peek(this.queue) : undefined
    const job = q && handedJob(q, this.#holder)
    if (q === undefined || job === undefined) return undefined
    this.#close()
    // The job's own calls come after this one. If this one fails, they find another lock, and the job stalls.
    this.#host.batches.run(this.queue, (each) => void collectHanded(each, taker), { isPatient: () => true }).catch(() => {})
    return copyOfJob(q, job)
  }

  /** Ends the offer, also one that a pending call makes. It never rejects: a job that cannot be given back stalls. */
  async withdraw(): Promise<void> {
    const [host, holder] = [this.#host, this.#holder]
    this.#close()
    this.#withdrawals++
    try {
      const q = host.batches.hasCommitted ? host.peek(this.queue) : undefined
      if (q !== undefined && (q.head.offer?.taker.holder === holder || !host.batches.isIdle))
        await host.batches.run(this.queue, (each) => withdrawOffer(each, holder))
    } catch {}
    this.#withdrawals--
  }

  #close(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }
}
