import { MosaikError, type PeerId } from '@mosaik/core'
import { applyPositionOf } from '../../logic/apply-position.ts'
import type { PieceData } from '../../logic/entry.ts'
import { containmentTestOf } from '../../logic/lineage/unmerged.ts'
import type { State } from '../../logic/state.ts'
import type { Contribution } from '../../wire/annex.ts'
import { MAX_RECORD_BYTES } from '../../wire/entry-codec.ts'
import type { Applier } from '../applier.ts'
import type { DriverContext } from '../context.ts'
import type { StateMerger } from './state-merger.ts'

/**
 * Maximum number of bytes in flight while a member sends its state to be merged into another lineage. The state is
 * split into log entries of type `piece`. Each is in flight from its proposal until it is applied. Entries that would
 * exceed the limit wait, and an entry that is larger than the limit is sent alone.
 */
const WINDOW_BYTES = 1024 * 1024
/**
 * Timeouts for resending a `piece` entry, in multiples of `forwardTimeout`. Such a log entry carries one part of a
 * state that is sent for merging. Both timeouts start when the transfer last made progress. `LOST_AFTER` applies if the
 * entry's proposal is known to be lost. `SILENT_AFTER` applies if there was merely no response.
 */
const [LOST_AFTER, SILENT_AFTER] = [0.125, 5]
/**
 * Lowest bandwidth that a link is assumed to have, in bytes per ms. The timeout of a proposed `piece` entry is extended
 * by its transfer time at this rate.
 */
const NARROW_LINK = 10
/**
 * Timeouts after which the leader discards a partly received state that another lineage sends for a merge, ms. They
 * count from the arrival of the latest part. `ABANDONED_MS` applies if the leader has no link (bond) to the sender, and
 * `STALLED_MS` if it has one.
 */
const [ABANDONED_MS, STALLED_MS] = [60_000, 3_600_000]
const NO_RECORD = new Uint8Array()

/**
 * The next parts of a state that this member sends to be merged. Each part is proposed as one `piece` log entry. `sent`
 * is the number of these parts that have already been proposed.
 */
interface Window {
  readonly pieces: PieceData[]
  sent: number
}

interface ContributorContext extends DriverContext {
  readonly applier: Applier
}

/**
 * Sends this member's state from a former lineage (its contribution) to the current lineage, so that the two states can
 * be merged. The state is proposed as a series of numbered log entries (pieces). The job is done when this member has
 * applied and stored the merge.
 *
 * Members with the same former state produce the same pieces, so any of them can take over from another. Only the
 * member whose piece was accepted last keeps sending.
 */
export class Contributor {
  readonly #context: ContributorContext
  readonly #merger: StateMerger
  #pending: readonly Contribution[] = []
  #running = new AbortController()
  #wakeUp = Promise.withResolvers<void>()
  /**
   * Whether some `piece` entries may have been lost after they were proposed and before they were applied. Each such
   * log entry carries one part of a state that is sent for merging.
   */
  #isLost = false
  /**
   * Term in which this member proposed the `piece` entries that are not applied yet. Each such entry carries one part
   * of a state that is to be merged.
   */
  #term = 0
  /**
   * The member that is sending each incoming state, by the state's id. In a merge, another lineage's state arrives in
   * pieces; the sender of the latest piece is recorded.
   */
  readonly #senders = new Map<string, PeerId>()
  /**
   * Whether to send the state that is to be merged only one piece (log entry) at a time. True when sending starts, and
   * after pieces were lost. Resending many pieces at once would fill a slow link, and every member's log, with
   * duplicates.
   */
  #isProbing = true
  /**
   * Monotonic time of the last progress in sending this member's former state for a merge. Progress means that sending
   * began or restarted, or that a part of the state (a `piece` entry) was applied.
   */
  #progressAt = 0
  /**
   * The member that proposed the most recently applied part of the state being merged, or undefined if this member did.
   * Several members may hold the same state from a former lineage, and each may try to send it in parts through the
   * log.
   */
  #otherSender: PeerId | undefined
  /**
   * The states from other lineages that have only partly arrived. The leader uses this map to detect stalled merges.
   * `pieces` is the number of parts of a state that have arrived, and `since` is the time when that number last
   * changed.
   */
  #waiting = new Map<string, { readonly pieces: number; readonly since: number }>()

  constructor(context: ContributorContext) {
    this.#context = context
    this.#merger = context.applier.merger
  }

  /**
   * The states that this member had in former lineages, and that still have to be merged into the current one. They are
   * proposed in this order.
   */
  get pending(): readonly Contribution[] {
    return this.#pending
  }

