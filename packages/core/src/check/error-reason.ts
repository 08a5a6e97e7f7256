/** Tells apart errors of one code, so that no caller reads their messages. A reason does not show when its error is printed. */

/** Other installed copies of Mosaik use the same key. */
const REASON = Symbol.for('mosaik.errorReason')

export type ErrorReason =
  /** `ERR_UNREACHABLE`: the dial has led back to this node. */
  | 'self-dial'
  /** `ERR_DIFFERENT_NETWORK`: the peer has this network's name, but none of this node's secrets. */
  | 'secret-mismatch'
  /** `ERR_LISTEN`: the system refuses QUIC's socket, although the address is free. */
  | 'no-quic-socket'
  /** `ERR_INVALID_DATUM`: the value is nested too deeply, or contains itself. */
  | 'too-deep'
  /** `ERR_FULL`: memory or disks are full, and not a fixed limit of one collection. */
  | 'out-of-room'
  /** A `SqlError`: a table of the statement is missing. */
  | 'no-such-table'
  /** A `SqlError` with `SQLITE_TOOBIG`: one value exceeds SQLite's own limit. */
  | 'long-value'

export function withReason<E extends Error>(error: E, reason: ErrorReason | undefined): E {
  return reason === undefined ? error : Object.defineProperty(error, REASON, { value: reason })
}

export function reasonOfError(error: unknown): ErrorReason | undefined {
  return (error as { readonly [REASON]?: ErrorReason } | null | undefined)?.[REASON]
}
