import {
  canonical,
  type Clock,
  type CloseReason,
  CloseReasons,
  decodeCanonical,
  type GroupId,
  type LocalProcesses,
  type Logger,
  MosaikError,
  type PeerId,
  type Prng,
} from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { Bonds, GroupLabel, Membership, Traffic } from '../bond/types.ts'
import type { GroupKey } from '../group-key.ts'
import { isVoter, sameMember } from '../logic/configuration.ts'
import { type Core, createCore } from '../logic/core.ts'
import type { Effect, RestoredState, SendEffect } from '../logic/effects.ts'
import { lastIndexOf } from '../logic/entry.ts'
import type { Holdings } from '../logic/lineage/state.ts'
import type { AppendRequest, ForwardRequest, Message } from '../logic/messages.ts'
import type { Preference } from '../logic/options.ts'
import { LostProposals } from '../logic/proposals.ts'
import { canQuiesce } from '../logic/quiescence.ts'
import type { SnapshotMeta } from '../logic/snapshot-meta.ts'
import type { State } from '../logic/state.ts'
import type { Index, MemberId } from '../logic/types.ts'
import type { GroupSettings } from '../options.ts'
import type { LogEntry, LogStore } from '../storage/types.ts'
import { decodeEntryData } from '../wire/entry-codec.ts'
import { encodeMessage, isBulk, readMessage, snapshotShape } from '../wire/message-codec.ts'
import { incarnationShape as lifeShape, record } from '../wire/shape.ts'
import { isSnapshotFrame } from '../wire/snapshot-frames.ts'
import { decodeStatus, encodeStatus } from '../wire/status.ts'
import { decodeStoredState, LogWriter } from './log-writer.ts'
import { Runner } from './runner.ts'
import { decodeStored, unreadable } from './store.ts'

const helloShape = record<{ incarnation: string }>({ incarnation: lifeShape })
const storedSnapshotShape = record<{ incarnation: string; snapshot: SnapshotMeta }>({ incarnation: lifeShape, snapshot: snapshotShape })
/** Between two ticks of an idle group, in heartbeat intervals, less what timers are early: while bonds are heard on time, and otherwise. */
const QUIESCENT_TICK_INTERVALS = 15.9
const IDLE_TICK_INTERVALS = 0.9
/** Who has been heard so many heartbeat intervals ago is on time: an answer may come with the next but one. */
const ON_TIME_INTERVALS = 2.5
/** How long a node waits for news of others that join a group at the same time, before it founds a history without further delay. */
const GATHER_MS = 200
/** Interval at which a member that may found a lineage checks for the end of that wait, ms. Its ticks are too far apart. */
const BOOTSTRAP_POLL_MS = 10
/** Frames up to this size may overtake bulk. */
const SMALL_BYTES = 32 * 1024

/** Beside writes and sends, which the life does itself. */
export type Wanted = Exclude<Effect, SendEffect | { type: 'persist' | 'prune' | 'tick-in' | 'store-stalled' }>

export interface IncarnationInit {
  readonly me: PeerId
  readonly groupId: GroupId
  readonly key: GroupKey
  readonly label?: GroupLabel | undefined
  readonly settings: GroupSettings
  /** As it is when this life begins; of all handles the most eligible. */
  readonly preference: Preference
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly bonds: Bonds
  readonly metrics?: Traffic
  /** For proof that a member on this machine has ended. */
  readonly processes: LocalProcesses | undefined
  /** Whether the node's first contact with a bootstrap address is pending. */
  readonly isBootstrapping: () => boolean
  /** Open. */
  readonly store: LogStore
  readonly perform: (effect: Wanted) => void
  readonly onBonds: () => void
  /** A peer has announced its `quorum` option. */
  readonly onQuorum: (peer: PeerId, quorum: number) => void
  /** Anything but time has passed. */
  readonly onActivity: () => void
  /** What was on its way to the leader may not arrive. */
  readonly onForwardLost: () => void
  readonly onBondDown: (peer: PeerId) => void
  /** This member leads, and has appended up to here. */
  readonly onAppended: (last: Index) => void
  /** A frame that is no message of the core's. */
  readonly onFrame: (peer: PeerId, bytes: Uint8Array) => void
  readonly onFailed: (error: Error) => void
}

