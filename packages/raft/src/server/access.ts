/** Decides what the key of a node outside the group allows. Whatever the lists below do not name needs the full key. */
import type { PeerId } from '@mosaik/core'
import { isSameProof } from '../bond/logic/proof.ts'
import type { GroupMember } from '../driver/member/member.ts'
import { readSecretOf, secretOf, signWithKey } from '../group-key.ts'
import type { Request } from '../link/wire.ts'
import { holderStatement } from '../wire/key-proof.ts'
import { steerProof, type SteerRequest } from '../wire/steering.ts'

/** The actions that a read key allows. It does not allow `call`, because a procedure can write. */
export const READER_ACTIONS: ReadonlySet<SteerRequest['action']> = new Set(['use', 'read', 'read-stale', 'read-log', 'read-base'])
/** The requests that a client with a read key may send. None of them makes the replica propose an entry. */
export const READER_REQUESTS: ReadonlySet<Request[0]> = new Set(['hello', 'ping', 'ask', 'tell'])

/** The key that a caller has proved. */
export interface ProvenKey {
  readonly isReader: boolean
}

/** Returns undefined if the request proves neither the group's key nor its read key. */
export function provenKey(caller: PeerId, request: SteerRequest, { env }: GroupMember): ProvenKey | undefined {
  const parties = { networkId: env.networkId, caller, member: env.me }
  const keys = [
    { isReader: false, secret: secretOf(env.key) },
    { isReader: true, secret: readSecretOf(env.key) },
  ]
  return keys.find(({ secret }) => isSameProof(request.proof, steerProof(secret, request, parties)))
}

/** Returns the proof with which a member welcomes a client. A reader gets a signature, because other readers know its secret too. */
export function welcomeProof(caller: PeerId, request: SteerRequest, { isReader }: ProvenKey, { env }: GroupMember): Uint8Array {
  const { key, networkId, groupId, me } = env
  if (isReader) return signWithKey(key, holderStatement(networkId, groupId, me))
  return steerProof(secretOf(key), { ...request, action: 'serve' }, { networkId, caller, member: me })
}
