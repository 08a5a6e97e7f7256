import { type CloseReason, type GroupId, isUniqueId, MosaikError, type PeerId, type Watch } from '@mosaik/core'
import { check, createClosing } from '@mosaik/core/internal'
import type { Discovery, PeerEntry } from '@mosaik/discovery'
import { BondContext } from './driver/context.ts'
import { BondNode } from './driver/node.ts'
import { LocalGroup } from './driver/local-group.ts'
import { OwnTickets } from './driver/own-tickets.ts'
import type { Bond, BondingOptions, Bonds, BondsOptions, GroupTransport, Refuser } from './types.ts'
import { GroupCloseReasons, MAX_BULK_BYTES, MAX_GROUP_CONTROL_BYTES, MAX_STATUS_BYTES } from './wire/protocol.ts'

/**
 * Creates the manager of a node's bonds, for all its groups. A bond is one stream between two peers, shared by every
 * group that both have joined. The caller still owns `discovery`, and closes it after the bonds.
 *
 * Throws `ERR_INVALID_OPTION`, or `ERR_ALREADY_EXISTS` when the endpoint already serves groups.
 */
export function createBonds(discovery: Discovery, options?: BondsOptions): Bonds {
  const given = check.options('options', options)
  const handshakeMs = check.duration<'5s'>('handshakeTimeout', given.handshakeTimeout, { min: '100ms', max: '60s', default: '5s' })
  return new NodeBonds(new BondNode(new BondContext(discovery, handshakeMs, given)))
}

class NodeBonds implements Bonds {
  readonly #node: BondNode
  readonly #closing = createClosing()

  constructor(node: BondNode) {
    this.#node = node
  }

  join(options: BondingOptions): GroupTransport {
    if (this.#closing.hasBegun)
      throw new MosaikError('ERR_CLOSED', 'cannot join a group, because this node has closed its links to group members (bonds)')
    if (!isUniqueId(options.groupId)) throw new MosaikError('ERR_INVALID_OPTION', 'groupId must be 64 lower-case hex digits')
    const { logger, labelOf } = this.#node.context
    const group = new LocalGroup(options, logger, labelOf(options.groupId))
    this.#node.join(group)
    return new BondedGroupTransport(this.#node, group)
  }

  heard(): ReadonlyMap<PeerId, number> {
    return this.#node.heard()
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#node.close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

class BondedGroupTransport implements GroupTransport {
  readonly #node: BondNode
  readonly #group: LocalGroup
  readonly #ownTickets: OwnTickets
  #leaving: Promise<void> | undefined

  constructor(node: BondNode, group: LocalGroup) {
    this.#node = node
    this.#group = group
    this.#ownTickets = new OwnTickets(node.context, group)
  }

  get groupId(): GroupId {
    return this.#group.groupId
  }

  get bonds(): Watch<readonly Bond[]> {
    return this.#group.bonds
  }

  send(peer: PeerId, bytes: Uint8Array, { bulk = false }: { readonly bulk?: boolean } = {}): boolean {
    const max = bulk ? MAX_BULK_BYTES : MAX_GROUP_CONTROL_BYTES
    if (bytes.length > max) {
      throw new MosaikError('ERR_TOO_LARGE', `a ${bulk ? 'bulk' : 'control'} frame has ${bytes.length} bytes; the limit is ${max}`)
    }
    const isSent = this.#node.findPeer(peer)?.bond?.send(this.#group, bytes, bulk) ?? false
    if (isSent) this.#group.traffic?.sent(bytes.length)
    return isSent
  }

  lastPieceAt(peer: PeerId): number | undefined {
    return this.#group.pieceTimes.get(peer)
  }

  roundTrip(peer: PeerId): number | undefined {
    return this.#node.findPeer(peer)?.bond?.roundTrip
  }

  responseTime(peer: PeerId): number | undefined {
    return this.#node.findPeer(peer)?.bond?.responseTime
  }

  want(peers: Iterable<PeerId>): void {
    if (this.#group.left) return
    const before = this.#group.configured
    const wanted = new Set(peers)
    wanted.delete(this.#node.context.endpoint.id)
    this.#group.configured = wanted
    for (const peer of wanted) if (!before.has(peer)) this.#node.ensurePeer(peer).consider(this.#group, true)
    for (const peer of before) if (!wanted.has(peer)) this.#node.findPeer(peer)?.consider(this.#group, false)
  }

  expectInterval(ms: number): void {
    this.#group.deadlineMs = ms * this.#group.timing.maxMissed
  }

  setObserver(observer: boolean): void {
    if (this.#group.left || this.#group.observer === observer) return
    this.#group.observer = observer
    for (const peerState of this.#node.peerStates) {
      peerState.bond?.announceObserver(this.#group)
      if (!observer && this.#node.isNamed(this.#group, peerState.peerId)) peerState.consider(this.#group, true)
    }
  }

  isBondedWithAll(ms: number): boolean {
    return this.#node.knownMembers.isBondedWithAll(this.#group, ms)
  }

  unbonded(): readonly PeerEntry[] {
    return this.#node.knownMembers.unbonded(this.#group)
  }

  refuserOf(peer: PeerId): Refuser | undefined {
    return this.#group.refuserOf(peer)
  }

  refusesItself(): boolean {
    return this.#ownTickets.areRefused()
  }

  setEmpty(isEmpty: boolean): void {
    if (this.#group.validators.length > 0 && !this.#group.left) this.#node.setEmpty(this.#group, isEmpty)
  }

  refusals(): readonly string[] {
    return this.#group.refusalsOf(this.unbonded().map(({ peerId }) => peerId))
  }

  setStatus(status: Uint8Array, isUrgent: boolean = false): void {
    if (status.length > MAX_STATUS_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `the group's heartbeat status has ${status.length} bytes; the limit is ${MAX_STATUS_BYTES}`)
    }
    this.#group.status = new Uint8Array(status)
    for (const { peerId } of this.#group.bonds.value) this.#node.findPeer(peerId)?.bond?.status(this.#group, isUrgent)
  }

  leave(reason: CloseReason = GroupCloseReasons.Departed): Promise<void> {
    this.#leaving ??= this.#node.leave(this.#group, reason)
    return this.#leaving
  }
}
