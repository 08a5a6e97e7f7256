/**
 * Gets a proof of the key from a member of 0.14, which cannot sign. It proves the key when it welcomes a client. A standalone
 * collection has no clients, so there the proof comes from the first half of a bond's handshake.
 */
import { CloseReasons, createLink, type Endpoint, type GroupId, type Link, networkProof, type PeerId } from '@mosaik/core'
import { Handshake } from './bond/logic/handshake.ts'
import { decodeFrame, encodeFrame } from './bond/wire/frames.ts'
import { BOND_PROTOCOL, GroupCloseReasons, MAX_FRAME_BYTES, NONCE_BYTES } from './bond/wire/protocol.ts'
import { type GroupKey, secretOf } from './group-key.ts'
import { CLIENT_LINK, joinPieces } from './link/pieces.ts'
import { isProofOfReplica } from './link/replica-link.ts'
import { CLIENT_PROTOCOL, type Welcome } from './link/wire.ts'
import { bytes } from './wire/shape.ts'
import { encodeSteerRequest, steerProof } from './wire/steering.ts'

interface KeyClaim {
  readonly endpoint: Endpoint
  readonly peer: PeerId
  readonly group: GroupId
  /** A full key. */
  readonly key: GroupKey
  readonly signal: AbortSignal
}

/** The close reasons with which a member refuses the caller's key or tickets. It would refuse a bond too. */
const REFUSALS: ReadonlySet<number> = new Set([GroupCloseReasons.InvalidProof.code, GroupCloseReasons.NotAllowed.code])

export async function provesKeyWithoutSignature(claim: KeyClaim): Promise<boolean> {
  const { endpoint, peer, signal } = claim
  await using links = new AsyncDisposableStack()
  const open = async (protocol: string, maxMessageBytes: number): Promise<Link> => {
    const link = createLink(await endpoint.open(peer, protocol, { signal }), { clock: endpoint.clock, maxMessageBytes, firstMessageMs: 0 })
    return links.adopt(link, () => link.abort(CloseReasons.Success))
  }
  const asClient = await open(CLIENT_PROTOCOL, CLIENT_LINK.maxMessageBytes)
  try {
    return await provesToClient(asClient, claim)
  } catch (error) {
    if (asClient.ended === undefined) throw error
    if (REFUSALS.has(asClient.ended.code)) return false
  }
  return await provesInHandshake(await open(BOND_PROTOCOL, MAX_FRAME_BYTES), claim)
}

async function provesToClient(link: Link, { endpoint, peer, group, key, signal }: KeyClaim): Promise<boolean> {
  const parties = { networkId: endpoint.networkId, caller: endpoint.id, member: peer }
  const instruction = { group, action: 'use', to: undefined } as const
  link.send(encodeSteerRequest({ ...instruction, proof: steerProof(secretOf(key), instruction, parties) }))
  let isValid = false
  const join = joinPieces<Welcome>(CLIENT_LINK.maxMessageBytes, ([proof]) => {
    isValid = isProofOfReplica(bytes(proof, 'proof'), key, group, parties)
  })
  join(await link.receive({ signal }))
  return isValid
}

/** This node ends the link before its last message of the handshake, so the member's group never learns of it. */
async function provesInHandshake(link: Link, { endpoint, peer, group: groupId, key, signal }: KeyClaim): Promise<boolean> {
  const { networkId, id: me, prng } = endpoint
  const token = Buffer.from(prng.bytes(8)).readBigUInt64BE()
  link.send(encodeFrame({ type: 'start', proof: networkProof(networkId, me, peer), run: token, token, seen: 0n }))
  await link.receive({ signal }) // the frame `welcome`
  const nonce = prng.bytes(NONCE_BYTES)
  const isOpener = me < peer
  const handshake = new Handshake({ role: isOpener ? 'opener' : 'responder', secret: secretOf(key), networkId, groupId, me, peer, nonce })
  link.send(encodeFrame(isOpener ? { type: 'open', n: 1, groupId, nonce, observer: false } : { type: 'ask', groupId }))
  let channel = 1
  for (;;) {
    const frame = decodeFrame(await link.receive({ signal }))
    if (frame.type === 'deny' && frame.groupId === groupId) return false
    if (frame.type === 'open' && frame.groupId === groupId) {
      channel = frame.n
      link.send(encodeFrame({ type: 'answer', n: channel, nonce, proof: handshake.answer(frame.nonce), observer: false }))
    }
    if (!('n' in frame) || frame.n !== channel) continue
    if (frame.type === 'answer') return handshake.answered(frame.nonce, frame.proof) === 'ok'
    if (frame.type === 'prove') return handshake.proved(frame.proof) === 'ok'
    if (frame.type === 'close') return false
  }
}