/** One incarnation of a member: a core with its store, its bonds and its time. Whoever must forget what it acknowledged gets another. */
export class Incarnation {
  readonly runner: Runner
  readonly core: Core
  readonly writer: LogWriter
  readonly incarnation: string
  readonly membership: Membership
  readonly #init: IncarnationInit
  readonly #gaps = new LostProposals()
  #holdings: Holdings | undefined
  #isObserver: boolean
  #isHandingOver = false
  /** Bonded peers that have announced a handover. */
  readonly handingOver: Set<PeerId> = new Set()
  readonly #processes: ProcessWatch
  #lastAppend: { readonly message: Message & AppendRequest; readonly bytes: Uint8Array } | undefined
  #tickedAt: number
  #cancelElection = (): void => {}
  readonly #gatherUntil: number
  readonly #cancelGather: () => void
  #cancelPoll = (): void => {}

  constructor(init: IncarnationInit, incarnation: string, restored: RestoredState | undefined) {
    const { me, groupId, settings, preference, clock, prng, store } = init
    this.#init = init
    this.incarnation = incarnation
    this.#processes = new ProcessWatch(init.processes)
    this.#isObserver = preference === 'observer'
    this.core = createCore(
      {
        me: { peerId: me, incarnation },
        groupId,
        preference,
        durable: store.durable,
        timing: settings.timing,
        maxVoters: settings.maxVoters,
        minMembers: Math.max(settings.minMembers, settings.quorum),
        quorum: settings.quorum,
        limits: settings.limits,
      },
      prng,
      restored,
    )
    this.writer = new LogWriter({
      store,
      incarnation,
      keptBytes: settings.resubmit ? settings.resubmitBytes : 0,
      onStored: (write) => this.runner.stored(write),
      onFailed: init.onFailed,
    })
    this.runner = new Runner({
      core: this.core,
      clock,
      send: (effect) => this.#send(effect),
      perform: (effect) => this.#perform(effect),
      onActivity: init.onActivity,
      onError: (error) => init.onFailed(fault(error)),
    })
    this.membership = this.#bond()
    this.#tickedAt = clock.monotonic()
    this.#gatherUntil = this.#tickedAt + GATHER_MS
    this.#cancelGather = clock.after(GATHER_MS, () => this.#bootstrapEarly(clock.monotonic()))
  }

  /** Ends this life at once; what it wrote stays. */
  async stop(reason?: CloseReason): Promise<void> {
    this.#cancelElection()
    this.#cancelGather()
    this.#cancelPoll()
    this.runner.stop()
    await this.membership.leave(reason)
  }

  /** Tells the core and the peers what this member could hand over, if that has changed. */
  report(holdings: Holdings, isHandingOver: boolean): void {
    if (isHandingOver !== this.#isHandingOver) {
      this.#isHandingOver = isHandingOver
      this.#announce()
    }
    const before = this.#holdings
    if (before?.hasStamps === holdings.hasStamps && before.first === holdings.first && before.isClosing === holdings.isClosing) return
    this.#holdings = holdings
    this.runner.submit({ type: 'holdings', holdings })
    if (before?.hasStamps !== holdings.hasStamps) this.#announce()
  }

