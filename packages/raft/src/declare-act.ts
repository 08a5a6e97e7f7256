import { CloseReasons, createLink, type Endpoint, type GroupId, type PeerId } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import { callerSecretOf, type GroupKey } from './group-key.ts'
import { errorOf } from './steer.ts'
import { DECLARE_PROTOCOL, encodeSteerRequest, MAX_STEER_BYTES, steerProof } from './wire/steering.ts'

export interface Declaration {
  /** The member that writes the line. */
  readonly member: PeerId
  readonly group: GroupId
  readonly key: GroupKey
  /** The name of the act, such as `map clear`: at most 40 lowercase letters, spaces and hyphens. */
  readonly act: string
  readonly signal: AbortSignal
}

/**
 * Asks a member to add an act of this node to its audit trail. Resolves with true when it has done so, and with false if it runs
 * a release without a trail. Rejects as `steerGroup` does, but has no timeout of its own.
 */
export async function declareAct(endpoint: Endpoint, { member, group, key, act, signal }: Declaration): Promise<boolean> {
  const stream = await endpoint.open(member, DECLARE_PROTOCOL, { signal }).catch((error: Error) => {
    if ((error.cause as Error | undefined)?.name === 'UnsupportedProtocolError') return undefined
    throw error
  })
  if (stream === undefined) return false
  const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: MAX_STEER_BYTES, firstMessageMs: 0 })
  const instruction = { group, action: 'declare', to: undefined } as const
  const proof = steerProof(callerSecretOf(key), instruction, { networkId: endpoint.networkId, caller: endpoint.id, member })
  link.send(encodeSteerRequest({ ...instruction, proof, act }))
  const answer = await abortable(link.closed, signal).finally(() => link.abort(CloseReasons.Cancelled))
  if (answer.code !== CloseReasons.Success.code) throw errorOf(member, answer)
  return true
}
