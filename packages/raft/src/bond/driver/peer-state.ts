import { backoff, type CloseReason, CloseReasons, type GroupId, type Link, type PeerId } from '@mosaik/core'
import { type ExistingBond, resolveSimultaneousDial } from '../logic/simultaneous-dial.ts'
import { encodeFrame, type StartFrame } from '../wire/frames.ts'
import { GroupCloseReasons } from '../wire/protocol.ts'
import { type BondHost, PeerBond } from './bond.ts'
import { BondDial } from './connect.ts'
import type { BondContext, GroupAdmission } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/** How long something must have lasted for the failures before it to be forgotten, ms. */
const STABLE_MS = 5_000

/** What is remembered of failed attempts: how long to wait for the next one. */
class Retry {
  readonly #delays: () => Iterator<number>
  #current: Iterator<number> | undefined

  /** `delays` starts a fresh series, which must not end. */
  constructor(delays: () => Iterator<number>) {
    this.#delays = delays
  }

  /** It failed, or ended after having lasted since `since`. The delay before the next attempt, ms. */
  failed(now: number, since?: number): number {
    if (since !== undefined && now - since >= STABLE_MS) this.reset()
    this.#current ??= this.#delays()
    const next = this.#current.next()
    return next.done === true ? STABLE_MS : next.value
  }

  /** Something has changed that may change the outcome. */
  reset(): void {
    this.#current = undefined
  }
}

/**
 * - `now`: it is being bonded with, or would be if there were a bond
 * - `later`: it was refused or has not answered, and is tried again after a pause
 * - `parked`: both observe; whoever becomes a member, or another one, sees to it
 */
interface DesiredGroup {
  phase: 'now' | 'later' | 'parked'
  readonly retry: Retry
  cancel: () => void
}

