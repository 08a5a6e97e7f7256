/**
 * Decides from when on a leader may grant locks. The *gate* is that decision, which the leader writes to the log for its
 * term. docs/protocol/locks.md#the-gate lists the rules.
 *
 * Within one lineage, the log alone excludes two holders. The danger is a holder in another lineage, which this log does
 * not show. Such a holder gives up once it cannot renew its lease, so the gate stays closed until its lease has run out:
 *
 * - Without `quorum`, both sides of a partition may keep granting. A child lineage only waits for the holders that it has
 *   inherited: for their longest lease, counted from when the leader was last online in the parent.
 * - With `quorum`, only one lineage can renew leases at a time. A leader that has been online for `MAX_LOCK_LEASE_MS` has
 *   therefore outlasted all other holders.
 * - That wait need not be repeated while no other lineage can have finished its own. So an open gate stays valid for a
 *   member that has seen it, until that member has lacked a quorum for almost as long as the wait. `Trust` tracks this.
 * - A lineage on disks does not fork by itself, so its leader skips the wait. It closes the gate again if another lineage
 *   appears during the time that it has skipped.
 *
 * Every member keeps this state, since it may be the next leader, or know more than a new one. All times are monotonic, ms.
 */
import type { GateDecision } from '../../kinds/locks/state.ts'

/** The longest `leaseTimeout` of Locks, ms. With `quorum`, a lineage in memory or a child waits this long before it grants. */
export const MAX_LOCK_LEASE_MS = 20_000
/**
 * Time without a quorum that counts as a *long absence*, after which the leader waits again before it grants, ms. It is a little
 * less than `MAX_LOCK_LEASE_MS`, the wait that another lineage may have begun meanwhile.
 */
const ABSENCE_MS = 17_000
/** A long absence also lasts at least this many heartbeat intervals, because a heartbeat may be acknowledged only with the next one. */
const ABSENCE_BEATS = 3
/** Time offline that makes a running wait start again, ms. An ordinary election takes less. */
const INTERRUPTION_MS = 3_000
/** Interval at which a member with `quorum` checks when it has last heard one, ms. */
const WATCH_MS = 1_000
const RETRY_MS = 50

/** What a member may conclude from the gate in its log. */
type Trust =
  /** Nothing: the member has not been online since it started, changed its lineage or had a long absence. */
  | { readonly phase: 'unaware' }
  /**
   * Nothing, until `MAX_LOCK_LEASE_MS` has passed or `term` ends. In that term, the member has had a long absence, or has skipped
   * the wait as the leader.
   */
  | { readonly phase: 'distrusting'; readonly term: number }
  /** Decisions from the term `since` on are current, but the member knows of no open gate among them. */
  | { readonly phase: 'watching'; readonly since: number }
  /** The gate was open in the term `openIn`, so no further wait is needed. */
  | { readonly phase: 'seen-open'; readonly since: number; readonly openIn: number }

export interface GateState {
  /** The lineage in which this member was last online. */
  lineage: string | undefined
  wasOnline: boolean
  onlineAt: number
  /** When this member last knew that it had a quorum. `onlineAt` may be much later, since Raft's timeouts do not count a stall. */
  quorumAt: number
  /** When this member was last online before it entered its lineage. */
  parentHeardAt: number
  /** Since when this member has been online in its lineage, apart from short interruptions. */
  steadySince: number
  trust: Trust
  /** The last term in which this member has sent the note `gate-was-open`. */
  notedIn: number | undefined
  /** Whether the leader may send a decision. It sends one at a time, and pauses after each. */
  sender: { readonly phase: 'ready' | 'awaiting-reply' } | { readonly phase: 'pausing'; readonly until: number }
}

/** What a member knows at one moment. The functions are costly, and are called only when their result matters. */
export interface GateFacts {
  readonly now: number
  readonly isOnline: boolean
  readonly isLeading: boolean
  readonly hasLeader: boolean
  readonly term: number
  readonly lineage: string | undefined
  readonly quorum: number
  readonly heartbeatInterval: number
  /** The last decision in the log. */
  readonly gate: GateDecision
  /** Returns the time since this member last heard a quorum. */
  quorumSilence(): number
  /** Returns the longest timeout of all leases, or 0. */
  longestLease(): number
  situation(): { readonly isOnDisks: boolean; readonly isChild: boolean; readonly seesOtherLineage: boolean }
}

/** Why the gate is reviewed. `reply` is the success or failure of the leader's last decision. */
export type GateEvent =
  | { readonly type: 'change' | 'alarm' | 'reply' }
  | { readonly type: 'gate-was-open'; readonly lineage: string; readonly term: number }

export interface GateStep {
  readonly state: Readonly<GateState>
  /** When the next `alarm` is needed, or `Infinity`. */
  readonly wakeAt: number
  /** A decision for the log, or a note for the leader. */
  readonly send?: 'open' | 'close' | 'gate-was-open'
}

export function initialGateState(now: number): GateState {
  const times = { onlineAt: now, quorumAt: now, parentHeardAt: now, steadySince: now }
  return { lineage: undefined, wasOnline: false, ...times, trust: { phase: 'unaware' }, notedIn: undefined, sender: { phase: 'ready' } }
}

