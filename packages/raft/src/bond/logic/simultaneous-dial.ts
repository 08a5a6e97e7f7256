/** The bond that this node already has, or is dialling, when a dial from the same peer arrives. */
export interface ExistingBond {
  /** The side that dialled the bond. */
  readonly dialledBy: 'us' | 'them'
  /** True once the bond's `start` frame has been sent. */
  readonly started: boolean
  /** Token in the bond's `start` frame. */
  readonly token: bigint
  /** The peer's run id. Undefined until its `welcome` frame has arrived. */
  readonly run: bigint | undefined
}

/**
 * The fields of an incoming `start` frame that identify the peer's run and the last bond it accepted from this node.
 */
export interface IncomingStart {
  readonly run: bigint
  readonly seen: bigint
}

/**
 * Decides whether an incoming dial replaces the existing bond (`accept`) or is rejected (`refuse`).
 *
 * A peer dials only while it has no bond with this node, so it has normally given up the existing bond. The exception
 * is a simultaneous dial: the peer has not restarted, and had not yet received this node's `start` frame when it sent
 * its own. In that case both sides keep the bond that the lower peer id dialled.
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
