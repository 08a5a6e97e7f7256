/** Serves `read-log`: sends the applied entries to an archiver, and confirms on request that they are current. */
import { type Link, MosaikError } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { GroupMember } from '../driver/member/member.ts'
import { conflictOf } from '../logic/lineage/conflict-report.ts'
import type { State } from '../logic/state.ts'
import type { Index } from '../logic/types.ts'
import {
  type Confirmation,
  decodeLogQuestion,
  encodeEntries,
  encodeHistoryMessage,
  HISTORY_PIECE_BYTES,
  type LogObstacle,
  type LogPosition,
  type LogStatus,
} from '../wire/history.ts'

/** Bytes that may wait in the link for a slow archiver. The member then sends nothing more, and prunes its log as usual. */
export const FEED_QUEUE_BYTES: number = 8 * 1024 * 1024
/** Timeout for the archiver's next request, and for it to read the queued bytes, ms. */
const SILENCE_MS = 30_000
/** Timeout of a strong read, ms. */
const READ_MS = 10_000

/** Resolves when the member has told the archiver why it cannot continue. Rejects if the link ends or the member cannot read. */
export async function serveLog(link: Link, member: GroupMember): Promise<void> {
  const { clock, metrics } = member.env
  const silent = (): Error => new MosaikError('ERR_TIMEOUT', `the archiver has sent or read nothing for ${SILENCE_MS} ms`)
  const receive = (): Promise<Uint8Array> => deadline(clock, SILENCE_MS, (signal) => link.receive({ signal }), silent)
  const strongRead = (): Promise<void> => member.reads.read(() => {}, { timeout: READ_MS })

  const question = decodeLogQuestion(await receive())
  // The side of a conflict that waits has no leader, so its read would only time out.
  if (conflictOf(servingState(member)) === undefined) await strongRead()
  const after = question.after ?? firstPosition(member)
  using feed = new LogFeed(link, member, after, question.start ?? after.index)
  while (!feed.hasEnded) {
    const [hasBase] = await receive()
    await strongRead()
    await deadline(clock, SILENCE_MS, () => feed.confirm(), silent)
    if (hasBase !== 1 || feed.hasEnded) continue
    metrics.count('history.reads')
    metrics.backedUp()
  }
}

/** The base of a machine on disk is its last checkpoint, so the entries must begin there. */
function firstPosition(member: GroupMember): LogPosition {
  const index = member.snapshots.compared?.index ?? member.view.position.value.index
  return { index, hash: servingState(member).log.hashAt(index) ?? 0 }
}

export function servingState({ state, life }: GroupMember): Readonly<State> {
  if (state === undefined || life.isUnloaded || state.installing !== undefined)
    throw new MosaikError('ERR_OFFLINE', 'this member is replacing its state; ask another member')
  return state
}

export function confirmationOf({ view, applier, snapshots }: GroupMember): Confirmation {
  return { lineage: view.lineage, rulesVersion: applier.rulesVersion, engine: snapshots.describe().engine }
}

/**
 * Sends entries before the log can lose them. A busy database keeps only some tens of milliseconds of its log, so an archiver that
 * polled would miss entries. The log is pruned only up to a snapshot's mark that has been applied, and that is when the feed sends
 * at the latest.
 */
class LogFeed implements Disposable {
  hasEnded = false
  readonly #link: Link
  readonly #member: GroupMember
  readonly #start: Index
  readonly #stopListening: () => void
  #sent: LogPosition
  /** Set while the link's queue is full. */
  #drained: PromiseWithResolvers<void> | undefined

  constructor(link: Link, member: GroupMember, after: LogPosition, start: Index) {
    this.#link = link
    this.#member = member
    this.#sent = after
    this.#start = start
    this.#check()
    if (!this.hasEnded) this.#send({ ...after, bytes: 0 })
    link.onReady = () => {
      this.#drained?.resolve()
      this.#drained = undefined
      this.#onApplied()
    }
    this.#stopListening = member.view.position.listen(() => this.#onApplied())
    this.#onApplied()
  }

  /** Sends all that the member has applied by now, and then says so. */
  async confirm(): Promise<void> {
    const { index } = this.#member.view.position.value
    for (this.#flush(); !this.hasEnded && this.#sent.index < index; this.#flush()) await this.#drained?.promise
    if (!this.hasEnded) this.#send({ ...this.#sent, bytes: 0, confirmation: confirmationOf(this.#member) })
    await this.#drained?.promise
  }

  [Symbol.dispose](): void {
    this.hasEnded = true
    this.#stopListening()
  }

  #onApplied(): void {
    const { state, life, view } = this.#member
    // The next confirmation tells the archiver that this member has been replacing its state.
    if (state === undefined || life.isUnloaded || state.installing !== undefined || this.#drained !== undefined) return
    const isDue =
      this.#sent.index < state.lastMark || state.log.bytesBetween(this.#sent.index, view.position.value.index) >= HISTORY_PIECE_BYTES
    if (isDue) this.#flush()
  }

  #flush(): void {
    this.#check()
    const { log } = servingState(this.#member)
    const applied = this.#member.view.position.value.index
    while (!this.hasEnded && this.#drained === undefined && this.#sent.index < applied) {
      const from = this.#sent.index + 1
      const index = log.frameEnd(from, applied - this.#sent.index, HISTORY_PIECE_BYTES)
      const entries = encodeEntries(log.spans(from, index))
      this.#sent = { index, hash: log.hashAt(index) as number }
      this.#send({ ...this.#sent, bytes: entries.length }, entries)
    }
  }

  /** Ends the feed if the member cannot continue it. */
  #check(): void {
    const obstacle = this.hasEnded ? undefined : this.#obstacle()
    if (obstacle === undefined) return
    this.#send({ ...this.#sent, bytes: 0, obstacle })
    this.hasEnded = true
  }

  #obstacle(): LogObstacle | undefined {
    const state = servingState(this.#member)
    const { index, hash } = this.#sent
    if (conflictOf(state) !== undefined) return 'conflict'
    if (index < state.log.base.index) return 'pruned'
    if (state.log.hashAt(index) !== hash) return 'differs'
    return this.#member.snapshots.repairs?.watch.hasRejectedAfter(this.#start) === true ? 'rejected' : undefined
  }

  #send(status: LogStatus, entries: Uint8Array = new Uint8Array()): void {
    let hasSpace = this.#link.send(encodeHistoryMessage(status))
    for (let at = 0; at < entries.length; at += HISTORY_PIECE_BYTES)
      hasSpace = this.#link.send(entries.subarray(at, at + HISTORY_PIECE_BYTES))
    if (!hasSpace) this.#drained ??= Promise.withResolvers()
  }
}
