import type { QueueState } from './queue-state.ts'
import type { StoredJob, Taker } from './records.ts'

/** How long after its last job a worker gets the next one from `add`, ms. If the worker dies meanwhile, that job stalls. */
const OFFER_MS = 100

/** Returns the job that `add` has started for a worker, while that worker has not collected it. */
export function handedJob(q: QueueState, holder: string | undefined): StoredJob | undefined {
  const { offer } = q.head
  if (offer?.uid === undefined || offer.taker.holder !== holder) return undefined
  const job = q.jobWithUid(offer.uid)
  return job?.lock?.token === offer.taker.token ? job : undefined
}

/** Leaves an offer for a worker that has finished a job and found no other. Returns false if a handed job is in the way. */
export function makeOffer(q: QueueState, taker: Taker): boolean {
  if (handedJob(q, q.head.offer?.taker.holder) !== undefined) return false
  // BullMQ chooses a token only when it asks for the job.
  q.head.offer = { taker: { ...taker, token: q.context.newId() }, until: q.now + OFFER_MS }
  q.touch()
  return true
}

export function endOffer(q: QueueState, holder: string): void {
  if (q.head.offer?.taker.holder !== holder) return
  q.head.offer = undefined
  q.touch()
}

/** Locks the job that was handed to a worker with the token of that worker's request, and returns it. */
export function collectHanded(q: QueueState, { holder, token, lockDuration }: Taker): StoredJob | undefined {
  const job = handedJob(q, holder)
  if (job === undefined) return undefined
  endOffer(q, holder)
  job.lock = { token, until: q.now + lockDuration, holder }
  job.isSeen = undefined
  q.save(job)
  return job
}
