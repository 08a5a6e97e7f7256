import type { PeerId } from '@mosaik/core'
import { type EntryName, formatEntryName, parseEntryName } from '../../logic/entry-name.ts'
import { type Entry, lastIndexOf, type Span } from '../../logic/entry.ts'
import { isOfOtherLineage } from '../../logic/membership/reachability.ts'
import type { State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import type { Steps } from '../../merging.ts'
import { storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { POLL_PARTS } from '../../wire/checkpoint.ts'
import { encodeSnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { Applier } from '../apply/applier.ts'
import type { DriverContext } from '../context.ts'
import type { EntryWatch } from '../state/state-keeper.ts'
import type { ApplyTrace } from './apply-trace.ts'

const FILE_PREFIX = 'rejected-'
const STUCK =
  'the last start ended while it applied the entry of lineage %s, term %d, index %d. If that command or migration never ends or exhausts the heap, stop all members, and start each with MOSAIK_REJECT_ENTRY=%s'
const REJECTED = 'this member rejects the whole entry %s for good. It may have been acknowledged, so check whether a caller relies on it'
const APPLIED = 'the checkpoint of %s has passed the entry %s, so this member fetches that state instead of rejecting the entry'

type Context = DriverContext & { readonly applier: Applier; readonly life: { reload(why: string): void } }

/** The question to the other members whether an entry may be rejected. */
interface Poll {
  readonly name: EntryName
  /** Each peer's part of `POLL_PARTS`. */
  readonly answers: Map<PeerId, number>
  isDecided: boolean
}

/**
 * The way out of an entry that ends or blocks every process. A member traces its entries only while it replays, so
 * ordinary commands cost nothing. At an entry that the operator has named, it stops applying and polls the other members.
 * Its core runs on meanwhile. It then starts again, with a durable rejection or with a fetched checkpoint.
 */
export class StuckEntries implements EntryWatch {
  readonly #context: Context
  #trace: ApplyTrace | undefined
  /** The log's last index at the start, until a later checkpoint ends the tracing. */
  #tracesPast: Index | undefined
  #rejected: readonly EntryName[] = []
  #poll: Poll | undefined

  constructor(context: Context) {
    this.#context = context
  }

  get #location(): NonNullable<LogStore['location']> {
    return this.#context.env.store.location as NonNullable<LogStore['location']>
  }

  get isHeld(): boolean {
    return this.#poll !== undefined
  }

  get whyHeld(): string | undefined {
    if (this.#poll === undefined) return undefined
    const entry = `the entry ${formatEntryName(this.#poll.name)}`
    if (this.fetchFrom !== undefined) return `it fetches a checkpoint that has passed ${entry}`
    const awaited = this.#awaited(this.#poll).join(', ') || 'all members'
    return `it rejects ${entry} once ${awaited} have answered; start each with the same MOSAIK_REJECT_ENTRY, and replace a lost one`
  }

  /** The index of the held entry, if another member's checkpoint has passed it. */
  get fetchFrom(): Index | undefined {
    const poll = this.#poll
    return poll?.isDecided === false && [...poll.answers.values()].includes(POLL_PARTS.passed) ? poll.name.index : undefined
  }

  /** Reads the trace and the rejections of a store whose log ends at `lastIndex`. Throws `ERR_STORAGE`. */
  async open(trace: ApplyTrace, lastIndex: Index): Promise<void> {
    const { disk, directory } = this.#location
    const { logger, rejectEntry } = this.#context.env
    const files = await disk.list(directory).catch((cause: unknown) => {
      throw storageError(`${directory} cannot be read: ${thrownText(cause)}`, cause)
    })
    this.#rejected = files
      .filter((file) => file.startsWith(FILE_PREFIX))
      .flatMap((file) => parseEntryName(file.slice(FILE_PREFIX.length)) ?? [])
    this.release()
    this.#tracesPast = lastIndex
    this.#trace = trace
    const stuck = trace.read('applying')
    if (stuck !== undefined && formatEntryName(stuck) !== (rejectEntry && formatEntryName(rejectEntry)))
      logger.error(STUCK, stuck.lineage, stuck.term, stuck.index, formatEntryName(stuck))
  }

  covers(first: Span, last: Span): boolean {
    // A `rules` entry is the last of its batch.
    if (this.#tracesPast !== undefined || last.data.kind === 'rules') return true
    const isWithin = ({ index }: EntryName): boolean => first.index <= index && index <= lastIndexOf(last)
    const { rejectEntry } = this.#context.env
    return (rejectEntry !== undefined && isWithin(rejectEntry)) || this.#rejected.some(isWithin)
  }

  apply(entry: Entry): Steps<void> | void {
    const { applier, env } = this.#context
    const { index, data } = entry
    if (data.kind !== 'commands' && data.kind !== 'rules') return applier.apply(entry)?.steps
    if (this.#rejected.some((name) => this.#isNameOf(entry, name)))
      return applier.reject(entry, new Error(`an operator has rejected the entry at index ${index} with MOSAIK_REJECT_ENTRY`))
    if (env.rejectEntry === undefined || !this.#isNameOf(entry, env.rejectEntry)) return this.#applyTraced(entry)
    this.#poll = { name: env.rejectEntry, answers: new Map(), isDecided: false }
    env.logger.warn('this member stops applying: %s', this.whyHeld)
  }

  onCheckpoint(index: Index): void {
    if (index > (this.#tracesPast ?? Infinity) && this.#context.readiness.phase === 'ready') this.#tracesPast = undefined
  }

  /** Ends a poll, because the state has been replaced. */
  release(): void {
    this.#poll = undefined
  }

  /** Handles one of `POLL_PARTS`. `saved` is the index of this member's checkpoint. */
  receive(peer: PeerId, index: Index, part: number, saved: Index): void {
    const poll = this.#poll?.name.index === index ? this.#poll : undefined
    const { logger, rejectEntry } = this.#context.env
    if (!this.#peers().includes(peer)) return
    if (part !== POLL_PARTS.question) {
      if (poll !== undefined && part === POLL_PARTS.passed && this.fetchFrom === undefined)
        logger.warn(APPLIED, peer, formatEntryName(poll.name))
      poll?.answers.set(peer, part)
    } else if (this.#rejected.some((name) => this.#isNameAt(index, name))) this.#send(peer, index, POLL_PARTS.rejected)
    else if (saved >= index) this.#send(peer, index, POLL_PARTS.passed)
    else if (rejectEntry !== undefined && this.#isNameAt(index, rejectEntry)) this.#send(peer, index, POLL_PARTS.willing)
  }

  tick(signal: AbortSignal): void {
    const poll = this.#poll
    if (poll === undefined || poll.isDecided || this.#context.state === undefined) return
    for (const peer of this.#peers()) this.#send(peer, poll.name.index, POLL_PARTS.question)
    const isAgreed = this.fetchFrom === undefined && this.#awaited(poll).length === 0
    poll.isDecided = isAgreed || [...poll.answers.values()].includes(POLL_PARTS.rejected)
    if (!poll.isDecided) return
    this.#reject(poll.name, signal).catch((cause: unknown) => {
      if (!signal.aborted) this.#context.fail(storageError(`the rejection of an entry cannot be stored: ${thrownText(cause)}`, cause))
    })
  }

  #applyTraced(entry: Entry): Steps<void> | undefined {
    const { applier, view } = this.#context
    const trace = this.#trace as ApplyTrace
    const name = { lineage: view.lineage ?? '', term: entry.term, index: entry.index }
    const steps = trace.during(name, () => applier.apply(entry))?.steps
    return steps && trace.duringSteps(name, steps)
  }

  async #reject(name: EntryName, signal: AbortSignal): Promise<void> {
    const { disk, directory } = this.#location
    const file = await disk.open(`${directory}/${FILE_PREFIX}${formatEntryName(name)}`, 'create')
    await file.close()
    await disk.syncDirectory(directory)
    this.#rejected = [...this.#rejected, name]
    this.#context.env.logger.warn(REJECTED, formatEntryName(name))
    if (!signal.aborted) this.#context.life.reload('an entry has been rejected')
  }

  /** Returns the voters and the connected members that have not answered. */
  #awaited({ answers }: Poll): PeerId[] {
    const { state, env } = this.#context
    const voters = state?.log.configuration.voters.map(({ peerId }) => peerId) ?? []
    return [...new Set([...voters, ...this.#peers()])].filter((peer) => peer !== env.me && !answers.has(peer))
  }

  #peers(): PeerId[] {
    const state = this.#context.state as State | undefined
    if (state === undefined) return []
    return [...state.peers.values()].filter((peer) => !isOfOtherLineage(state, peer)).map(({ id }) => id.peerId)
  }

  #isNameOf({ term, index }: Entry, name: EntryName): boolean {
    return name.term === term && this.#isNameAt(index, name)
  }

  /** Whether `name` fits this member's log at `index`, as far as it has that. A recovery passes entries on to a new lineage. */
  #isNameAt(index: Index, name: EntryName): boolean {
    const { view, state } = this.#context
    if (name.index !== index || (state?.log.termAt(index) ?? name.term) !== name.term) return false
    return name.lineage === view.lineage || (name.lineage === state?.lineage?.parent && index <= (state.lineage.fork?.index ?? 0))
  }

  #send(peer: PeerId, index: Index, part: number): void {
    this.#context.incarnation?.sendFrame(peer, encodeSnapshotFrame({ type: 'ask', index, part }))
  }
}
