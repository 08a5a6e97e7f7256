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

/** Maximum bytes of pieces that are proposed but not yet applied. A larger piece is sent alone. */
const WINDOW_BYTES = 1024 * 1024
/**
 * Time without progress before a piece is sent again, in multiples of `forwardTimeout`: for a piece that is known to be
 * lost, and for one that got no response.
 */
const [LOST_AFTER, SILENT_AFTER] = [0.125, 5]
/** Slowest assumed link, in bytes per ms. A piece's timeout is extended by its transfer time on such a link. */
const NARROW_LINK = 10
/**
 * Time without progress after which the leader drops the pieces of a contribution, ms: if it has no bond with the
 * sender, and if it has one.
 */
const [ABANDONED_MS, STALLED_MS] = [60_000, 3_600_000]
const NO_RECORD = new Uint8Array()

/** The next pieces that the lineage lacks. The first `sent` of them have been proposed. */
interface Window {
  readonly pieces: PieceData[]
  sent: number
}

interface ContributorContext extends DriverContext {
  readonly applier: Applier
}

/**
 * Proposes contributions to the current lineage. A contribution is the state that this member had in another lineage.
 * It is sent in numbered pieces until this member has applied and stored the merge.
 *
 * Members with the same state produce the same pieces, so any of them can continue a contribution. Only the member
 * whose piece was accepted last keeps sending.
 */
export class Contributor {
  readonly #context: ContributorContext
  readonly #merger: StateMerger
  #pending: readonly Contribution[] = []
  #running = new AbortController()
  #wakeUp = Promise.withResolvers<void>()
  /** Whether pieces in flight may have been lost. */
  #isLost = false
  /** Term in which the pieces in flight were sent. */
  #term = 0
  /** The last sender of each partly received contribution, by contribution id. */
  readonly #senders = new Map<string, PeerId>()
  /**
   * Whether only one piece may be in flight, as at the start and after a loss. Resending a whole window would fill a
   * slow link, and every member's log, with duplicates.
   */
  #isProbing = true
  /** Monotonic time at which a piece of the current contribution was last accepted or sent as a probe. */
  #progressAt = 0
  /** The sender of the latest accepted piece, if that is another member. */
  #otherSender: PeerId | undefined
  /** On the leader: the number of pieces of each partly received contribution, and when that number last changed. */
  #waiting = new Map<string, { readonly pieces: number; readonly since: number }>()

  constructor(context: ContributorContext) {
    this.#context = context
    this.#merger = context.applier.merger
  }

  /** The contributions that are not merged yet, in the order in which they are proposed. */
  get pending(): readonly Contribution[] {
    return this.#pending
  }

  /** Stops proposing. `contributions` become the pending ones, and are sent after the next `start`. */
  hold(contributions: readonly Contribution[] = this.#pending): void {
    this.#running.abort()
    this.#pending = contributions
    this.wake()
  }

  /** Begins to propose the first pending contribution, if there is one. */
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

  /** Records that proposals were refused or lost, so that the first unapplied piece is sent again soon. */
  lost(): void {
    this.#isLost = true
  }

  /** Called when a piece from any member has been applied. */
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
      env.logger.info('this member contributes the state of lineage %s', contribution.lineages.join(', '))
      while (!isDone()) await this.#send(contribution, signal)
    }
    const merged = this.#context.state?.applying ?? 0
    await this.#until((s) => s.stored >= merged, signal)
    this.#pending = this.#pending.filter((each) => each !== contribution)
    if (!signal.aborted) this.start()
    this.#context.onMerged(contribution.lineages)
  }

  /**
   * Whether the current lineage has applied the log that produced the contribution. Unlike a check of the coverage,
   * this works even after the stamps have been forgotten.
   */
  #isInLog({ lastWrite }: Contribution): boolean {
    const state = this.#context.state
    if (lastWrite === undefined || state === undefined || lastWrite.number > state.applied) return false
    return containmentTestOf({ line: state.log.binding.line, terms: state.log.termsUpTo(state.applied) })(lastWrite)
  }

  /**
   * Waits until this member has stamps and has applied all entries that the lineage had when it joined. Those entries
   * may already include the whole contribution.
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
   * Sends the pieces that the lineage lacks. Returns when the contribution is merged, or when the lineage has dropped
   * its earlier pieces.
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
   * Whether there is a leader and no other member is sending the same contribution. This member takes over from a
   * stalled sender, and sooner if it has no bond with that sender.
   */
  #maySend(): boolean {
    const state = this.#context.state
    if (state?.leader === undefined || state.installing !== undefined) return false
    if (this.#otherSender === undefined) return true
    return (
      this.#now - this.#progressAt >= (state.peers.has(this.#otherSender) ? SILENT_AFTER : 1) * this.#context.env.settings.forwardTimeout
    )
  }

  /** Proposes the pieces of the window that are due, starting over with a probe after a timeout. */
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
        env.logger.warn('dropping %d pieces of an unfinished merge, since no member is sending the rest', pieces)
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
  const message = `an entry of ${length} bytes is too large to be merged (limit ${MAX_RECORD_BYTES}); export this member's state and import it`
  return new MosaikError('ERR_GROUP_FAILED', message)
}