/** The groups in which this node wants to be bonded with one peer, and when to try each again. */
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

  /** What is to be tried now. */
  get due(): LocalGroup[] {
    return [...this.#desiredGroups].filter(([, { phase }]) => phase === 'now').map(([group]) => group)
  }

  get all(): LocalGroup[] {
    return [...this.#desiredGroups.keys()]
  }

  /** It is wanted. `news`: something may have changed the outcome. Answers whether to try it now. */
  add(group: LocalGroup, hasChanged: boolean): boolean {
    const desired = this.#desiredGroups.get(group)
    if (desired === undefined) {
      this.#desiredGroups.set(group, { phase: 'now', retry: new Retry(this.#delays), cancel: () => {} })
      return true
    }
    if (desired.phase !== 'now' && hasChanged) {
      desired.retry.reset()
      this.#now(desired)
    }
    return desired.phase === 'now'
  }

  delete(group: LocalGroup): void {
    this.#desiredGroups.get(group)?.cancel()
    this.#desiredGroups.delete(group)
  }

  /** It is up. */
  up(group: LocalGroup): void {
    const desired = this.#desiredGroups.get(group)
    if (desired !== undefined) this.#now(desired)
  }

  /** Another attempt after a pause, unless `up` or `add` comes first. `upAt`: since when it had been up. */
  later(group: LocalGroup, reason: CloseReason | undefined, upAt: number | undefined): void {
    const desired = this.#desiredGroups.get(group)
    if (desired === undefined) return
    desired.cancel()
    desired.cancel = () => {}
    desired.phase = reason?.code === GroupCloseReasons.BothObserve.code ? 'parked' : 'later'
    if (desired.phase === 'parked') return
    const { clock } = this.#context
    desired.cancel = clock.after(desired.retry.failed(clock.monotonic(), upAt), () => {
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

/** Delays between attempts, ms, each ± half. */
const REDIAL = { initial: 200, factor: 2, max: 10_000, jitter: 0.5 }
const REOPEN = { initial: 1_000, factor: 2, max: 60_000, jitter: 0.5 }

/** The node, as a pair needs it. */
export interface PeerStateHost {
  readonly context: BondContext
  groupOf(groupId: GroupId): LocalGroup | undefined
  /** The catalog or the group itself names this peer. */
  isNamed(group: LocalGroup, peerId: PeerId): boolean
  /** Nothing is wanted of the peer, and there is no bond. */
  forget(peerState: PeerState): void
}

/** This node and one peer: what is wanted, and the one bond, or the one dial, that serves it. */
export class PeerState implements BondHost {
  readonly peerId: PeerId
  readonly #host: PeerStateHost
  readonly #context: BondContext
  readonly #desiredGroups: DesiredGroups
  readonly #redial: Retry
  #bond: PeerBond | undefined
  /** Who dialled the bond, and how it is told from others. */
  #origin: ExistingBond | undefined
  #dial: BondDial | undefined
  /** The token of the newest bond accepted from the peer. */
  #seen = 0n
  #cancelRedial: (() => void) | undefined
  /** One sync after the peer did not know us, until there was a bond. */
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

  /** Decides anew what to do about a group. `news`: something may have changed the outcome of what failed before. */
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

  /** The same for every group that there is between us. */
  considerAll(hasChanged: boolean): void {
    for (const group of new Set([...this.#desiredGroups.all, ...(this.#bond?.groups ?? [])])) this.consider(group, hasChanged)
  }

  /** There is a connection that was not there before: the peer lives. */
  connected(): void {
    if (this.#bond !== undefined || this.#desiredGroups.due.length === 0) return
    this.#resetRedial()
    this.#ensureDial()
  }

  /** The group has left. Resolves when the bond is closed, if nobody else needs it. */
  async leave(group: LocalGroup, reason: CloseReason): Promise<void> {
    this.#desiredGroups.delete(group)
    this.#bond?.leave(group, reason, true)
    if (this.#desiredGroups.size === 0 && this.#bond?.isIdle === true) await this.#bond.close(GroupCloseReasons.NothingInCommon)
    this.#releaseIfUnused()
  }

  /** The peer dials. Takes over the link. */
  accept(link: Link, start: StartFrame): void {
    if (this.#isClosed) return void link.close(CloseReasons.GracefulShutdown)
    const ours = this.#dial === undefined ? this.#origin : dialled(this.#dial, undefined)
    if (resolveSimultaneousDial(ours, start, this.#context.endpoint.id < this.peerId) === 'refuse') {
      return void link.close({ ...GroupCloseReasons.AlreadyBonded, detail: 'both have dialled; the bond of the lower peer id stays' })
    }
    this.#giveUpDial(GroupCloseReasons.AlreadyBonded)
    const before = this.#bond
    this.#bond = undefined // its end is no loss: the next one is here
    void before?.close(GroupCloseReasons.Replaced)
    if (this.#isClosed) return void link.close(CloseReasons.GracefulShutdown) // by a group that was told
    this.#seen = start.token
    link.send(encodeFrame({ type: 'welcome', run: this.#context.run }))
    this.#begin(link, { dialledBy: 'them', started: true, token: start.token, run: start.run })
  }

  /** Ends everything. Resolves when the other side has hung up, within 2 s. */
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

  /** Do the peer's tickets hold? Tells of every new reason why not. */
  checkTickets(group: LocalGroup): GroupAdmission {
    const admission = this.#context.checkTickets(group, this.#context.entryOf(this.peerId))
    const detail = admission.allowed ? undefined : admission.reason.detail
    if (!group.recordRefusal(this.peerId, detail) || detail === undefined) return admission
    this.#context.metrics.refusedTickets.add()
    this.#context.logger.info('%s is kept out of %s: %s', this.peerId, group.title, detail)
    return admission
  }

  onGroupUp(group: LocalGroup): void {
    this.#hasSynced = false
    this.#desiredGroups.up(group)
  }

  onGroupEnded(group: LocalGroup, reason: CloseReason, upAt: number | undefined): void {
    if (upAt === undefined) this.#context.logger.debug('%s refused or was refused in %s: %o', this.peerId, group.groupId, reason)
    if (group.left) return
    if (this.#isWanted(group)) {
      this.#desiredGroups.add(group, false)
      this.#desiredGroups.later(group, reason, upAt)
    } else this.#desiredGroups.delete(group)
  }

  onEnded(bond: PeerBond, reason: CloseReason): void {
    this.#context.logger.debug('the bond with %s ended: %s %s', this.peerId, reason.name, reason.detail ?? '')
    if (this.#bond !== bond) return
    this.#bond = undefined
    this.#origin = undefined
    for (const group of this.#desiredGroups.due) if (!this.#isWanted(group)) this.#desiredGroups.delete(group)
    this.#redialLater(bond.since)
    this.#releaseIfUnused()
  }

  #isWanted(group: LocalGroup): boolean {
    if (group.left || !this.#host.isNamed(group, this.peerId)) return false
    return this.checkTickets(group).allowed
  }

  #attempt(group: LocalGroup): void {
    if (!this.#isWanted(group)) {
      this.#desiredGroups.delete(group)
      return this.#releaseIfUnused()
    }
    if (this.#bond === undefined) this.#ensureDial()
    // Whoever may only ask hears nothing when the peer is not interested.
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
    this.#context.logger.debug('no bond with %s: %s %s', this.peerId, result.failed.name, result.failed.detail ?? '')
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

  /** Gives up what nobody wants any more. */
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
