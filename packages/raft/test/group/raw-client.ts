/** Speaks to a replica without `GroupClient`, which sends no write under a read key. */
import { type CanonicalValue, createLink, type Endpoint, type GroupId, type PeerId } from '@mosaik/core'
import { callerSecretOf, type GroupKey } from '../../src/group-key.ts'
import { CLIENT_LINK, joinPieces, PieceSender } from '../../src/link/pieces.ts'
import { CLIENT_PROTOCOL, type ReplicaFrame, type Request } from '../../src/link/wire.ts'
import { MAX_LEVEL } from '../../src/logic/level.ts'
import { encodeSteerRequest, steerProof, type SteerRequest } from '../../src/wire/steering.ts'

export interface Target {
  readonly endpoint: Endpoint
  readonly member: PeerId
  readonly group: GroupId
  readonly key: GroupKey
}

export async function openWith({ endpoint, member, group, key }: Target, protocol: string, action: SteerRequest['action']) {
  const link = createLink(await endpoint.open(member, protocol), { clock: endpoint.clock, ...CLIENT_LINK, firstMessageMs: 0 })
  const instruction = { group, action, to: undefined }
  const proof = steerProof(callerSecretOf(key), instruction, { networkId: endpoint.networkId, caller: endpoint.id, member })
  link.send(encodeSteerRequest({ ...instruction, proof }))
  return link
}

export const hello = (feed: CanonicalValue): Request => ['hello', MAX_LEVEL, null, null, true, feed, null]

/** Sends a request once the feed has begun. Resolves with the name of the close reason, or with `served` if a later read is answered. */
export async function sendRequest(target: Target, feed: CanonicalValue, request: Request): Promise<string> {
  const link = await openWith(target, CLIENT_PROTOCOL, 'use')
  const sender = new PieceSender(link)
  const served = Promise.withResolvers<string>()
  let phase = 'new'
  link.onMessage(
    joinPieces<ReplicaFrame>(2 ** 24, (frame, isControl) => {
      if (phase === 'new') {
        phase = 'greeted'
        sender.send([hello(feed)])
      } else if (phase === 'greeted' && !isControl && frame[2]?.lineage) {
        phase = 'fed'
        sender.send([...(request[0] === 'hello' ? [] : [request]), ['ask', 99, null]])
      } else if (!isControl && frame[4].some(([type, , id]) => type === 'answer' && id === 99)) served.resolve('served')
    }),
  )
  const outcome = await Promise.race([served.promise, link.closed.then(({ name }) => name)])
  await link.close({ code: 200, name: 'Success' })
  return outcome
}
