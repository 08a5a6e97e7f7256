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
 * Maximum number of bytes in flight while a member sends its state for a merge of two lineages.
 *
 * The member splits the state into log entries of type `piece`. Such an entry is in flight from its proposal until it
 * is applied. An entry that would exceed the limit waits. An entry that is itself larger than the limit is sent alone.
 */
const WINDOW_BYTES = 1024 * 1024
/**
 * Timeouts for resending during a merge, in multiples of `forwardTimeout`.
 *
 * For a merge, a member sends its state in parts, and proposes each part as a log entry of type `piece`. It resends a
 * part if the transfer has made no progress for this long:
 * - `LOST_AFTER`, if the proposal is known to be lost;
 * - `SILENT_AFTER`, if there was merely no response.
 */
const [LOST_AFTER, SILENT_AFTER] = [0.125, 5]
/**
 * Lowest bandwidth that a link is assumed to have, in bytes per ms. It keeps a large proposal from being resent merely
 * because the link is slow.
 *
 * For a merge, a member proposes its state in parts, and resends a part after a timeout. That timeout is extended by
 * the time that the part would take to transfer at this rate.
 */
const NARROW_LINK = 10
/**
 * Timeouts after which the leader abandons a merge, in ms. In a merge, a member sends its state from another lineage in
 * several parts. If no further part arrives within the timeout, the parts received so far are discarded.
 *
 * `ABANDONED_MS` applies if the leader is not connected to that member, and `STALLED_MS` if it is.
 */
const [ABANDONED_MS, STALLED_MS] = [60_000, 3_600_000]
const NO_RECORD = new Uint8Array()

/**
 * The next parts to send of a state that this member had in a former lineage. The parts are needed to merge that state
 * into the current lineage, and each is proposed as one `piece` log entry. `sent` is the number of these parts that
 * have already been proposed.
 */
interface Window {
  readonly pieces: PieceData[]
  sent: number
}

interface ContributorContext extends DriverContext {
  readonly applier: Applier
}

/**
 * Sends the state that this member had in a former lineage to its current lineage, so that the two states can be
 * merged. The former state is called a contribution. It is split into numbered pieces, and each piece is proposed as a
 * log entry. The job is done when this member has applied the merge and has stored it.
 *
 * Several members may hold the same former state. They split it into identical pieces, so any of them can continue
 * where another stopped. To avoid duplicates, only one of them keeps sending: the member whose piece was applied most
 * recently.
 */
export class Contributor {
  readonly #context: ContributorContext
  readonly #merger: StateMerger
  #pending: readonly Contribution[] = []
  #running = new AbortController()
  #wakeUp = Promise.withResolvers<void>()
  /**
   * Whether one of this member's `piece` proposals may have been refused or lost. If so, the pieces that have not been
   * applied yet are resent sooner.
   *
   * A `piece` is a log entry that carries one part of the state that this member had in a former lineage. The parts are
   * sent so that the group can merge that state.
   */
  #isLost = false
  /**
   * The term in which this member proposed the `piece` entries that have not been applied yet. Each such log entry
   * carries one part of a former lineage's state, which is to be merged. If the term has changed since, those entries
   * may be lost, so the member resends them after a shorter timeout than usual.
   */
  #term = 0
  /**
   * The member that is sending each incoming state, keyed by the state's id. An incoming state comes from another
   * lineage, and arrives in parts so that it can be merged into this one. If several members send parts of the same
   * state, the map holds the sender of the latest part.
   */
  readonly #senders = new Map<string, PeerId>()
  /**
   * Whether this member sends only one part of its former state at a time. For a merge, that state is sent in parts,
   * one log entry each.
   *
   * True when sending starts, and again after parts seem to have been lost. If they were only delayed, resending many
   * at once would fill a slow link, and every member's log, with duplicates.
   */
  #isProbing = true
  /**
   * Monotonic time at which this member last made progress in sending the state that it had in a former lineage. The
   * state is sent through the log in parts, so that it can be merged. The time is set when sending starts or restarts,
   * and whenever a part is applied.
   */
  #progressAt = 0
  /**
   * The other member that is currently sending the same state as this member. Undefined if the most recently applied
   * part of that state came from this member.
   *
   * In a merge, the state of a former lineage is sent through the log in parts. Several members may hold that state,
   * and each may try to send it. To avoid duplicates, this member pauses while another sender is making progress.
   */
  #otherSender: PeerId | undefined
  /**
   * The progress of unfinished merges, which the leader tracks to detect a merge that has stalled. In a merge, the
   * state of another lineage arrives through the log in several parts.
   *
   * The key is that state's id. `pieces` is the number of its parts that have arrived, and `since` is the time when
   * that number last changed.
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
   * Pauses the sending of this member's states from former lineages, until the next call of `start`. These states wait
   * in a queue (`#pending`) to be sent to the group and merged into the current lineage. If `contributions` is given,
   * it replaces that queue.
   */
  hold(contributions: readonly Contribution[] = this.#pending): void {
    this.#running.abort()
    this.#pending = contributions
    this.wake()
  }

  /**
   * Starts sending the first state in the queue `#pending` to the group. The queue holds states that this member had in
   * former lineages, which must be merged into the current lineage. Does nothing if the queue is empty.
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

  /**
   * Wakes the loop that sends this member's state from a former lineage, so that the loop checks again whether it can
   * continue.
   */
  wake(): void {
    this.#wakeUp.resolve()
  }

  /**
   * Records that some of this member's proposals were refused or lost. The proposals are `piece` log entries, each with
   * one part of the state that this member had in a former lineage. The member will soon send the parts again, starting
   * with the first one that has not been applied.
   */
  lost(): void {
    this.#isLost = true
  }

  /**
   * Records the progress of a state that is being merged into this lineage. Such a state is sent in parts, one per
   * `piece` log entry. Called whenever such an entry has been applied, even if another member sent it.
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
        'this member is sending its state from an earlier Raft log (lineage %s) to be merged into the current one',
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
   * Whether the current lineage already has all writes of the state that this member had in a former lineage. If so,
   * that state need not be merged. It is enough to check that the current lineage has applied the state's last write
   * (`lastWrite`).
   *
   * The check looks for that write in the log. The current state also keeps a set of the writes that it has seen
   * (`Coverage`), but that set forgets old writes, so it cannot be used here.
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
   * Sends a state from a former lineage to the group, so that the group can merge it. The state is split into numbered
   * parts (pieces), each of which is proposed as one log entry. Pieces that the group has already applied are skipped.
   *
   * The method returns in two cases:
   * - The state has been merged.
   * - The group has discarded the pieces that were sent so far. The caller must then start over.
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
   * Proposes the log entries in `window` that have not been sent yet. Each entry carries one part of the state that
   * this member had in a former lineage. That state is to be merged into the current lineage.
   *
   * If the entries that were already sent have timed out, this method resends only the first of them. It sends the rest
   * once that first entry has been applied.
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
          'abandoning a merge: %d parts of the state from another Raft log (lineage) of this group have arrived, but no member is sending the rest; those parts are dropped',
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