  /** An observer announces the quorum 0, since its value decides nothing. */
  #announce(): void {
    const quorum = this.#isObserver ? 0 : this.#init.settings.quorum
    const [hasStamps, isHandingOver] = [this.#holdings?.hasStamps === true, this.#isHandingOver]
    this.membership.setStatus(encodeStatus({ hasStamps, isHandingOver, quorum, process: this.#init.processes?.self }))
  }

  /** Begins to leave; with `force`, says goodbye at once. */
  close(force: boolean): void {
    this.#passNow()
    this.runner.submit({ type: 'close', force })
  }

  /** It is more eligible than it was. */
  prefer(preference: Preference): void {
    this.#isObserver = preference === 'observer'
    this.membership.setObserver(this.#isObserver)
    this.#announce()
    this.runner.submit({ type: 'preference', preference })
  }

  /** To be called twice in a heartbeat interval; while nothing happens most of that is let pass. */
  tick(now: number, heard: ReadonlyMap<PeerId, number>): void {
    const elapsed = now - this.#tickedAt
    this.#lastAppend = undefined
    const { state } = this.core
    for (const member of this.#processes.takeEnded(state, heard)) this.runner.submit({ type: 'process-ended', member })
    if (state.isQuiescent) {
      const { heartbeatInterval } = this.#init.settings.timing
      if (elapsed < IDLE_TICK_INTERVALS * heartbeatInterval) return
      if (elapsed < QUIESCENT_TICK_INTERVALS * heartbeatInterval && this.mayRest(heard)) return
    }
    this.#pass(now, heard)
    this.#awaitElection(elapsed)
    this.#bootstrapEarly(now)
  }

  #pass(now: number, heard: ReadonlyMap<PeerId, number>): void {
    this.runner.submit({ type: 'tick', elapsed: now - this.#tickedAt, heard, isContactPending: this.#isContactPending() })
    this.#tickedAt = now
  }

  /** Whether a node that may have a lineage has not answered yet: a bootstrap node, or a member in the catalog that is not known to be lost. */
  #isContactPending(): boolean {
    const { leader, absences } = this.core.state
    if (leader !== undefined) return false
    const isAwaited = ({ peerId, unreachableSince }: PeerEntry): boolean =>
      unreachableSince === undefined && absences.get(peerId)?.isWitnessed !== true
    return this.#init.isBootstrapping() || this.membership.unbonded().some(isAwaited)
  }

  /** Brings the core's time up to date before an event that starts a wait. */
  #passNow(): void {
    this.#pass(this.#init.clock.monotonic(), this.#init.bonds.heard())
  }

  /** While bonds are heard on time, and nothing happens, time means little to this member. */
  mayRest(heard: ReadonlyMap<PeerId, number>): boolean {
    return canQuiesce(this.core.state, heard, ON_TIME_INTERVALS * this.#init.settings.timing.heartbeatInterval)
  }

  /** Sends what is no message of the core's. */
  sendFrame(peer: PeerId, bytes: Uint8Array): boolean {
    return this.membership.send(peer, bytes, { bulk: bytes.byteLength > SMALL_BYTES })
  }

  /**
   * In a network that this node knows, and where nobody it has not met is in the group, nothing is waited for. Nor is it where `minMembers` says how many
   * begin together.
   */
  #bootstrapEarly(now: number): void {
    const { lineage, options, bootstrap } = this.core.state
    if (lineage !== undefined || options.preference === 'observer' || now < this.#gatherUntil || this.#init.isBootstrapping()) return
    if (!this.membership.hasMetAll(options.minMembers > 1 ? GATHER_MS : options.timing.bootstrapDelay)) return
    if (bootstrap.isContactPending) this.#passNow() // the core learns only from a tick that the contact was made
    this.runner.submit({ type: 'all-met' })
  }

  /** A new bond may complete `minMembers`. The wait for news then ends within `GATHER_MS`, since it began with the first peer. */
  #pollBootstrap(left: number): void {
    const { clock } = this.#init
    const { lineage, options } = this.core.state
    this.#cancelPoll()
    if (lineage !== undefined || options.minMembers === 1 || left < 0) return
    this.#cancelPoll = clock.after(BOOTSTRAP_POLL_MS, () => {
      this.#pollBootstrap(left - BOOTSTRAP_POLL_MS)
      this.#bootstrapEarly(clock.monotonic())
    })
  }

  /** Between two ticks, when patience ends: what is drawn at random keeps candidates apart only if it is kept to. */
  #awaitElection(elapsed: number): void {
    const { lastContactAt, randomizedElectionTimeout, now } = this.core.state
    const due = lastContactAt + randomizedElectionTimeout - now - elapsed
    this.#cancelElection()
    if (due <= 0 || due >= this.#init.settings.timing.heartbeatInterval / 2) return
    this.#tickIn(due)
  }

  #tickIn(ms: number): void {
    const { clock, bonds } = this.#init
    this.#cancelElection()
    // Whole milliseconds: of less than a clock can count, time never comes to an end.
    this.#cancelElection = clock.after(Math.ceil(ms), () => this.tick(clock.monotonic(), bonds.heard()))
  }

  #bond(): Membership {
    const { groupId, key, label, settings, preference, bonds, logger, metrics } = this.#init
    return bonds.join({
      groupId,
      key,
      label,
      traffic: metrics,
      validators: settings.validators,
      timing: settings.heartbeat,
      observer: preference === 'observer',
      hello: () => canonical({ incarnation: this.incarnation }),
      onUp: (peerId, hello) => {
        const { incarnation } = helloShape(decodeCanonical(hello), 'hello')
        this.#processes.onBondUp({ peerId, incarnation })
        this.runner.submit({ type: 'bond-up', member: { peerId, incarnation } })
        this.#pollBootstrap(GATHER_MS)
        this.#init.onBonds()
      },
      onDown: (peerId, reason) => {
        logger.debug('the bond with %s is gone: %s', peerId, reason.name)
        if (peerId === this.core.state.leader) {
          this.#init.onForwardLost()
          this.#passNow()
        }
        this.runner.submit({ type: 'bond-down', peerId, broken: reason.code === CloseReasons.UnexpectedClose.code })
        this.handingOver.delete(peerId)
        this.#init.onBondDown(peerId)
        this.#init.onBonds()
      },
      onStatus: (peerId, status) => {
        const announced = decodeStatus(status)
        if (announced === undefined) return
        if (announced.isHandingOver) this.handingOver.add(peerId)
        else this.handingOver.delete(peerId)
        this.runner.submit({ type: 'peer-version', peerId, ...announced })
        this.#init.onQuorum(peerId, announced.quorum)
        if (announced.process !== undefined) this.#processes.onAnnounced(peerId, announced.process)
      },
      onFrame: (from, bytes) => {
        if (isSnapshotFrame(bytes)) return this.#init.onFrame(from, bytes)
        const message = readMessage(bytes)
        if (message?.type === 'departure' || message?.type === 'absences') this.#passNow()
        this.runner.submit(message === undefined ? { type: 'unknown-message' } : { type: 'message', from, message })
      },
    })
  }

