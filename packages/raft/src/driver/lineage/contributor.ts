import { MosaikError } from '@mosaik/core'
import type { PieceData } from '../../logic/entry.ts'
import type { Proposal } from '../../logic/messages.ts'
import { standpointOf } from '../../logic/standpoint.ts'
import type { State } from '../../logic/state.ts'
import type { Contribution } from '../../wire/annex.ts'
import { MAX_RECORD_BYTES } from '../../wire/entry-codec.ts'
import type { MemberInit } from '../member-init.ts'
import type { StateMerger } from './state-merger.ts'

/** Bytes of pieces that may be proposed and not yet applied. A larger piece goes alone. */
const WINDOW_BYTES = 1024 * 1024
/** Multiples of `forwardTimeout` without progress after which a member sends its pieces again, or takes over from another sender. */
const [RESEND_AFTER, TAKE_OVER_AFTER] = [5, 1]
/** Time without progress after which the leader drops the pieces of a contribution, ms. */
const ABANDONED_MS = 60_000
const NO_RECORD = new Uint8Array()

export interface ContributorInit {
  readonly member: MemberInit
  readonly merger: StateMerger
  /** The core of the current incarnation, if there is one. */
  readonly state: () => Readonly<State> | undefined
  readonly propose: (proposals: readonly Proposal[]) => void
  /** The lineage has merged `contribution`, or had all of it. */
  readonly onMerged: (contribution: Contribution) => void
  readonly onFailed: (error: Error) => void
}

/**
 * Proposes the state that this member had in another lineage to its current one, in numbered pieces, until it has applied and stored the
 * merge. Members with the same state produce the same numbers, so that any of them can continue. The one with the lowest peer id sends.
 */
export class Contributor {
  readonly #init: ContributorInit
  #pending: Contribution | undefined
  #running = new AbortController()
  #news = Promise.withResolvers<void>()
  /** Whether pieces under way may have been lost. */
  #isLost = false
  /** When a piece of the pending contribution was last accepted or sent again. */
  #progressAt = 0
  /** When a piece from a member with a lower peer id was last accepted. */
  #rivalAt = Number.NEGATIVE_INFINITY
  /** On the leader: for each contribution that waits, its number of pieces and since when that has not changed. */
  #waiting = new Map<string, { readonly pieces: number; readonly since: number }>()

  constructor(init: ContributorInit) {
    this.#init = init
  }

  get pending(): Contribution | undefined {
    return this.#pending
  }

  /** Stops proposing, and keeps `contribution` until `start`. */
  hold(contribution: Contribution | undefined = this.#pending): void {
    this.#running.abort()
    this.#pending = contribution
    this.wake()
  }

