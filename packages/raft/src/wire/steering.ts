import { blake3 } from '@noble/hashes/blake3.js'
import { canonical, decodeCanonical } from '@mosaik/core'
import type { CloseReason, GroupId, NetworkId, PeerId } from '@mosaik/core'
import { flag, malformed, maybe, oneOf, optional, peerIdShape, toCanonical, struct, uniqueIdShape } from './shape.ts'

/**
 * The protocol with which a node outside a group sends one request to a member: to transfer leadership, to recover the
 * group, to switch its rules, or to read the group's state.
 *
 * The member reports the outcome by closing the link, with the outcome as the close reason. The exception is a
 * successful read, which returns data.
 */
export const STEER_PROTOCOL = '/mosaik/steer/1.0'
export const MAX_STEER_BYTES = 1024
/** Like a read of `STEER_PROTOCOL`, but a second message has a question for `GroupLeadership.onQuestion`. */
export const ASK_PROTOCOL = '/mosaik/ask/1.0'
/** Like a request of `STEER_PROTOCOL`, but with the action `declare`, which only adds a line to the member's audit trail. */
export const DECLARE_PROTOCOL = '/mosaik/declare/1.0'
/** A question may hold a command, so it has a link's highest limit. */
export const MAX_QUESTION_BYTES: number = 16 * 1024 * 1024
export const STEER_ACTIONS = ['transfer', 'recover', 'upgrade'] as const
/** A client proves its key with `use`, the caller of a procedure with `call`, and their replica with `serve`. */
const READ_ACTIONS = ['read', 'read-stale', 'read-log', 'read-base', 'use', 'call', 'serve'] as const

/** Close reason for a leadership transfer whose target is an observer. */
export const CannotLead: CloseReason = Object.freeze({ code: 30_422, name: 'CannotLead' })

/** Close reason for a request that the caller's read key does not allow. */
export const ReadOnly: CloseReason = Object.freeze({ code: 30_407, name: 'ReadOnly', detail: 'the key is read-only' })

export interface SteerInstruction {
  readonly group: GroupId
  readonly action: (typeof STEER_ACTIONS | typeof READ_ACTIONS)[number] | 'declare'
  readonly to: PeerId | undefined
}

export interface SteerRequest extends SteerInstruction {
  readonly proof: Uint8Array
  /** For `declare`, the name of the act. */
  readonly act?: string
  /** For a read, whether the caller saves the state as a backup. */
  readonly isBackup?: boolean
}

const ACT = /^[a-z][a-z -]{0,39}$/

const REQUEST = struct<SteerRequest>({
  group: uniqueIdShape,
  action: oneOf(...STEER_ACTIONS, ...READ_ACTIONS, 'declare'),
  to: maybe(peerIdShape),
  proof: (value, what) => {
    if (!(value instanceof Uint8Array)) throw malformed(what)
    return value
  },
  act: optional((value, what) => {
    if (typeof value !== 'string' || !ACT.test(value)) throw malformed(what)
    return value
  }),
  isBackup: optional(flag),
})

export const encodeSteerRequest = (request: SteerRequest): Uint8Array => canonical(toCanonical(request))

/** Decodes a `SteerRequest`. Throws if the bytes are malformed. */
export const decodeSteerRequest = (bytes: Uint8Array): SteerRequest => REQUEST(decodeCanonical(bytes), 'request')

/**
 * Returns the proof that `caller` knows the group's secret, for an administrative request to `member`.
 *
 * Another node cannot replay the proof, so it needs no nonce. The proof is computed over the peer ids of `caller` and
 * `member`, and the connection authenticates both ids. It is therefore accepted only from `caller`.
 */
export function steerProof(
  secret: Uint8Array,
  { group, action, to }: SteerInstruction,
  { networkId, caller, member }: { readonly networkId: NetworkId; readonly caller: PeerId; readonly member: PeerId },
): Uint8Array {
  return blake3(canonical([STEER_PROTOCOL, networkId, caller, member, group, action, to ?? null]), { key: secret })
}
