import type { PeerStatus } from '../logic/peer.ts'

/**
 * The version of the messages and entries that this program knows. Members of the first release announce none and end a bond on which
 * they receive an unknown field or type: they get only what version 1 has.
 */
export const GROUP_VERSION = 3

const HAS_STAMPS = 1
const HANDS_OVER = 2

/** What a member announces on each bond with its heartbeat. */
export interface MemberStatus extends Required<PeerStatus> {
  /** Id of its process, where the system has one. */
  readonly process: Uint8Array | undefined
  /** Whether its lineage may lack writes: it holds some of another lineage, or is a founder that has not met all members. Only readiness uses this. */
  readonly isHandingOver: boolean
}

/** Encodes version, flags, quorum and the length of the process id, a u8 each, then that id. Later versions may append to it. */
export function encodeStatus({
  hasStamps,
  isHandingOver,
  quorum,
  process: id = new Uint8Array(0),
}: Omit<MemberStatus, 'version'>): Uint8Array {
  return Uint8Array.of(GROUP_VERSION, (hasStamps ? HAS_STAMPS : 0) | (isHandingOver ? HANDS_OVER : 0), quorum, id.length, ...id)
}

/** Returns undefined if the peer announces no version. */
export function decodeStatus([version = 0, flags = 0, quorum = 1, length = 0, ...rest]: Uint8Array): MemberStatus | undefined {
  if (version === 0) return undefined
  return {
    version,
    hasStamps: (flags & HAS_STAMPS) !== 0,
    isHandingOver: (flags & HANDS_OVER) !== 0,
    quorum,
    process: length === 0 ? undefined : Uint8Array.from(rest.slice(0, length)),
  }
}
