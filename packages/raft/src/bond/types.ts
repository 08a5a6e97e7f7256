import type { Clock, CloseReason, Duration, GroupId, PeerId, TicketValidator, Watch } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { GroupKey } from '../group-key.ts'

/** A connection to another member of a group. Both sides have proved that they know the group's key. */
export interface Bond {
  readonly peerId: PeerId
  /** Time at which the bond came up, in ms since the epoch by this node's clock. */
  readonly since: number
}

export interface BondsOptions {
  /** Timeout for each step of setting up a bond. 100 ms to 60 s, default 5 s. */
  readonly handshakeTimeout?: Duration
  /** Returns the name by which warnings refer to a group. Default: the group's id. */
  readonly labelOf?: (groupId: GroupId) => string
  /**
   * Clock with which the links between group members (bonds) schedule the sending of their buffered frames. Default:
   * the endpoint's clock.
   */
  readonly linkClock?: Clock
}

/** Heartbeat settings of a group. They are the same on all its members. */
export interface HeartbeatTiming {
  /** Time between heartbeats, in ms. At least 1. */
  readonly interval: number
  /** Maximum random amount by which a heartbeat is sent early, in ms. */
  readonly jitter: number
  /** Number of intervals without a response after which a peer counts as down. */
  readonly maxMissed: number
}

/** The side that has refused the other's tickets. If both have, it is this node. */
export type Refuser = 'this node' | 'the peer'

/** Human-readable description of a group. */
export interface GroupLabel {
  /** The group's name. Undefined if the group has no name, or if the node is configured not to publish names. */
  readonly name: string | undefined
  /** `group` for a plain group, or the kind of the collection that the group holds. */
  readonly kind: string
}

/** Counts the messages of one group. Each call reports one message and its size. */
export interface TrafficCounter {
  sent(bytes: number): void
  received(bytes: number): void
}

/**
 * Settings and callbacks that a group passes to `Bonds.join`. Callbacks are called synchronously, one at a time, and
 * never after `leave`.
 */
export interface BondingOptions {
  readonly groupId: GroupId
  readonly key: GroupKey
  /** Description of the group to publish in this node's catalog entry. Default: only the group's id is published. */
  readonly label?: GroupLabel | undefined
  readonly traffic?: TrafficCounter | undefined
  /**
   * The validators that check a peer's tickets (credentials). A peer must hold a valid ticket for each validator, both
   * to connect to this group and to stay connected.
   */
  readonly validators?: readonly TicketValidator[]
  readonly timing: HeartbeatTiming
  /**
   * Whether this node is an observer, a member that never votes or leads. An observer connects to every member except
   * other observers. Default false.
   */
  readonly observer?: boolean
  /**
   * Returns the group's hello message, at most 1 KiB. It is sent to a peer once that peer has proved that it knows the
   * group's key. Called once per handshake.
   */
  readonly hello: () => Uint8Array
  /**
   * Called when a peer has become bonded: it is connected and has proved that it knows the group's key. `hello` is the
   * peer's hello message.
   */
  onUp(peer: PeerId, hello: Uint8Array): void
  /**
   * Called when a peer is no longer bonded. It is called once for each `onUp`, unless this node leaves the group first.
   * The last frames sent to the peer may not have arrived.
   */
  onDown(peer: PeerId, reason: CloseReason): void
  /**
   * Called for each frame from a bonded peer. The bytes are valid only during the call, so the group must copy any that
   * it keeps. Frames of one kind arrive in order; control frames can overtake bulk frames.
   *
   * If this callback throws, the group's channel to that peer is closed, and is reopened with backoff. `ERR_PROTOCOL`
   * counts as a protocol violation by the peer, and any other error as a local failure.
   */
  onFrame(peer: PeerId, bytes: Uint8Array, kind: 'control' | 'bulk'): void
  /** Called when a heartbeat delivers a new status that the peer has set with `setStatus`. */
  onStatus?(peer: PeerId, status: Uint8Array): void
  /** Whether the group now wants to learn that the host of this bonded peer is silent. Default false. */
  watchesHost?(peer: PeerId): boolean
  /** Called when a watched host has stopped responding. The bond stays up. */
  onHostSilent?(peer: PeerId): void
  /** Called before the first frame from a host that was silent. That frame may belong to another group. */
  onHostHeard?(peer: PeerId): void
  /** Called when the send queue has room again after `send` returned false. */
  onReady?(peer: PeerId): void
}

/**
 * The transport through which one group on this node exchanges frames with its bonded peers. A peer is bonded once it
 * is connected and has proved that it knows the group's key.
 */
