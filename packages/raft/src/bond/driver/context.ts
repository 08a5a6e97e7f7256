import { MosaikError, shortId } from '@mosaik/core'
import type { Clock, CloseReason, GroupId, PeerId } from '@mosaik/core'
import { auditTrailOf } from '@mosaik/core/internal'
import { PeerContext } from '@mosaik/discovery'
import type { Discovery, PeerEntry } from '@mosaik/discovery'
import type { BondsOptions } from '../types.ts'
import { GroupCloseReasons } from '../wire/protocol.ts'
import { BondMetrics } from './metrics.ts'
import type { LocalGroup } from './local-group.ts'

/** Result of checking a peer's tickets: allowed until a given time (ms since the epoch), or refused with a reason. */
export type GroupAdmission =
  | { readonly allowed: true; readonly until: number | 'never' }
  | {
      readonly allowed: false
      readonly reason: CloseReason
      /** The validator's own words about the peer's first ticket. */
      readonly cause?: string | undefined
    }

/** Services and settings shared by all bonds of one node. */
export class BondContext extends PeerContext {
  readonly metrics: BondMetrics
  readonly handshakeMs: number
  /** Returns the name by which log messages refer to a group. */
  readonly labelOf: (groupId: GroupId) => string
  /**
   * Random id that this node chooses each time it starts. When the id changes, peers know that the node has restarted.
   */
  readonly run: bigint
  readonly linkClock: Clock

  constructor(discovery: Discovery, handshakeMs: number, { labelOf, linkClock }: Pick<BondsOptions, 'labelOf' | 'linkClock'>) {
    super(discovery, 'mosaik:groups', handshakeMs)
    this.metrics = new BondMetrics(this.endpoint.metrics, shortId(this.endpoint.networkId))
    this.handshakeMs = handshakeMs
    this.labelOf = labelOf ?? ((groupId) => `group ${groupId}`)
    this.linkClock = linkClock ?? this.clock
    this.run = this.token()
  }

  /** Returns a random number other than 0. */
  token(): bigint {
    return ((BigInt(this.prng.uint32()) << 32n) | BigInt(this.prng.uint32())) + 1n
  }

  /** Adds a peer that may not join a group to the audit trail. */
  auditRefusal(what: 'key' | 'ticket', peer: PeerId, { groupId, label }: LocalGroup): void {
    auditTrailOf(this.endpoint).refused(what, { group: groupId, name: label?.name, peer, label: this.entryOf(peer)?.about?.label })
  }

  /** Checks whether the tickets in a peer's entry currently satisfy every validator of the group. */
  checkTickets({ validators }: LocalGroup, entry: PeerEntry | undefined): GroupAdmission {
    if (validators.length === 0) return { allowed: true, until: 'never' }
    if (entry === undefined) return refused('the peer is not in the catalog, so its tickets are unknown')
    try {
      return { allowed: true, until: this.ticketsHold(validators, entry) }
    } catch (error) {
      const cause = MosaikError.is(error) && MosaikError.is(error.cause) ? error.cause.message : undefined
      return refused(error instanceof Error ? error.message : String(error), cause)
    }
  }
}

function refused(detail: string, cause?: string): GroupAdmission {
  return { allowed: false, reason: { ...GroupCloseReasons.NotAllowed, detail }, cause }
}
