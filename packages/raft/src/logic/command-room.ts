/** Decides how much a command of a machine on disk may change. The leader writes that to the log, so that all members agree. */
import { majorityOf } from './configuration.ts'
import { bytesOfRoom, DISK, MAX_RESERVE, type Shortage } from './disk-use.ts'
import { findFullDisk, findFullVoter } from './full-voters.ts'
import { LEVEL_OF_RELEASE } from './level.ts'
import type { State } from './state.ts'

/** A change takes room in the write-ahead log, in the file or its undo journal, and in the digest's table. The rest is a margin. */
const ROOM_PER_BYTE = 4
/** Rows can be deleted on any volume. */
const MIN_LIMIT = 64 * 1024
/** Below the level of release 0.11, any limit also refuses the commands above this size. */
const MAX_EARLY_LIMIT = MAX_RESERVE / 2

export interface CommandRoom {
  readonly shortage: Shortage | undefined
  /** Whether the write needs a checkpoint, which frees the room of its changes, of the log and of deleted rows. */
  readonly isTight: boolean
}

export function commandRoomOf(s: Readonly<State>, level: number): CommandRoom {
  const isFull = findFullVoter(s) !== undefined && findFullDisk(s) !== undefined
  const isShort = s.diskUse >= DISK.short
  const isEarly = level < LEVEL_OF_RELEASE['0.11']
  // A voter that is full must live through the command too, although the others may have room.
  const cap = isFull || (isEarly && isShort) ? (s.diskReserve ?? MAX_RESERVE) / 2 : Infinity
  const maxBytes = Math.floor(Math.min(cap, Math.max(MIN_LIMIT, roomOfMajority(s) / ROOM_PER_BYTE)))
  const hasLimit = isEarly ? maxBytes <= MAX_EARLY_LIMIT : maxBytes < Infinity
  return { shortage: hasLimit ? { isFull, maxBytes } : undefined, isTight: isFull || s.needsCheckpoints === true }
}

/** Whether the `changed` bytes since the last checkpoint must be written out, so that the next commands still find their room. */
export function exceedsRoom(s: Readonly<State>, changed: number): boolean {
  return changed > Math.min(roomOfMajority(s), bytesOfRoom(s.diskRoom ?? Infinity)) / (2 * ROOM_PER_BYTE)
}

/** Returns the free bytes that a majority of the voters has, among the connected ones. A voter that announces none counts like this member. */
function roomOfMajority({ log: { configuration }, peers, options, diskRoom }: Readonly<State>): number {
  // This runs for every command. An insertion into a list of a few numbers is several times faster than `sort`.
  const descending: number[] = []
  for (const { peerId, incarnation } of configuration.voters) {
    const peer = peers.get(peerId)
    if (peer === undefined && (peerId !== options.me.peerId || incarnation !== options.me.incarnation)) continue
    const step = peer?.diskRoom ?? diskRoom ?? Infinity
    let at = descending.length
    for (; at > 0 && (descending[at - 1] as number) < step; at--) descending[at] = descending[at - 1] as number
    descending[at] = step
  }
  return bytesOfRoom(descending[Math.min(descending.length, majorityOf(configuration)) - 1] ?? Infinity)
}
