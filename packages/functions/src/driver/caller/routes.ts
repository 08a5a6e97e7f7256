import { type CloseReason, createWatch, type FunctionId, type PeerId, type WatchSource } from '@mosaik/core'
import { refusalDelays } from '@mosaik/core/internal'
import type { PeerEntry, PeerView } from '@mosaik/discovery'
import { sameContent } from '@mosaik/discovery/internal'
import type { CallerSettings } from '../../config.ts'
import { affinityHash, betterOfTwo, HandlerLoad, ownerOfKey } from '../../logic/choice.ts'
import { FunctionCloseReasons } from '../../wire/protocol.ts'
import { type FunctionsContext, hasRules, PeerCheck } from '../context.ts'
import type { HandlerNode, HandlerNodeUser } from './handler-node.ts'

/** Time in ms after which a caller reviews its handlers, once a rule has rejected one of them during a call. */
const REVIEW_MS = 10

/** What decides where a call may go. */
export interface RouteWish {
  readonly peer: PeerId | undefined
  readonly keyHash: number | undefined
  /** Whether an implementation has made the call. */
  readonly isNested: boolean
  /** Whether the call must not go to this handler: it is running there, or the handler's rules have refused it. */
  avoids(route: CallRoute): boolean
}

export interface RouteEvents {
  /** Whether any call waits for a handler. */
  readonly hasWaiting: boolean
  /** Whether this node is closing, and serves the function only for its running work. */
  readonly isDraining: boolean
  /** Whether only calls still run on this closing node. Before that, any call may come from a job or other running work. */
  readonly isClosing: boolean
  /** Called when waiting calls may have to go to other handlers than before. */
  onChange(): void
  /** Called when a handler can take calls again. */
  onOpen(route: CallRoute): void
}

/** One caller's knowledge of one node that offers its function. */
export class CallRoute implements HandlerNodeUser {
  readonly peerId: PeerId
  readonly hash: number
  readonly node: HandlerNode
  readonly check: PeerCheck
  readonly load: HandlerLoad = new HandlerLoad()
  entry: PeerEntry
  view: PeerView
  /** Number of calls that may still be sent. It is finite from a refusal for lack of room until no call waits. */
  allowance: number = Infinity
  /** The refusal by the handler's rules, until the next attempt is due or something may have changed their verdict. */
  denial: CloseReason | undefined
  /** Whether the node has said that it no longer serves the function, although its entry still lists it. */
  isWithdrawn = false
  /** Whether a call with `peer` has had to wait for this handler. */
  wasAwaited = false
  wasMissed = false
  /** Whether the caller has opened a link to find out if it can dial the handler. */
  wasTried = false
  /** The last refusal for lack of room. */
  fullness: CloseReason = FunctionCloseReasons.NoCapacity
  readonly #routes: CallRoutes
  /** The delays between attempts while either side refuses the other. */
  #refusalDelays: Iterator<number, never> | undefined
  #cancelRetry: (() => void) | undefined

  constructor(routes: CallRoutes, node: HandlerNode, entry: PeerEntry) {
    this.peerId = entry.peerId
    this.hash = affinityHash(entry.peerId)
    this.node = node
    this.check = new PeerCheck(routes.context, routes.settings.rules)
    this.entry = entry
    this.view = routes.context.viewOf(entry)
    this.#routes = routes
  }

  get id(): FunctionId {
    return this.#routes.id
  }

  get isRefused(): boolean {
    return this.allowance === 0 || this.denial !== undefined || this.isWithdrawn
  }

  get hasWaiting(): boolean {
    return this.#routes.events.hasWaiting
  }

  get isOpen(): boolean {
    return this.allowance > 0 && this.node.takesCalls
  }

  /** Uses up one call of the allowance. Call it after sending, so that the handler counts the call before it answers. */
  spend(): void {
    if (--this.allowance === 0) this.node.want(this.id)
  }

