import { type CloseReason, CloseReasons, type GroupId, type Link, type PeerId } from '@mosaik/core'
import { backoff, refusalDelays, reportedText } from '@mosaik/core/internal'
import { type ExistingBond, resolveSimultaneousDial } from '../logic/simultaneous-dial.ts'
import { encodeFrame, MAX_DETAIL_BYTES, type StartFrame } from '../wire/frames.ts'
import { GroupCloseReasons } from '../wire/protocol.ts'
import { type BondHost, PeerBond } from './bond.ts'
import { BondDial } from './connect.ts'
import type { BondContext, GroupAdmission } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/**
 * Time after which a link to a peer (a bond), or a group's channel on that link, counts as stable, in ms. If it fails
 * after that, the retry backoff starts again from its first delay.
 */
const STABLE_MS = 5_000

/** Backoff state for repeated attempts. */
class Retry {
  readonly #delays: () => Iterator<number>
  #current: Iterator<number> | undefined

  /** `delays` is called whenever the backoff starts over, and returns an infinite series of delays in ms. */
  constructor(delays: () => Iterator<number>) {
    this.#delays = delays
  }

  /**
   * Records a failure, and returns the delay before the next attempt, in ms. Pass `since` if the bond (the link to the
   * peer) or a group's channel on it was working before it failed. `since` is the time at which it came up.
   */
  failed(now: number, since?: number): number {
    if (since !== undefined && now - since >= STABLE_MS) this.reset()
    this.#current ??= this.#delays()
    const next = this.#current.next()
    return next.done === true ? STABLE_MS : next.value
  }

  /** Restarts the backoff, after a change that may let the next attempt succeed. */
  reset(): void {
    this.#current = undefined
  }
}

/**
 * Progress in opening one group's channel to the peer. The channels of all groups share one link to the peer (the
 * bond).
 *
 * `phase` says when this node attempts to open the channel:
 * - `now`: the channel is up or being opened, or will be opened as soon as the link exists.
 * - `later`: either side refused, or the peer did not respond. The next attempt follows after a backoff.
 * - `parked`: no attempt is planned, because both sides are observers (members that never vote) and need no channel. If
 *   one side stops being an observer, it makes the next attempt.
 */
interface DesiredGroup {
  phase: 'now' | 'later' | 'parked'
  readonly retry: Retry
  /** The backoff after refused tickets. */
  readonly recheck: Retry
  cancel: () => void
}

/** The groups in which this node wants a channel to one peer, with the retry state of each. */
class DesiredGroups {
  readonly #context: BondContext
  readonly #onDue: (group: LocalGroup) => void
  readonly #delays: () => Iterator<number>
  readonly #desiredGroups = new Map<LocalGroup, DesiredGroup>()

  constructor(context: BondContext, delays: () => Iterator<number>, onDue: (group: LocalGroup) => void) {
    this.#context = context
    this.#delays = delays
    this.#onDue = onDue
  }

  get size(): number {
    return this.#desiredGroups.size
  }