export interface GroupTransport {
  readonly groupId: GroupId
  /**
   * The group's current bonds (authenticated links to its peers), sorted by peer id. After `leave`, waiting on this
   * watch rejects with `ERR_CLOSED`.
   */
  readonly bonds: Watch<readonly Bond[]>
  /**
   * Sends a frame to a bonded peer. The caller must not change the bytes afterwards. Control frames (the default) are
   * sent before bulk frames.
   *
   * Returns false if the frame was dropped, because the peer is not bonded or its send queue is full. `onReady` signals
   * when the queue has room again. Throws `ERR_TOO_LARGE` for a control frame above 64 KiB, or a bulk frame above 16
   * MiB plus 64 KiB.
   */
  send(peer: PeerId, bytes: Uint8Array, options?: { readonly bulk?: boolean }): boolean
  /**
   * Returns the monotonic time at which the latest fragment of a large (bulk) frame arrived from `peer`. Use it to tell
   * whether an incomplete frame is still making progress.
   *
   * A frame's final fragment is not counted. Returns undefined if no counted fragment has arrived on the current link
   * (bond) to the peer.
   */
  lastPieceAt(peer: PeerId): number | undefined
  /** Returns the shortest recent round trip to a peer, in ms. Of a bond's two ends, only the one that sends heartbeats first knows it. */
  roundTrip(peer: PeerId): number | undefined
  /**
   * Returns how long a peer currently takes to acknowledge a heartbeat, in ms. Both ends know this time. It includes
   * queues, and at one end the wait for the peer's next heartbeat.
   */
  responseTime(peer: PeerId): number | undefined
  /**
   * Sets the peers to which this group should connect (bond) even if their catalog entries do not list the group.
   * Replaces the previous set.
   */
  want(peers: Iterable<PeerId>): void
  /** Waits for peers as if the group had this heartbeat interval, ms. A slower peer may set the pace of a bond. */
  expectInterval(ms: number): void
  setObserver(observer: boolean): void
  /**
   * Returns true if this node has a link (bond) to every known node that advertises the group. Always returns false
   * during this node's first `ms` milliseconds in the network, because it may not have discovered all nodes yet.
   * A refused node that lacks the group's data does not count.
   */
  isBondedWithAll(ms: number): boolean
  /** Returns the catalog entries of the nodes that advertise the group but have no link (bond) to this node. */
  unbonded(): readonly PeerEntry[]
  /** Returns the side that refused the last attempt to bond with `peer`, if either did. */
  refuserOf(peer: PeerId): Refuser | undefined
  /** Whether the group's validators on this node refuse this node's own tickets. */
  refusesItself(): boolean
  /** Sets whether this node's catalog entry says that it lacks the group's data. Only a group with validators says so. */
  setEmpty(isEmpty: boolean): void
  /** Describes a few of the refusals of tickets that keep this node and other members apart. */
  refusals(): readonly string[]
  /**
   * Sets the group's status, a short message that the next heartbeat carries to every connected (bonded) peer. It
   * replaces any status that has not been sent yet. Throws `ERR_TOO_LARGE` if it is longer than 64 bytes.
   * If it `isUrgent`, that heartbeat is sent now.
   */
  setStatus(status: Uint8Array, isUrgent?: boolean): void
  /**
   * Leaves the group, and removes it from this node's catalog entry. No callback is called afterwards. Idempotent.
   *
   * The peers first receive the queued control frames, and then `reason` (default `Departed`). Bonds that no other
   * group needs are closed. The promise resolves once they have closed, within 2 s.
   */
  leave(reason?: CloseReason): Promise<void>
}

/** A node's bonds. A bond is one stream to a peer, shared by all groups that both nodes have joined. */
export interface Bonds extends AsyncDisposable {
  /**
   * Advertises the group, and maintains a bond (a link between group members) with every node that also advertises it.
   * Throws `ERR_ALREADY_EXISTS` if the group is already joined, and `ERR_TOO_LARGE` if this node's catalog entry is
   * full. May also throw `ERR_INVALID_OPTION` or `ERR_CLOSED`.
   */
  join(options: BondingOptions): GroupTransport
  /**
   * Returns, for each peer that has a bond with this node, the time in ms since the peer was last known to be alive. A
   * peer shows that it is alive by acknowledging heartbeats. All groups on a bond share those heartbeats, so the same
   * values hold for every group.
   */
  heard(): ReadonlyMap<PeerId, number>
  /** Leaves every group and closes every bond, within 2 s. Idempotent. */
  close(): Promise<void>
}