  /**
   * Stops sending until the next `start`. `contributions` becomes the new queue of this member's former states that
   * wait to be merged.
   */
  hold(contributions: readonly Contribution[] = this.#pending): void {
    this.#running.abort()
    this.#pending = contributions
    this.wake()
  }

  /**
   * Starts sending this member's state from a former lineage, to be merged into the current one. It takes the first
   * state in the queue, and does nothing if the queue is empty.
   */
  start(): void {
    this.hold()
    const [contribution] = this.#pending
    if (contribution === undefined) return
    this.#otherSender = undefined
    const { signal } = (this.#running = new AbortController())
    this.#contribute(contribution, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#context.fail(error as Error)
    })
  }

  /** Makes the sending loop check its conditions again. */
  wake(): void {
    this.#wakeUp.resolve()
  }

  /**
   * Records that proposed `piece` entries (parts of a state that is being merged) were refused or lost. Sending will
   * soon restart from the first part that has not been applied.
   */
  lost(): void {
    this.#isLost = true
  }

  /**
   * Called when a `piece` entry (a part of a state that is being merged) has been applied, whichever member sent it.
   */
  accepted({ session, sender }: PieceData): void {
    this.#senders.set(session, sender)
    if (session !== this.#pending[0]?.id) return
    this.#progressAt = this.#now
    this.#isProbing = sender !== this.#context.env.me
    this.#otherSender = this.#isProbing ? sender : undefined
    this.wake()
  }

  tick(): void {
    this.wake()
    this.#dropAbandoned()
  }

  get #now(): number {
    return this.#context.env.clock.monotonic()
  }

  async #contribute(contribution: Contribution, signal: AbortSignal): Promise<void> {
    const { env } = this.#context
    const merger = this.#merger
    const isDone = (): boolean => merger.isMerged(contribution.id)
    await this.#catchUp(signal)
    if (!isDone() && !this.#isInLog(contribution) && (await env.background.run(merger.isChangedBy(contribution), signal))) {
      env.logger.info(
        'this member is sending its state from lineage %s to be merged into the current lineage',
        contribution.lineages.join(', '),
      )
      while (!isDone()) await this.#send(contribution, signal)
    }
    const merged = this.#context.state?.applying ?? 0
    await this.#until((s) => s.stored >= merged, signal)
    this.#pending = this.#pending.filter((each) => each !== contribution)
    if (!signal.aborted) this.start()
    this.#context.onMerged(contribution.lineages)
  }

  /**
   * Whether the current lineage has already applied the last write that this member's state received in its former
   * lineage. If so, that state does not need to be merged. The check uses the log rather than the state's set of seen
   * writes (`Coverage`), because that set forgets old writes.
   */
  #isInLog({ lastWrite }: Contribution): boolean {
    const state = this.#context.state
    if (lastWrite === undefined || state === undefined || lastWrite.number > state.applied) return false
    return containmentTestOf({ line: state.log.binding.line, terms: state.log.termsUpTo(state.applied) })(lastWrite)
  }

  /**
   * Waits until this member has caught up with its new lineage. That requires two things: the member has applied all
   * log entries that existed when it joined, and its state has stamps (the write ids that merges need).
   *
   * The wait may save work. Those log entries may already include all writes from the member's former lineage, and then
   * nothing has to be sent.
   */
  async #catchUp(signal: AbortSignal): Promise<void> {
    let target = Number.POSITIVE_INFINITY
    await this.#until((s) => {
      const { isCurrent, reached } = applyPositionOf(s)
      if (s.leader === undefined || !isCurrent) return false
      target = Math.min(target, reached)
      return s.applied >= target && this.#merger.hasStamps
    }, signal)
  }

  /**
   * Sends a state from another lineage to the group as a series of numbered log entries (pieces). Pieces that are
   * already applied are skipped. Returns when the state is merged. Also returns if the group has discarded the pieces
   * sent so far; the caller must then start over.
   */
  async #send(contribution: Contribution, signal: AbortSignal): Promise<void> {
    const { env } = this.#context
    const merger = this.#merger
    const { id } = contribution
    const pieces = this.#pieces(contribution)
    const window: Window = { pieces: [], sent: 0 }
    this.#isProbing = true
    for (let staged = 0; !merger.isMerged(id) && merger.piecesOf(id) >= staged;) {
      staged = merger.piecesOf(id)
      for (; (window.pieces[0]?.number ?? staged) < staged; window.sent = Math.max(0, window.sent - 1)) window.pieces.shift()
      if (this.#maySend()) this.#flush(window)
      const hasRoom = window.pieces.reduce((bytes, { record }) => bytes + record.length, 0) < WINDOW_BYTES
      const piece = hasRoom && merger.hasStamps ? pieces.next().value : undefined
      if (piece === undefined) await this.#next(signal)
      else {
        if (piece.number >= staged)
          window.pieces.push(piece.part === 'entries' ? { ...piece, record: merger.abridge(piece.record) } : piece)
        await env.background.next()
        signal.throwIfAborted()
      }
    }
  }

  /**
   * Whether this member may now send parts of the state that it brought from its former lineage. It may if there is a
   * leader and no other member is sending the same state.
   *
   * If another member is sending but stalls, this member takes over after a timeout. The timeout is shorter if the two
   * members are not connected.
   */
  #maySend(): boolean {
    const state = this.#context.state
    if (state?.leader === undefined || state.installing !== undefined) return false
    if (this.#otherSender === undefined) return true
    return (
      this.#now - this.#progressAt >= (state.peers.has(this.#otherSender) ? SILENT_AFTER : 1) * this.#context.env.settings.forwardTimeout
    )
  }

  /**
   * Proposes the unsent entries in `window`. Each entry carries one piece of a state that is to be merged.
   *
   * If pieces that were sent earlier have timed out, only the first one is resent. The others wait until it is applied.
   */
  #flush(window: Window): void {
    const { forwardTimeout } = this.#context.env.settings
    const term = this.#context.state?.term ?? 0
    const transfer = (window.pieces[0]?.record.length ?? 0) / NARROW_LINK
    const timeout = this.#isLost || term !== this.#term ? LOST_AFTER * forwardTimeout : SILENT_AFTER * forwardTimeout + transfer
    if (window.sent > 0 && this.#now - this.#progressAt >= timeout) {
      window.sent = 0
      this.#isProbing = true
    }
    const due = window.pieces.slice(window.sent, this.#isProbing ? 1 : undefined)
    if (due.length === 0) return
    const isFirst = window.sent === 0
    if (isFirst) [this.#isLost, this.#term, this.#progressAt] = [false, term, this.#now]
    window.sent += due.length
    this.#context.incarnation?.runner.propose(due.map((data, i) => ({ id: 0, data, ...(isFirst && i === 0 && { again: true }) })))
  }

  *#pieces({ id, coverage, entries }: Contribution): Generator<PieceData, undefined, undefined> {
    let number = 0
    const parts = [['coverage', coverage], ['entries', entries], ['end', [NO_RECORD]]] as const // prettier-ignore
    for (const [part, records] of parts) {
      for (const record of records) {
        if (record.length > MAX_RECORD_BYTES) throw tooLarge(record)
        yield { kind: 'piece', session: id, number: number++, part, record, sender: this.#context.env.me }
      }
    }
  }

  #dropAbandoned(): void {
    const { env } = this.#context
    const merger = this.#merger
    for (const id of this.#senders.keys()) if (merger.piecesOf(id) === 0) this.#senders.delete(id)
    const before = this.#waiting
    const ids = this.#context.state?.leading === undefined ? [] : [...merger.stagedIds]
    if (ids.length === 0 && before.size === 0) return
    this.#waiting = new Map()
    for (const id of ids) {
      const pieces = merger.piecesOf(id)
      const known = before.get(id)
      const timeout = this.#context.state?.peers.has(this.#senders.get(id) as PeerId) === true ? STALLED_MS : ABANDONED_MS
      if (known?.pieces !== pieces) this.#waiting.set(id, { pieces, since: this.#now })
      else if (this.#now - known.since < timeout) this.#waiting.set(id, known)
      else {
        env.logger.warn(
          'abandoning a merge: %d pieces of the state of another lineage have arrived, but no member is sending the rest',
          pieces,
        )
        this.#context.incarnation?.runner.propose([
          { id: 0, data: { kind: 'piece', session: id, number: pieces, part: 'drop', record: NO_RECORD, sender: env.me }, again: true },
        ])
      }
    }
  }

  async #until(holds: (state: Readonly<State>) => boolean, signal: AbortSignal): Promise<void> {
    for (let state = this.#context.state; state === undefined || !holds(state); state = this.#context.state) await this.#next(signal)
    signal.throwIfAborted()
  }

  async #next(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    this.wake()
    this.#wakeUp = Promise.withResolvers()
    await this.#wakeUp.promise
    signal.throwIfAborted()
  }
}

function tooLarge({ length }: Uint8Array): MosaikError {
  const message = `this member's state has an entry of ${length} bytes, which is too large to be merged into another lineage (limit ${MAX_RECORD_BYTES}); export this member's state and import it into the group`
  return new MosaikError('ERR_GROUP_FAILED', message)
}