export function advanceGate(before: Readonly<GateState>, facts: GateFacts, event: GateEvent): GateStep {
  const state = { ...before }
  const { now, isOnline } = facts
  if (event.type === 'reply') state.sender = { phase: 'pausing', until: now + RETRY_MS }
  if (event.type === 'gate-was-open') {
    observe(state, facts)
    const { trust } = state
    // The note may be old. It still holds if this leader has had no long absence since it closed the gate.
    if (!facts.isLeading || event.lineage !== facts.lineage || event.term !== facts.term || trust.phase === 'distrusting')
      return { state, wakeAt: Infinity }
    if (trust.phase === 'watching' && event.term > 1) state.trust = { ...trust, phase: 'seen-open', openIn: event.term - 1 }
  }
  observe(state, facts)
  // This comes after `observe`, so that a quorum that has returned cannot hide the absence before it.
  if (event.type === 'alarm' && isOnline) state.quorumAt = Math.max(state.quorumAt, now - facts.quorumSilence())
  const watchAt = facts.quorum > 1 && isOnline ? now + WATCH_MS : Infinity
  if (facts.isLeading) return decide(state, facts, watchAt)
  if (!knowsBetter(state, facts)) return { state, wakeAt: watchAt }
  state.notedIn = facts.term
  return { state, wakeAt: watchAt, send: 'gate-was-open' }
}

function observe(state: GateState, facts: GateFacts): void {
  const { now, isOnline, term, lineage } = facts
  if (facts.quorum > 1 && now - state.quorumAt >= Math.max(ABSENCE_MS, ABSENCE_BEATS * facts.heartbeatInterval)) {
    state.steadySince = now
    if (state.wasOnline) state.trust = { phase: 'distrusting', term }
    else if (state.trust.phase !== 'distrusting') state.trust = { phase: 'unaware' }
  }
  if (now - state.onlineAt >= INTERRUPTION_MS) state.steadySince = now
  if (isOnline && lineage !== state.lineage) {
    state.lineage = lineage
    state.parentHeardAt = state.wasOnline ? now : state.onlineAt
    state.steadySince = now
    state.trust = { phase: 'unaware' }
    state.notedIn = undefined
  }
  if (isOnline || state.wasOnline) state.onlineAt = now
  if (isOnline && !state.wasOnline) state.quorumAt = now // a strong read has just succeeded
  state.wasOnline = isOnline
  state.trust = nextTrust(state, facts)
}

function nextTrust({ trust, steadySince, lineage }: GateState, { now, isOnline, term, gate }: GateFacts): Trust {
  if (trust.phase === 'distrusting' && trust.term === term && now - steadySince < MAX_LOCK_LEASE_MS) return trust
  const next: Trust = isOnline && !('since' in trust) ? { phase: 'watching', since: term } : trust
  if (!('since' in next) || gate.term < next.since || gate.lineage !== lineage) return next
  if (next.phase === 'watching') return gate.isOpen ? { ...next, phase: 'seen-open', openIn: gate.term } : next
  // A leader that closes the gate in the term in which it was open has found its earlier decision out of date.
  return !gate.isOpen && next.openIn === gate.term ? { phase: 'watching', since: next.since } : next
}

/**
 * Whether this follower has seen an open gate that its leader, which has closed the gate, may have missed because it is new. The
 * follower then reports that no wait is needed.
 */
function knowsBetter({ trust, notedIn }: GateState, { gate, quorum, isOnline, hasLeader, term, lineage }: GateFacts): boolean {
  if (gate.isOpen || quorum <= 1 || !isOnline || !hasLeader) return false
  return trust.phase === 'seen-open' && gate.term === term && gate.lineage === lineage && notedIn !== term
}

/** Sends the leader's decision, unless the log has it. A decision that was lost is therefore sent again. */
function decide(state: GateState, facts: GateFacts, watchAt: number): GateStep {
  const { now, term, lineage, gate } = facts
  const opensAt = endOfWait(state, facts)
  const skipsWait = opensAt > now && facts.quorum > 1 && maySkipWait(facts)
  if (skipsWait) state.trust = { phase: 'distrusting', term }
  const isOpen = skipsWait || opensAt <= now
  const wakeAt = isOpen ? watchAt : Math.min(watchAt, opensAt)
  const { sender } = state
  if ((gate.term === term && gate.lineage === lineage && gate.isOpen === isOpen) || sender.phase === 'awaiting-reply')
    return { state, wakeAt }
  if (sender.phase === 'pausing' && now < sender.until) return { state, wakeAt: Math.min(wakeAt, sender.until) }
  state.sender = { phase: 'awaiting-reply' }
  return { state, wakeAt, send: isOpen ? 'open' : 'close' }
}

/** Returns the time by which all holders in other lineages have given up. */
function endOfWait(state: GateState, facts: GateFacts): number {
  if (facts.quorum > 1) return state.trust.phase === 'seen-open' ? -Infinity : state.steadySince + MAX_LOCK_LEASE_MS
  return isUnsetOrOpen(facts) ? -Infinity : state.parentHeardAt + Math.min(facts.longestLease(), MAX_LOCK_LEASE_MS)
}

/**
 * Whether a leader with `quorum` may grant without waiting, because its lineage is on disks. A child lineage must still wait
 * once, for the holders in its parent, and a wait that has begun is never cut short.
 */
function maySkipWait(facts: GateFacts): boolean {
  if (!isUnsetOrOpen(facts)) return false
  const { isOnDisks, isChild, seesOtherLineage } = facts.situation()
  return isOnDisks && !seesOtherLineage && !(isChild && facts.gate.term === 0)
}

function isUnsetOrOpen({ gate, lineage }: GateFacts): boolean {
  return gate.term === 0 || (gate.isOpen && gate.lineage === lineage)
}
