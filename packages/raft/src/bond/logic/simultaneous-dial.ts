/**
 * This node's existing bond with a peer, or its dial in progress. It competes with a new dial that arrives from the
 * same peer.
 */
export interface ExistingBond {
  /** The side that dialled the bond. */
  readonly dialledBy: 'us' | 'them'
  /**
   * True once the dialling side has sent `start`, the first frame of a bond (the link that all groups of two nodes
   * share).
   */
  readonly started: boolean
  /** Random id of the dial that created the bond, as sent in its `start` frame. */
  readonly token: bigint
  /** Id that changes whenever the peer restarts. Undefined until the peer's `welcome` frame has arrived. */
  readonly run: bigint | undefined
}

/**
 * The fields of an incoming `start` frame that show whether two nodes have dialled each other at the same time.
 * - `run` is an id that changes whenever the peer restarts.
 * - `seen` is the id of the last dial that the peer accepted from this node.
 */
export interface IncomingStart {
  readonly run: bigint
  readonly seen: bigint
}

/**
 * Decides what to do with a peer's incoming dial when a link (bond) to that peer may already exist. `accept` replaces
 * the existing bond, and `refuse` rejects the dial.
 *
 * Normally the dial is accepted. A peer dials only while it has no bond with this node, so it must have given up the
 * existing one.
 *
 * The exception is when both nodes dialled at the same time. Both then keep the bond that was dialled by the node with
 * the lower peer id.
 *
 * Two dials count as simultaneous if their opening `start` frames crossed: the peer sent its own before it received
 * this node's. This does not apply if the peer has restarted in between.
 */
export function resolveSimultaneousDial(
  existing: ExistingBond | undefined,
  { run, seen }: IncomingStart,
  weAreLower: boolean,
): 'accept' | 'refuse' {
  if (existing === undefined || existing.dialledBy === 'them' || !existing.started) return 'accept'
  const peerLostOurs = seen === existing.token || (existing.run !== undefined && existing.run !== run)
  return peerLostOurs || !weAreLower ? 'accept' : 'refuse'
}