  onFull(detail: string): void {
    this.fullness = { ...FunctionCloseReasons.NoCapacity, ...(detail !== '' && { detail }) }
    this.allowance = 0
    this.node.want(this.id)
  }

  onWithdrawn(): void {
    if (this.isWithdrawn) return
    this.isWithdrawn = true
    this.node.want(this.id)
    this.#routes.review()
  }

  /** Forgets that the handler's rules have refused this node. */
  pardon(): void {
    if (this.denial === undefined) return
    this.denial = undefined
    this.#routes.events.onOpen(this)
  }

  /** Plans another attempt, after either side has refused the other. */
  retryLater(): void {
    const { clock, prng } = this.#routes.context
    this.#refusalDelays ??= refusalDelays(prng)
    this.#cancelRetry ??= clock.after(this.#refusalDelays.next().value, () => {
      this.#cancelRetry = undefined
      if (!this.#routes.has(this)) return
      if (this.check.refusal(this.view) !== undefined) return this.retryLater()
      // The delays start over once a whole delay has passed without a refusal.
      if (this.denial === undefined) this.resetRetry()
      else this.retryLater()
      this.#routes.review()
      this.pardon()
    })
  }

  /** Cancels the planned attempt, and starts the delays over. */
  resetRetry(): void {
    this.#cancelRetry?.()
    this.#cancelRetry = this.#refusalDelays = undefined
  }

  onLinkChange(): void {
    this.allowance = Infinity
    this.denial = undefined
    this.isWithdrawn = false
    this.#routes.review()
    this.#routes.events.onOpen(this)
  }

  onRoom(free: number): number {
    this.allowance = free
    this.denial = undefined
    if (this.isWithdrawn) {
      this.isWithdrawn = false
      this.#routes.review()
    }
    this.#routes.events.onOpen(this)
    const left = this.allowance
    if (left > 0) this.allowance = Infinity
    return left
  }
}

/** Tracks which handlers are eligible for one caller, and chooses among them. */
export class CallRoutes {
  readonly context: FunctionsContext
  readonly id: FunctionId
  readonly settings: CallerSettings
  readonly events: RouteEvents
  readonly handlers: WatchSource<readonly PeerView[]> = createWatch<readonly PeerView[]>([])
  eligible: readonly CallRoute[] = []
  /** Whether the caller has used `callAll`. */
  callsAll = false
  /** Whether the caller has made a call with a key, or has asked for a key's owner. */
  #usesKeys = false
  readonly #nodeOf: (peerId: PeerId) => HandlerNode
  /** The nodes that offer the function and are not marked as unreachable in the catalog. */
  readonly #offering = new Map<PeerId, CallRoute>()
  /** The handlers whose refusal the next `review` forgets, because an entry has changed. */
  readonly #pardoned: CallRoute[] = []
  /** The handler on this node while it drains. It is not eligible, but takes nested calls that have no other handler. */
  #lastResort: CallRoute | undefined
  #cancelExpiry = (): void => {}

  constructor(
    context: FunctionsContext,
    id: FunctionId,
    settings: CallerSettings,
    nodeOf: (peerId: PeerId) => HandlerNode,
    events: RouteEvents,
  ) {
    this.context = context
    this.id = id
    this.settings = settings
    this.#nodeOf = nodeOf
    this.events = events
  }