  #send({ to, message }: SendEffect): void {
    if (message.type === 'forward') this.#forward(to, message)
    else this.#transmit(to, message)
  }

  #forward(to: PeerId, message: Message & ForwardRequest): void {
    const { length } = message.proposals
    const proposals = this.#gaps.pass(message.proposals)
    const isSent = proposals.length > 0 && this.#transmit(to, proposals.length === length ? message : { ...message, proposals })
    if (!isSent) this.#gaps.lost(proposals)
    if (!isSent || proposals.length < length) this.#init.onForwardLost()
  }

  /** False: it is lost. */
  #transmit(to: PeerId, message: Message): boolean {
    const bytes = message.type === 'append' ? this.#encodeAppend(message) : encodeMessage(message)
    return this.membership.send(to, bytes, { bulk: isBulk(message) || bytes.byteLength > SMALL_BYTES })
  }

  /** Followers that keep up are sent the same frame, so the one that was encoded last is kept until the next tick. */
  #encodeAppend(message: Message & AppendRequest): Uint8Array {
    const known = this.#lastAppend
    if (known !== undefined && isSameAppend(known.message, message)) return known.bytes
    const bytes = encodeMessage(message)
    this.#lastAppend = { message, bytes }
    return bytes
  }

  #perform(effect: Exclude<Effect, SendEffect>): void {
    if (effect.type === 'persist') {
      const last = effect.entries.at(-1)
      if (last !== undefined && this.core.state.leading !== undefined) this.#init.onAppended(lastIndexOf(last))
      this.writer.persist(effect)
    } else if (effect.type === 'prune') this.writer.prune(effect.upTo)
    else if (effect.type === 'tick-in') this.#tickIn(effect.ms)
    else if (effect.type === 'store-stalled') {
      const message = 'the store has not completed a write for %d ms; check the disk. A leader hands over if the other voters can continue'
      this.#init.logger.warn(message, Math.round(effect.ms))
    } else this.#init.perform(effect)
  }
}