  /** Begins to propose the pending contribution, if there is one, to the lineage of a new incarnation. */
  start(): void {
    this.hold()
    const contribution = this.#pending
    if (contribution === undefined) return
    const { signal } = (this.#running = new AbortController())
    this.#contribute(contribution, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#init.onFailed(error as Error)
    })
  }

  /** Something has happened that the contribution may wait for. */
  wake(): void {
    this.#news.resolve()
  }

  /** Proposals were refused or lost. They go out again on the next tick. */
  lost(): void {
    this.#isLost = true
  }

  /** The lineage has accepted a piece. */
  accepted({ session, sender }: PieceData): void {
    if (session !== this.#pending?.id) return
    this.#progressAt = this.#now
    if (sender < this.#init.member.me) this.#rivalAt = this.#now
    this.wake()
  }

  tick(): void {
    this.wake()
    this.#dropAbandoned()
  }

  get #now(): number {
    return this.#init.member.clock.monotonic()
  }

  async #contribute(contribution: Contribution, signal: AbortSignal): Promise<void> {
    const { merger, member, state, onMerged } = this.#init
    const isDone = (): boolean => merger.isMerged(contribution.id)
    await this.#catchUp(signal)
    if (!isDone() && (await member.turns.run(merger.isChangedBy(contribution), signal))) {
      member.logger.info('group %s: this member contributes the state of lineage %s', member.groupId, contribution.lineages.join(', '))
      while (!isDone()) await this.#send(contribution, signal)
    }
    const merged = state()?.applying ?? 0
    await this.#until((s) => s.stored >= merged, signal)
    this.#pending = undefined
    onMerged(contribution)
  }

  /** Waits until this member has stamps and what the lineage had when it joined, which may be all that it would contribute. */
  async #catchUp(signal: AbortSignal): Promise<void> {
    let target = Number.POSITIVE_INFINITY
    await this.#until((s) => {
      const { isCurrent, reached } = standpointOf(s)
      if (s.leader === undefined || !isCurrent) return false
      target = Math.min(target, reached)
      return s.applied >= target && this.#init.merger.hasStamps
    }, signal)
  }

  /** Sends the pieces that the lineage lacks. Returns when they are merged, or when the lineage has dropped earlier ones. */
  async #send(contribution: Contribution, signal: AbortSignal): Promise<void> {
    const { merger, member } = this.#init
    const { id } = contribution
    let window: PieceData[] = []
    let staged = 0
    /** Waits until `isReady`, and sends again what is lost meanwhile. Returns false if this pass over the pieces is over. */
    const awaitWindow = async (isReady: () => boolean): Promise<boolean> => {
      for (;;) {
        if (merger.isMerged(id) || merger.piecesOf(id) < staged) return false
        staged = merger.piecesOf(id)
        window = window.filter(({ number }) => number >= staged)
        if (this.#maySend()) {
          if (window.length === 0 || this.#isLost || this.#now - this.#progressAt >= RESEND_AFTER * member.settings.forwardTimeout) {
            this.#resend(window)
          }
          if (isReady()) return true
        }
        await this.#next(signal)
      }
    }
    const hasRoom = (): boolean => window.reduce((bytes, { record }) => bytes + record.length, 0) < WINDOW_BYTES
    for (const piece of this.#pieces(contribution)) {
      if (!(await awaitWindow(hasRoom))) return
      if (piece.number >= staged) {
        const data = piece.part === 'entries' ? { ...piece, record: merger.abridge(piece.record) } : piece
        this.#init.propose([{ id: 0, data, ...(window.length === 0 && { again: true }) }])
        window.push(data)
      }
      await member.turns.next()
      signal.throwIfAborted()
    }
    await awaitWindow(() => false)
  }

  /** Whether there is a leader, no merge is being applied, and no other member sends the same state. */
  #maySend(): boolean {
    const state = this.#init.state()
    if (state?.leader === undefined || state.installing !== undefined || !this.#init.merger.hasStamps) return false
    return this.#now - this.#rivalAt >= TAKE_OVER_AFTER * this.#init.member.settings.forwardTimeout
  }

  #resend(window: readonly PieceData[]): void {
    this.#isLost = false
    this.#progressAt = this.#now
    this.#init.propose(window.map((data, i) => ({ id: 0, data, ...(i === 0 && { again: true }) })))
  }

  *#pieces({ id, coverage, entries }: Contribution): Generator<PieceData, void, undefined> {
    let number = 0
    const parts = [['coverage', coverage], ['entries', entries], ['end', [NO_RECORD]]] as const // prettier-ignore
    for (const [part, records] of parts) {
      for (const record of records) {
        if (record.length > MAX_RECORD_BYTES) throw tooLarge(record)
        yield { kind: 'piece', session: id, number: number++, part, record, sender: this.#init.member.me }
      }
    }
  }

  #dropAbandoned(): void {
    const { merger, member, state, propose } = this.#init
    const before = this.#waiting
    const ids = state()?.leading === undefined ? [] : [...merger.stagedIds]
    if (ids.length === 0 && before.size === 0) return
    this.#waiting = new Map()
    for (const id of ids) {
      const pieces = merger.piecesOf(id)
      const known = before.get(id)
      if (known?.pieces !== pieces) this.#waiting.set(id, { pieces, since: this.#now })
      else if (this.#now - known.since < ABANDONED_MS) this.#waiting.set(id, known)
      else {
        member.logger.warn(
          'group %s: %d pieces of a state are dropped, since no member has continued them for a minute',
          member.groupId,
          pieces,
        )
        propose([
          { id: 0, data: { kind: 'piece', session: id, number: pieces, part: 'drop', record: NO_RECORD, sender: member.me }, again: true },
        ])
      }
    }
  }

  async #until(holds: (state: Readonly<State>) => boolean, signal: AbortSignal): Promise<void> {
    for (let state = this.#init.state(); state === undefined || !holds(state); state = this.#init.state()) await this.#next(signal)
    signal.throwIfAborted()
  }

  async #next(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    this.wake()
    this.#news = Promise.withResolvers()
    await this.#news.promise
    signal.throwIfAborted()
  }
}

function tooLarge({ length }: Uint8Array): MosaikError {
  const message = `an entry of ${length} bytes is too large to be merged (limit ${MAX_RECORD_BYTES}); export this member's state and import it`
  return new MosaikError('ERR_GROUP_FAILED', message)
}