  /** Notes a changed entry. Call `review` after the last change. */
  onEntry(peerId: PeerId, entry: PeerEntry | undefined): void {
    const route = this.#offering.get(peerId)
    const isListed = entry?.functions?.has(this.id) === true
    const isOffered = peerId === this.context.endpoint.id ? this.settings.includeLocal && (isListed || this.events.isDraining) : isListed
    if (entry === undefined || entry.unreachableSince !== undefined || !isOffered) {
      this.#offering.delete(peerId)
      route?.resetRetry()
      route?.node.release(route)
    } else if (route === undefined) {
      const added = new CallRoute(this, this.#nodeOf(peerId), entry)
      this.#offering.set(peerId, added)
      added.node.use(added)
      void this.context.measured(this.settings.rules, peerId)
    } else {
      if (!sameContent(route.entry, entry)) this.#pardoned.push(route)
      route.entry = entry
    }
  }

  has(route: CallRoute): boolean {
    return this.#offering.get(route.peerId) === route
  }

  /** Lets refused calls try again, because the handlers' rules may accept this node's new entry. */
  onOwnChange(): void {
    this.#pardoned.push(...this.#offering.values())
  }

  /** Decides again which handlers are eligible. */
  review(): void {
    const { context } = this
    const before = this.eligible
    const eligible: CallRoute[] = []
    const lastResort = this.#lastResort
    let expiry = Infinity
    this.#lastResort = undefined
    for (const route of this.#pardoned) route.resetRetry()
    for (const route of this.#offering.values()) {
      route.view = context.refreshed(route.view, route.entry)
      if (route.isWithdrawn || route.node.isDown) continue
      if (route.check.refusal(route.view) !== undefined) {
        route.retryLater()
        continue
      }
      if (route.entry.functions?.has(this.id) === true) eligible.push(route)
      else this.#lastResort = route
      expiry = Math.min(expiry, route.check.until)
    }
    this.eligible = eligible
    this.#cancelExpiry()
    this.#cancelExpiry = context.atExpiry(expiry === Infinity ? 'never' : expiry, () => this.review())
    const views = eligible.map(({ view }) => view)
    if (!isSameList(views, this.handlers.value)) this.handlers.set(Object.freeze(views))
    if (!isSameList(eligible, before) || lastResort !== this.#lastResort) this.events.onChange()
    for (const route of this.#pardoned.splice(0)) route.pardon()
    if (this.callsAll) this.#tryAll()
  }

  /** Returns the only handler that the call may go to. Returns undefined if there is none, or if any will do. */
  pinned({ peer, keyHash, isNested }: Omit<RouteWish, 'avoids'>): CallRoute | undefined {
    const last = this.#lastResort
    const mayStay = last !== undefined && (isNested || !this.events.isClosing)
    if (mayStay && (peer === undefined ? this.eligible.length === 0 : peer === last.peerId)) return last
    if (keyHash !== undefined) {
      this.#usesKeys = true
      return ownerOfKey(this.eligible, keyHash)
    }
    return peer === undefined ? undefined : this.eligible.find(({ peerId }) => peerId === peer)
  }

  /** Returns the handler that should get the call now, or undefined if the call must wait. */
  choose(wish: RouteWish): CallRoute | undefined {
    const route = this.pinned(wish) ?? (wish.peer === undefined ? this.#any(wish) : undefined)
    if (route === undefined || !route.isOpen || wish.avoids(route)) return undefined
    return this.#recheck(route) ? route : this.choose(wish)
  }

  /** Returns the handler that a call with this key would go to or wait for. Returns undefined if there is none. */
  owner(keyHash: number, isNested: boolean): CallRoute | undefined {
    const route = this.pinned({ peer: undefined, keyHash, isNested })
    return route === undefined || this.#recheck(route) ? route : this.owner(keyHash, isNested)
  }

  /** Returns the refusal that keeps a call waiting, and the handler that it came from. Prefers the handler `last`. */
  refusalFor(wish: RouteWish, last: PeerId | undefined): { readonly peer: PeerId; readonly reason: CloseReason } | undefined {
    const isPinned = wish.peer !== undefined || wish.keyHash !== undefined
    const pinned = this.pinned(wish)
    const refusing = this.eligible.filter((route) => (!isPinned || route === pinned) && route.isRefused)
    const route = refusing.find(({ peerId }) => peerId === last) ?? refusing[0]
    return route && { peer: route.peerId, reason: route.denial ?? route.fullness }
  }

  /** Reviews the handlers if a call would find none. A rule may depend on more than the entry, and accept one by now. */
  reconsider(peer: PeerId | undefined): void {
    if (hasRules(this.settings.rules) && !this.eligible.some(({ peerId }) => peer === undefined || peerId === peer)) this.review()
  }

  /** Notes that a call waits for this peer. */
  onAwaited(peer: PeerId): void {
    const route = this.#offering.get(peer)
    if (route !== undefined) route.wasAwaited = true
  }

  /** Returns the handlers whose links are down, and that no other handler can replace. */
  needed(): PeerId[] {
    return this.#miss(({ wasAwaited }) => wasAwaited || this.callsAll || this.eligible.length === 0)
  }

  /** Returns the handlers whose links are down, if they would own keys or end a wait. */
  wanted(awaitsHandlers: boolean): PeerId[] {
    return awaitsHandlers || this.#usesKeys || this.events.hasWaiting ? this.#miss(() => true) : []
  }

  /** Explains why no handler has taken a call. */
  whyOffline({ peer }: RouteWish): string {
    const routes = [...this.#offering.values()].filter(({ peerId }) => peer === undefined || peerId === peer)
    const reasons = routes.slice(0, 3).map(({ peerId, node, check, view, isWithdrawn }) => {
      const why = check.refusal(view) ?? (isWithdrawn ? 'it has withdrawn the function' : node.problem)
      return `${peerId}: ${why ?? 'it has not taken the call'}`
    })
    if (reasons.length > 0) return reasons.join('; ')
    const catalog = this.context.discovery.catalog.value
    const { size } = catalog
    if (size === 0) return 'this node has found no peers; check the name of the network and the bootstrap addresses'
    const unreachable = [...catalog].find(
      (entry) => entry.unreachableSince !== undefined && (peer === undefined ? entry.functions?.has(this.id) : entry.peerId === peer),
    )
    if (unreachable !== undefined) return `${unreachable.peerId} is unreachable; check that it is running and connected to the network`
    if (peer !== undefined && peer !== this.context.endpoint.id && !catalog.has(peer))
      return `${peer} is unreachable, because it is not in the catalog; check its id, and that it is running and connected to the network`
    const who = peer === undefined ? `none of the ${size} known peers serves it` : `${peer} does not serve it`
    return `${who}; check that a handler is running and reachable, and that it has the same name and version`
  }

  close(): void {
    for (const route of this.#offering.values()) {
      route.resetRetry()
      route.node.release(route)
    }
    this.#offering.clear()
    this.review()
  }

  /** Returns whether the caller's rules still accept a handler. If they do not, the handler is no longer eligible. */
  #recheck(route: CallRoute): boolean {
    if (!hasRules(this.settings.rules) || route.check.refusal(route.view) === undefined) return true
    // The review comes later, because it dispatches other calls, and a rule that keeps changing its verdict would loop.
    this.eligible = this.eligible.filter((other) => other !== route)
    if (route === this.#lastResort) this.#lastResort = undefined
    this.context.clock.after(REVIEW_MS, () => {
      this.review()
      this.events.onChange()
    })
    return false
  }

  #tryAll(): void {
    for (const route of this.eligible) {
      if (!route.wasTried) route.node.prepare()
      route.wasTried = true
    }
  }

  #miss(matters: (route: CallRoute) => boolean): PeerId[] {
    const down = [...this.#offering.values()].filter(
      (route) => route.node.isDown && matters(route) && route.check.refusal(route.view) === undefined,
    )
    for (const route of down) route.wasMissed = true
    return down.map(({ peerId }) => peerId)
  }

  #any(wish: RouteWish): CallRoute | undefined {
    const { eligible } = this
    if (eligible.length < 2) return eligible[0]
    const random = this.context.prng.uint32()
    const first = betterOfTwo(eligible, random) as CallRoute
    if (first.isOpen && first.denial === undefined && !wish.avoids(first)) return first
    const open = eligible.filter((route) => route.isOpen && !wish.avoids(route))
    const willing = open.filter(({ denial }) => denial === undefined)
    return betterOfTwo(willing.length > 0 ? willing : open, this.context.prng.uint32())
  }
}

function isSameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i])
}
