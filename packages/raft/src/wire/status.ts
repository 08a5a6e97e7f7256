import type { PeerStatus } from '../logic/peer.ts'

/**
 * The version of the messages and entries that this program knows. Members of the first release announce none and end a bond on which
 * they receive an unknown field or type: they get only what version 1 has.
 */
export const VERSION = 3

const HAS_STAMPS = 1

/** Encodes what a member announces on each bond with its heartbeat: version, flags and quorum, a u8 each. Later versions may append to it. */
export function encodeStatus({ hasStamps, quorum }: Required<Omit<PeerStatus, 'version'>>): Uint8Array {
  return Uint8Array.of(VERSION, hasStamps ? HAS_STAMPS : 0, quorum)
}

/** Returns undefined if the peer announces no version. */
export function decodeStatus([version = 0, flags = 0, quorum = 1]: Uint8Array): Required<PeerStatus> | undefined {
  return version === 0 ? undefined : { version, hasStamps: (flags & HAS_STAMPS) !== 0, quorum }
}
