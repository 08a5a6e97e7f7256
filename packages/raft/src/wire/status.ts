import { MAX_LEVEL, versionOfLevel } from '../logic/level.ts'
import type { PeerStatus } from '../logic/peer.ts'

/**
 * The version of the group protocol that this software speaks.
 *
 * A member that announces no version speaks version 1. It must be sent only what version 1 defines, because an unknown
 * field or message type makes it close its connection for that group.
 */
export const GROUP_VERSION: number = versionOfLevel(MAX_LEVEL)

const HAS_STAMPS = 1
const HANDS_OVER = 2

/**
 * The status that a member announces to each connected member of its group. It is carried by the heartbeats on the link
 * (bond) between their nodes.
 */
export interface AnnouncedStatus extends Required<PeerStatus> {
  /** Id of the member's process, if its operating system provides one. */
  readonly process: Uint8Array | undefined
  /**
   * Whether the member's lineage may still lack some of the group's writes. It is true in two cases:
   * - The member holds writes from another lineage that are not merged yet.
   * - The member started its lineage before it had connected to all other members, and those members may hold writes of
   *   their own.
   *
   * Peers use the flag only to decide whether they are ready.
   */
  readonly isHandingOver: boolean
}

/**
 * Encodes the status that a member announces in its heartbeats. The first four bytes are the protocol version, the
 * flags, the `quorum` option, and the length of the process id. The process id follows. Later versions may append
 * fields.
 */
export function encodeStatus(
  { hasStamps, isHandingOver, quorum, process: id = new Uint8Array(0) }: Omit<AnnouncedStatus, 'version'>,
  version: number = GROUP_VERSION,
): Uint8Array {
  return Uint8Array.of(version, (hasStamps ? HAS_STAMPS : 0) | (isHandingOver ? HANDS_OVER : 0), quorum, id.length, ...id)
}

/** Decodes a status. Returns undefined if the peer announces no version. */
export function decodeStatus([version = 0, flags = 0, quorum = 1, length = 0, ...rest]: Uint8Array): AnnouncedStatus | undefined {
  if (version === 0) return undefined
  return {
    version,
    hasStamps: (flags & HAS_STAMPS) !== 0,
    isHandingOver: (flags & HANDS_OVER) !== 0,
    quorum,
    process: length === 0 ? undefined : Uint8Array.from(rest.slice(0, length)),
  }
}