/** A leader only adds to its log within its term, so the same range has the same entries. */
function isSameAppend(a: Message & AppendRequest, b: Message & AppendRequest): boolean {
  const [lastOfA, lastOfB] = [a.entries.at(-1), b.entries.at(-1)]
  if (lastOfA === undefined || lastOfB === undefined || a.lineage !== b.lineage || a.term !== b.term || a.commit !== b.commit) return false
  return a.previous.index === b.previous.index && lastIndexOf(lastOfA) === lastIndexOf(lastOfB)
}

/** What an open store remembers, with the incarnation that it belongs to. */
export async function restoreFrom(
  store: LogStore,
): Promise<{ readonly incarnation: string; readonly restored: RestoredState } | undefined> {
  if (store.hardState === undefined) return undefined
  const { incarnation, ...hardState } = decodeStoredState(store.hardState)
  // One of nothing only ended a history: see `anew`.
  const isOfNothing = (store.snapshot?.at.index ?? 0) === 0
  const held =
    store.snapshot === undefined || isOfNothing ? undefined : decodeStored(store.snapshot.meta, 'head of the snapshot', storedSnapshotShape)
  const snapshot = held?.incarnation === incarnation ? held.snapshot : undefined
  // What is kept behind the snapshot is not needed for going on.
  const entries = await store.entries(Math.max(store.first, (snapshot?.index ?? 0) + 1), store.last.index)
  return { incarnation, restored: { hardState, snapshot, entries: entries.map(decodeEntry) } }
}

function decodeEntry({ index, term, bytes }: LogEntry): RestoredState['entries'][number] {
  try {
    return { index, term, data: decodeEntryData(bytes) }
  } catch (cause) {
    throw unreadable(`entry ${index}`, cause)
  }
}

function fault(cause: unknown): MosaikError {
  const message = cause instanceof Error ? cause.message : String(cause)
  return cause instanceof MosaikError ? cause : new MosaikError('ERR_GROUP_FAILED', `the group failed on this node: ${message}`, { cause })
}

/** A bonded member's process is checked once the member has been silent for this many heartbeat intervals. */
const LATE = 1.5

interface Watched {
  readonly member: MemberId
  hasEnded: (() => boolean) | undefined
}

/** Finds the voters on this machine whose process has ended. It keeps an entry for each bonded member and each voter. */
class ProcessWatch {
  readonly #processes: LocalProcesses | undefined
  readonly #watched = new Map<PeerId, Watched>()

  constructor(processes: LocalProcesses | undefined) {
    this.#processes = processes
  }

  onBondUp(member: MemberId): void {
    if (this.#processes !== undefined) this.#watched.set(member.peerId, { member, hasEnded: undefined })
  }

  /** A bonded member has announced the id of its process. */
  onAnnounced(peerId: PeerId, process: Uint8Array): void {
    const watched = this.#watched.get(peerId)
    if (watched !== undefined) watched.hasEnded ??= this.#processes?.watch(process)
  }

  /** Returns the voters whose process has ended, each once. `heard`: ms since each bond was last alive. */
  takeEnded({ peers, log, options }: Readonly<State>, heard: ReadonlyMap<PeerId, number>): MemberId[] {
    const ended: MemberId[] = []
    for (const [peerId, { member, hasEnded }] of this.#watched) {
      const silence = heard.get(peerId)
      if (!isVoter(log.configuration, member)) {
        if (silence === undefined && !peers.has(peerId)) this.#watched.delete(peerId)
        continue
      }
      const isOnTime = sameMember(peers.get(peerId)?.id, member) && (silence ?? 0) < LATE * options.timing.heartbeatInterval
      if (isOnTime || hasEnded?.() !== true) continue
      this.#watched.delete(peerId)
      ended.push(member)
    }
    return ended
  }
}
