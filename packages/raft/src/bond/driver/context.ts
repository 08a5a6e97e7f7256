import { shortId } from '@mosaik/core'
import type { Clock, CloseReason, GroupId } from '@mosaik/core'
import { PeerContext } from '@mosaik/discovery'
import type { Discovery, PeerEntry } from '@mosaik/discovery'
import type { BondsOptions } from '../types.ts'
import { GroupCloseReasons } from '../wire/protocol.ts'
import { BondMetrics } from './metrics.ts'
import type { LocalGroup } from './local-group.ts'

/** What the tickets of a peer say: fine until then (ms since the epoch), or refused. */
export type GroupAdmission =
  | { readonly allowed: true; readonly until: number | 'never' }
  | { readonly allowed: false; readonly reason: CloseReason }

/** One node's discovery as bonds use it. */
export class BondContext extends PeerContext {
  readonly metrics: BondMetrics
  readonly handshakeMs: number
  /** What warnings call a group. */
  readonly labelOf: (groupId: GroupId) => string
  /** Names this life of the node to its peers. */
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

  /** A random number that is not 0. */
  token(): bigint {
    return ((BigInt(this.prng.uint32()) << 32n) | BigInt(this.prng.uint32())) + 1n
  }

  /** Does this entry satisfy every validator of the group now? */
  checkTickets({ validators }: LocalGroup, entry: PeerEntry | undefined): GroupAdmission {
    if (validators.length === 0) return { allowed: true, until: 'never' }
    if (entry === undefined) return refused('it is not in the catalog, so its tickets are unknown')
    try {
      return { allowed: true, until: this.ticketsHold(validators, entry) }
    } catch (error) {
      return refused(error instanceof Error ? error.message : String(error))
    }
  }
}

function refused(detail: string): GroupAdmission {
  return { allowed: false, reason: { ...GroupCloseReasons.NotAllowed, detail } }
}