  /**
   * The groups that should have a channel to this peer now. Each of them either has an open channel already, or should
   * open one without delay. Groups that are waiting to retry after a failed attempt are left out.
   */
  get due(): LocalGroup[] {
    return [...this.#desiredGroups].filter(([, { phase }]) => phase === 'now').map(([group]) => group)
  }

  get all(): LocalGroup[] {
    return [...this.#desiredGroups.keys()]
  }

  /**
   * Records that a group needs a channel to this peer. Returns whether the caller should try to open that channel now.
   *
   * After a failed attempt, the next one normally waits for a backoff delay. `hasChanged` skips that delay. Pass true
   * if something has changed that could make the next attempt succeed.
   */
  add(group: LocalGroup, hasChanged: boolean): boolean {
    const desired = this.#desiredGroups.get(group)
    if (desired === undefined) {
      const recheck = new Retry(() => refusalDelays(this.#context.prng))
      this.#desiredGroups.set(group, { phase: 'now', retry: new Retry(this.#delays), recheck, cancel: () => {} })
      return true
    }
    if (desired.phase !== 'now' && hasChanged) {
      desired.retry.reset()
      desired.recheck.reset()
      this.#now(desired)
    }
    return desired.phase === 'now'
  }

  delete(group: LocalGroup): void {
    this.#desiredGroups.get(group)?.cancel()
    this.#desiredGroups.delete(group)
  }

  /** Records that the group's channel is up. */
  up(group: LocalGroup): void {
    const desired = this.#desiredGroups.get(group)
    desired?.recheck.reset()
    if (desired !== undefined) this.#now(desired)
  }

  /**
   * Schedules another attempt to open the group's channel to this peer, after a backoff delay. A call of the method
   * `up` or `add` can cancel the attempt.
   *
   * No attempt is scheduled if `reason` is `BothObserve`. Both nodes are then observers in the group, and have nothing
   * to exchange.
   *
   * `upAt` is the time at which the previous channel became usable, or undefined if it never did.
   */
  later(group: LocalGroup, reason: CloseReason | undefined, upAt: number | undefined): void {
    const desired = this.#desiredGroups.get(group)
    if (desired === undefined) return
    desired.cancel()
    desired.cancel = () => {}
    desired.phase = reason?.code === GroupCloseReasons.BothObserve.code ? 'parked' : 'later'
    if (desired.phase === 'parked') return
    const { clock } = this.#context
    const isRefusal = reason?.code === GroupCloseReasons.NotAllowed.code
    if (isRefusal) desired.retry.reset()
    desired.cancel = clock.after((isRefusal ? desired.recheck : desired.retry).failed(clock.monotonic(), upAt), () => {
      this.#now(desired)
      this.#onDue(group)
    })
  }

  clear(): void {
    for (const group of this.all) this.delete(group)
  }

  #now(desired: DesiredGroup): void {
    desired.cancel()
    desired.cancel = () => {}
    desired.phase = 'now'
  }
}

/**
 * Backoff for redialling the link (bond) to a peer, and for reopening one group's channel on that link. Delays are in
 * ms, and vary randomly by ±50 %.
 */
const REDIAL = { initial: 200, factor: 2, max: 10_000, jitter: 0.5 }
const REOPEN = { initial: 1_000, factor: 2, max: 60_000, jitter: 0.5 }

/** The parts of `BondNode` that `PeerState` uses. */
export interface PeerStateHost {
  readonly context: BondContext
  groupOf(groupId: GroupId): LocalGroup | undefined
  /**
   * Returns whether this node may connect to the peer for this group. It may if the peer's catalog entry lists the
   * group, or if the group has asked for that peer with `GroupTransport.want`.
   */
  isNamed(group: LocalGroup, peerId: PeerId): boolean
  /**
   * Discards this node's state for a peer. Called when this node has no link (bond) to the peer, and no group needs
   * one.
   */
  forget(peerState: PeerState): void
}

/** This node's state for one peer: the groups that it wants to share with the peer, and at most one bond or dial. */
export class PeerState implements BondHost {
  readonly peerId: PeerId
  readonly #host: PeerStateHost
  readonly #context: BondContext
  readonly #desiredGroups: DesiredGroups
  readonly #redial: Retry
  #bond: PeerBond | undefined
  /**
   * A description of the dial that created the current link (bond) to the peer. It says which side dialled, and holds
   * the ids that the two sides exchanged.
   *
   * It is needed when another dial arrives from the peer, for example because both sides dialled at the same time. This
   * node then uses it to decide which of the two links to keep.
   */
  #origin: ExistingBond | undefined
  #dial: BondDial | undefined
  /** Random id (token) of the newest dial that this node has accepted from the peer. */
  #seen = 0n
  #cancelRedial: (() => void) | undefined
  /**
   * Whether this node has already tried a catalog sync to make itself known to the peer. It tries one when the peer
   * refuses a dial because it does not know this node. Reset when a group's channel to the peer comes up.
   */
  #hasSynced = false
  #isClosed = false

  constructor(host: PeerStateHost, peerId: PeerId) {
    const { context } = host
    this.#host = host
    this.#context = context
    this.peerId = peerId
    this.#redial = new Retry(() => backoff(REDIAL, context.prng))
    this.#desiredGroups = new DesiredGroups(
      context,
      () => backoff(REOPEN, context.prng),
      (group) => this.#attempt(group),
    )
  }

  get bond(): PeerBond | undefined {
    return this.#bond
  }

  /**
   * Decides again whether to open, keep or drop a group's channel to this peer. Pass `hasChanged` if something has
   * changed that may let a failed attempt succeed now. The next attempt then skips the backoff delay.
   */
  consider(group: LocalGroup, hasChanged: boolean): void {
    if (this.#isClosed) return
    if (this.#bond?.has(group) === true && this.#context.entryOf(this.peerId) !== undefined) this.#bond.recheckTickets(group)
    if (!this.#isWanted(group)) {
      if (this.#bond?.has(group) !== true) this.#desiredGroups.delete(group)
      return this.#releaseIfUnused()
    }
    if (hasChanged) this.#resetRedial()
    if (this.#desiredGroups.add(group, hasChanged) && this.#bond?.has(group) !== true) this.#attempt(group)
  }

  /**
   * Decides again whether to open, keep or drop each group's channel to this peer (see `consider`). It covers every
   * group that has or wants such a channel.
   */
  considerAll(hasChanged: boolean): void {
    for (const group of new Set([...this.#desiredGroups.all, ...(this.#bond?.groups ?? [])])) this.consider(group, hasChanged)
  }

  /**
   * Called when a new connection to the peer opens. The peer is evidently alive, so a pending redial starts
   * immediately.
   */
  connected(): void {
    if (this.#bond !== undefined || this.#desiredGroups.due.length === 0) return
    this.#resetRedial()
    this.#ensureDial()
  }

  /**
   * Removes a group that this node has left. If no other group needs the bond, this also closes the bond and waits for
   * that to finish.
   */
  async leave(group: LocalGroup, reason: CloseReason): Promise<void> {
    this.#desiredGroups.delete(group)
    this.#bond?.leave(group, reason, true)
    if (this.#desiredGroups.size === 0 && this.#bond?.isIdle === true) await this.#bond.close(GroupCloseReasons.NothingInCommon)
    this.#releaseIfUnused()
  }

  /** Handles an incoming bond from the peer. Takes ownership of `link`. */
  accept(link: Link, start: StartFrame): void {
    if (this.#isClosed) return void link.close(CloseReasons.GracefulShutdown)
    const ours = this.#dial === undefined ? this.#origin : dialled(this.#dial, undefined)
    if (resolveSimultaneousDial(ours, start, this.#context.endpoint.id < this.peerId) === 'refuse') {
      return void link.close({
        ...GroupCloseReasons.AlreadyBonded,
        detail: 'simultaneous dial; keeping the bond dialled by the lower peer id',
      })
    }
    this.#giveUpDial(GroupCloseReasons.AlreadyBonded)
    const before = this.#bond
    this.#bond = undefined // Cleared first, so that the end of the old bond does not trigger a redial.
    void before?.close(GroupCloseReasons.Replaced)
    // Closing the old bond runs the groups' callbacks, and one of them may have closed this node.
    if (this.#isClosed) return void link.close(CloseReasons.GracefulShutdown)
    this.#seen = start.token
    link.send(encodeFrame({ type: 'welcome', run: this.#context.run }))
    this.#begin(link, { dialledBy: 'them', started: true, token: start.token, run: start.run })
  }

  /**
   * Closes the bond (the groups' link to this peer), and stops dialling the peer. Resolves when the peer has closed its
   * side, or after 2 s at the latest.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#desiredGroups.clear()
    this.#giveUpDial(CloseReasons.GracefulShutdown)
    this.#stopRedial()
    await this.#bond?.close(CloseReasons.GracefulShutdown)
  }

  admit(groupId: GroupId): LocalGroup | CloseReason {
    const group = this.#host.groupOf(groupId)
    if (group === undefined) return GroupCloseReasons.GroupNotFound
    const admission = this.checkTickets(group)
    return admission.allowed ? group : admission.reason
  }

  /**
   * Checks the peer's tickets for a group. A refusal is logged and counted in the metrics, unless it repeats the reason
   * of the previous one.
   */
  checkTickets(group: LocalGroup): GroupAdmission {
    const admission = this.#context.checkTickets(group, this.#context.entryOf(this.peerId))
    const detail = admission.allowed ? undefined : admission.reason.detail
    const isNew = group.recordRefusal(this.peerId, detail)
    if (admission.allowed || detail === undefined) return admission
    // The peer's report shows the reason, and the link would join its lines.
    const refusal = { ...admission, reason: { ...admission.reason, detail: fitted(reportedText(detail), admission.cause) } }
    if (!isNew) return refusal
    this.#context.metrics.refusedTickets.add()
    // A new member may connect before its catalog entry has arrived. Its tickets are then only unknown.
    if (this.#context.entryOf(this.peerId) !== undefined) this.#context.auditRefusal('ticket', this.peerId, group)
    const { logger } = this.#context
    if (this.#bond?.has(group) !== true) logger.info('peer %s is not admitted to %s by this node: %s', this.peerId, group.title, detail)
    else logger.warn('peer %s is no longer admitted to %s by this node, and needs a valid ticket: %s', this.peerId, group.title, detail)
    return refusal
  }

  onDeclined(groupId: GroupId, { code, name, detail }: CloseReason): void {
    const group = this.#host.groupOf(groupId)
    if (code !== GroupCloseReasons.NotAllowed.code || group === undefined || !this.#isWanted(group)) return
    group.refusedBy(this.peerId, detail ?? name)
    if (this.#bond?.has(group) !== true) this.#desiredGroups.later(group, GroupCloseReasons.NotAllowed, undefined)
  }

  onGroupUp(group: LocalGroup): void {
    this.#hasSynced = false
    this.#desiredGroups.up(group)
  }

  onGroupEnded(group: LocalGroup, reason: CloseReason, upAt: number | undefined): void {
    if (upAt === undefined)
      this.#context.logger.debug(
        'the channel to %s for group %s closed before its handshake was complete: %o',
        this.peerId,
        group.groupId,
        reason,
      )
    if (group.left) return
    if (this.#isWanted(group)) {
      this.#desiredGroups.add(group, false)
      this.#desiredGroups.later(group, reason, upAt)
    } else this.#desiredGroups.delete(group)
  }

  onEnded(bond: PeerBond, reason: CloseReason): void {
    this.#context.logger.debug('the group link (bond) with %s ended: %s %s', this.peerId, reason.name, reason.detail ?? '')
    if (this.#bond !== bond) return
    this.#bond = undefined
    this.#origin = undefined
    for (const group of this.#desiredGroups.due) if (!this.#isWanted(group)) this.#desiredGroups.delete(group)
    this.#redialLater(bond.since)
    this.#releaseIfUnused()
  }

  #isWanted(group: LocalGroup): boolean {
    return !group.left && this.#host.isNamed(group, this.peerId)
  }

  #attempt(group: LocalGroup): void {
    if (!this.#isWanted(group)) {
      this.#desiredGroups.delete(group)
      return this.#releaseIfUnused()
    }
    const admission = this.checkTickets(group)
    if (!admission.allowed) this.#desiredGroups.later(group, admission.reason, undefined)
    else if (this.#bond === undefined) this.#ensureDial()
    // Open the group's channel on the existing link to the peer. Only the node with the lower peer id may open
    // channels. So if the peer has the lower id, `request` merely asks the peer to open the channel, and returns false.
    // In that case, schedule a retry, because the peer may never respond.
    else if (!this.#bond.request(group)) this.#desiredGroups.later(group, undefined, undefined)
  }

  #resetRedial(): void {
    this.#redial.reset()
    this.#stopRedial()
  }

  #ensureDial(): void {
    if (this.#isClosed || this.#bond !== undefined || this.#dial !== undefined || this.#cancelRedial !== undefined) return
    if (this.#desiredGroups.due.length > 0) void this.#run(new BondDial(this.#context, this.peerId))
  }

  async #run(dial: BondDial): Promise<void> {
    this.#dial = dial
    const result = await dial.run(this.#seen)
    if (this.#dial !== dial) {
      if ('link' in result) void result.link.close(GroupCloseReasons.AlreadyBonded)
      return
    }
    if ('link' in result) {
      this.#dial = undefined
      return this.#begin(result.link, dialled(dial, result.run))
    }
    this.#context.logger.debug('cannot open a group link (bond) to %s: %s %s', this.peerId, result.failed.name, result.failed.detail ?? '')
    const isUnknownToPeer = result.failed.code === CloseReasons.UnknownPeer.code
    if (isUnknownToPeer && !this.#hasSynced) {
      this.#hasSynced = true
      const helped = await this.#context.sync(this.peerId)
      if (this.#dial !== dial) return
      this.#dial = undefined
      if (helped) return this.#ensureDial()
    }
    this.#dial = undefined
    this.#redialLater(undefined)
    this.#releaseIfUnused()
  }

  #begin(link: Link, origin: ExistingBond): void {
    this.#giveUpDial(GroupCloseReasons.AlreadyBonded)
    this.#stopRedial()
    this.#origin = origin
    const bond = new PeerBond(this.#context, link, this)
    this.#bond = bond
    bond.begin()
    for (const group of this.#desiredGroups.due) if (this.#bond === bond) this.#attempt(group)
  }

  #giveUpDial(reason: CloseReason): void {
    const dial = this.#dial
    this.#dial = undefined
    dial?.cancel(reason)
  }

  #redialLater(since: number | undefined): void {
    if (this.#isClosed || this.#cancelRedial !== undefined || this.#desiredGroups.due.length === 0) return
    const { clock } = this.#context
    this.#cancelRedial = clock.after(this.#redial.failed(clock.monotonic(), since), () => {
      this.#cancelRedial = undefined
      this.#ensureDial()
    })
  }

  #stopRedial(): void {
    this.#cancelRedial?.()
    this.#cancelRedial = undefined
  }

  /**
   * Stops dialling this peer if no local group needs it any more. If there is no open bond (the groups' link to the
   * peer) either, this `PeerState` is discarded too.
   */
  #releaseIfUnused(): void {
    if (this.#desiredGroups.size > 0) return
    this.#stopRedial()
    this.#giveUpDial(CloseReasons.Cancelled)
    if (this.#bond === undefined) this.#host.forget(this)
  }
}

function dialled({ started, token }: BondDial, run: bigint | undefined): ExistingBond {
  return { dialledBy: 'us', started, token, run }
}

/** A frame would cut a long refusal before its particulars, such as a platform's advisories. So its cause is sent alone. */
function fitted(refusal: string, cause: string | undefined): string {
  return cause === undefined || Buffer.byteLength(refusal) <= MAX_DETAIL_BYTES ? refusal : reportedText(cause)
}
