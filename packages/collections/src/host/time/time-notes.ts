import { canonical, decodeCanonical, MosaikError, type PeerId } from '@mosaik/core'
import { MAX_LEASES } from '../../machine/time/timekeeper.ts'
import type { MemberCopy } from '../local-copy.ts'

/** A lease's id, its number of renewals, and the ms until the sender would end it. */
export type LeaseReport = readonly [id: string, renewals: number, left: number]

/**
 * A *note* is a message that one member sends to another outside the log. These notes concern clocks, leases, the lock gate
 * and the collections that clients copy.
 * `askedAt` is a monotonic time of the member that asks.
 */
export type TimeNote =
  | { readonly type: 'ask-clock'; readonly askedAt: number }
  | { readonly type: 'clock'; readonly askedAt: number; readonly wall: number }
  | { readonly type: 'ask-leases' }
  | { readonly type: 'leases'; readonly lineage: string; readonly leases: readonly LeaseReport[] }
  | { readonly type: 'gate-was-open'; readonly lineage: string; readonly term: number }
  | { readonly type: 'copies'; readonly identities: readonly string[] }

export function sendNote({ group }: MemberCopy<unknown>, peers: readonly PeerId[], note: TimeNote): void {
  const bytes = canonical(note)
  for (const peer of peers) group.leadership.send(peer, bytes)
}

/** Calls `listener` with each note of a known type, after the earlier listeners. */
export function listenToNotes({ group: { leadership } }: MemberCopy<unknown>, listener: (peer: PeerId, note: TimeNote) => void): void {
  const earlier = leadership.onNote
  leadership.onNote = (peer, bytes) => {
    earlier?.(peer, bytes)
    const note = decodeTimeNote(bytes)
    if (note !== undefined) listener(peer, note)
  }
}

/** Returns the other members that vote or may get a vote. */
export function otherElectors({ group, peer }: MemberCopy<unknown>): PeerId[] {
  return group.members.value.flatMap(({ peerId, standing }) => (peerId === peer || standing === 'observer' ? [] : [peerId]))
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0
const isReport = (value: unknown): boolean => Array.isArray(value) && typeof value[0] === 'string' && isCount(value[1]) && isCount(value[2])

const CHECKS = new Map<unknown, (note: Record<string, unknown>) => boolean>([
  ['ask-clock', ({ askedAt }) => Number.isSafeInteger(askedAt)],
  ['clock', ({ askedAt, wall }) => Number.isSafeInteger(askedAt) && isCount(wall)],
  ['ask-leases', () => true],
  [
    'leases',
    ({ lineage, leases }) => typeof lineage === 'string' && Array.isArray(leases) && leases.length <= MAX_LEASES && leases.every(isReport),
  ],
  ['copies', ({ identities }) => Array.isArray(identities) && identities.every((each) => typeof each === 'string')],
  ['gate-was-open', ({ lineage, term }) => typeof lineage === 'string' && isCount(term)],
])

/** Returns undefined for a note of a later release. Throws `ERR_PROTOCOL` for a malformed one. */
function decodeTimeNote(bytes: Uint8Array): TimeNote | undefined {
  const note = (decodeCanonical(bytes) ?? {}) as Record<string, unknown>
  const isValid = CHECKS.get(note['type'])?.(note)
  if (isValid === false) throw new MosaikError('ERR_PROTOCOL', `a member has sent a malformed note of type ${note['type'] as string}`)
  return isValid && (note as TimeNote)
}
