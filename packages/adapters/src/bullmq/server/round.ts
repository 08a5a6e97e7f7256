// Fills one transaction with the waiting batches.
import { type CallEnd, decodeCall, failedCall, isGrowing, NOT_KEPT, replayCall, runCall, servesActiveJob } from '../logic/calls.ts'
import type { QueuesDraft } from '../logic/draft.ts'
import type { Caller } from '../logic/queue-state.ts'
import { readReceipt, writeReceipt } from '../logic/receipts.ts'
import { PIECE, PIECE_LENGTH } from '../logic/records.ts'
import type { TextStore } from '../logic/store.ts'
import type { Batch, QueueReply } from '../wire.ts'
import type { CallShare, QueueRoom, RoomLimits } from './room.ts'

/** A transaction takes no further call once it has this many calls, written entries, read entries, or characters in writes and outcomes. */
const FULL = { calls: 256, writes: 3 * PIECE, reads: 40 * PIECE, length: PIECE_LENGTH }
/** Age below which an event stays although room is short, so that its readers get it, ms. */
const FRESH_MS = 1_000

export interface WaitingBatch extends Batch, Caller, PromiseWithResolvers<QueueReply> {
  /** The monotonic time of its arrival. */
  readonly at: number
  /** The errors of the calls that must not run again, by their index. */
  readonly errors: Map<number, unknown>
  /** Whether a transaction with this batch was refused for its content. Its first call then runs alone. */
  isSuspect: boolean
  /** Whether a call that does not fit may still wait for the chores. */
  mayWait: boolean
}

export type CallPlace = readonly [batch: WaitingBatch, index: number]

/** The queues that have trash or too many events, each with the bytes of events that it may keep. */
export type Chores = Map<string, number>

/** The writes and the replies of one transaction, worked out on one state of the Maps. */
export class Round {
  readonly draft: QueuesDraft
  readonly receipts: TextStore
  readonly replies: Map<WaitingBatch, string[]> = new Map()
  /** The calls that have run, and those among them for which the database must have room. */
  readonly ran: CallPlace[] = []
  readonly growing: CallPlace[] = []
  /** The requests for jobs. */
  readonly requests: (readonly [queue: string, holder: string])[] = []
  /** The call that is running. It stays set if that call throws. */
  running: CallPlace | undefined
  readonly #room: QueueRoom
  readonly #chores: Chores
  readonly #kept = new Map<WaitingBatch, string[]>()
  #isFreeing = false
  #calls = 0
  #length = 0

  constructor(draft: QueuesDraft, receipts: TextStore, room: QueueRoom, chores: Chores) {
    this.draft = draft
    this.receipts = receipts
    this.#room = room
    this.#chores = chores
  }

  fill(batches: Iterable<WaitingBatch>): void {
    this.#doChores()
    this.#isFreeing = this.draft.isWritten
    for (const batch of batches) {
      if (this.#isFull || (batch.isSuspect && this.#calls > 0)) break
      const { number, kept } = readReceipt(this.receipts, batch.session)
      this.draft.caller = batch
      batch.mayWait &&= number < batch.number
      if (number < batch.number) this.#run(batch)
      else this.replies.set(batch, number === batch.number ? kept.map((each, i) => this.#replay(batch, i, each)) : [])
    }
    this.running = undefined
    const { isWritten } = this.draft
    // A repeat gets a receipt even if it changes nothing now, because its earlier request could do so later.
    for (const [{ session, number, isRepeat }, kept] of this.#kept)
      if (kept.length > 0 && (isRepeat || (isWritten && kept.some((each) => each !== NOT_KEPT))))
        writeReceipt(this.receipts, session, number, this.draft.now, kept)
  }

  get #isFull(): boolean {
    const { writes, length, lookups, scanned } = this.draft.store
    return (
      this.#calls >= FULL.calls || writes.size >= FULL.writes || lookups + scanned >= FULL.reads || length + this.#length >= FULL.length
    )
  }

  #doChores(): void {
    for (const [name, eventBytes] of [...this.#chores.entries().take(PIECE)]) {
      if (this.draft.store.writes.size >= PIECE) return
      this.#chores.delete(name)
      const q = this.draft.queue(name)
      q.tidy()
      const removed = q.events.shrink(eventBytes, q.now - FRESH_MS) || q.events.shrink(Math.max(eventBytes, this.#room.freshBytes))
      if (removed > 0) q.touch()
      if (removed >= PIECE) this.#chores.set(name, eventBytes)
    }
  }

  #replay(batch: WaitingBatch, index: number, kept: unknown): string {
    this.running = [batch, index]
    this.#calls++
    return batch.errors.has(index) && kept === null
      ? failedCall(batch.errors.get(index)).outcome
      : replayCall(this.draft, decodeCall(batch.calls[index] as string), kept)
  }

  #run(batch: WaitingBatch): void {
    const [outcomes, kept]: [string[], string[]] = [[], []]
    const limits = this.#room.limits(batch.maxBytes)
    for (const index of batch.calls.keys()) {
      this.running = [batch, index]
      const end = batch.errors.has(index) ? failedCall(batch.errors.get(index)) : this.#runCall(this.running, limits)
      if (end === undefined) break
      outcomes.push(end.outcome)
      kept.push(end.kept)
      this.#calls += batch.isSuspect ? FULL.calls : 1
      this.#length += end.outcome.length
      if (this.#isFull) break
    }
    this.running = undefined
    this.replies.set(batch, outcomes)
    this.#kept.set(batch, kept)
  }

  /** Returns undefined if the call must wait for the room that the chores will free. */
  #runCall(place: CallPlace, limits: RoomLimits): CallEnd | undefined {
    const { draft } = this
    const room = this.#room
    const [batch, index] = place
    const text = batch.calls[index] as string
    const call = decodeCall(text)
    const bytes = draft.store.length + text.length
    draft.mayStart = () => room.mayStart(limits, bytes)
    for (const [queue, kept] of room.eventsToShrink(limits, bytes)) this.#chores.set(queue, kept)
    const ofCaller = shareOfCaller(place)
    const share = ofCaller === 'active' || servesActiveJob(draft.queue(call[1]), call) ? 'active' : ofCaller
    if (isGrowing(draft, call) && !room.isExempt(limits, bytes, share)) {
      const refusal = room.refusal(limits, bytes, share)
      if (refusal !== undefined) return batch.mayWait && (this.#isFreeing || this.#chores.size > 0) ? undefined : failedCall(refusal)
      this.growing.push(place)
    }
    if (call[0] === 'takeSeveral') this.requests.push([call[1], call[2].holder])
    this.ran.push(place)
    return runCall(draft, call)
  }
}

function shareOfCaller([{ holdsJob, handlerCalls, hasUntracedWorker }, index]: CallPlace): CallShare {
  if (!holdsJob) return 'new'
  if (handlerCalls.includes(index)) return 'active'
  return hasUntracedWorker ? 'untraced' : 'new'
}
