import { createHmac, scryptSync } from 'node:crypto'
import {
  createNetworkSecrets,
  networkProof,
  type NetworkSecret,
  type PeerId,
  peerIdOf,
  secretKey,
  silentLogger,
  uniqueId,
  type UniqueId,
} from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { expect, test } from 'vitest'
import { type Ack, decodeControl, encodeControl, type Hello } from '../../src/connection/control-stream.ts'
import { createHelloExchange, deriveKeys, type HelloExchange } from '../../src/connection/hello.ts'

const SECRET = 'the secret of this test'
const NETWORK = uniqueId('shop')
const [ALICE, BOB, CAROL] = ['alice', 'bob', 'carol'].map((name) => peerIdOf(secretKey(name))) as [PeerId, PeerId, PeerId]
const INCARNATION = '07'.repeat(16)

async function greetingOf(id: PeerId, secret: NetworkSecret, networkId = NETWORK): Promise<HelloExchange> {
  const secrets = createNetworkSecrets({ secret }, silentLogger, systemClock)
  return createHelloExchange({ id, networkId, secrets, keys: await deriveKeys(secrets, networkId) }, INCARNATION)
}

const helloOf = (from: HelloExchange, to: PeerId): Hello => ({ type: 'hello', ...from.hello(to), attempt: 1, upgrade: false })
const ackWith = (proof: UniqueId): Ack => ({ type: 'ack', version: 1, proof, incarnation: INCARNATION, crossing: 0 })
const bodyOf = (hello: Hello): Uint8Array => encodeControl(hello).subarray(4)
const [alice, bob] = await Promise.all([greetingOf(ALICE, SECRET), greetingOf(BOB, SECRET)])
const hello = helloOf(alice, BOB)
const secretProofs = hello.secretProofs!

test('hello and ack carry the proofs that the protocol page describes', () => {
  const salt = Buffer.concat([Buffer.from('mosaik network secret'), Buffer.from(NETWORK, 'hex')])
  const key = scryptSync(SECRET, salt, 32, { N: 16_384, r: 8, p: 1 })
  const proof = (text: string): UniqueId => createHmac('sha256', key).update(text).digest('hex') as UniqueId
  expect(Buffer.from(bodyOf(hello).subarray(58)).toString('hex')).toBe(`0201${proof(`hello ${ALICE} ${BOB}`)}`)
  expect(bob.checkHello(ALICE, decodeControl(bodyOf(hello)) as Hello)).toMatchObject({ proof: proof(`ack ${BOB} ${ALICE}`) })
  expect(alice.checkAck(BOB, ackWith(proof(`ack ${BOB} ${ALICE}`)))).toBeUndefined()
})

test('a node without a secret sends the hello of earlier releases', async () => {
  const body = Buffer.from(bodyOf(helloOf(await greetingOf(ALICE, false), BOB))).toString('hex')
  expect(body).toBe(`0101${networkProof(NETWORK, ALICE, BOB)}${INCARNATION}000000000000000100`)
})

test('earlier releases, which check only the proof of the name, admit a node only while it is open', async () => {
  expect(hello.proof).not.toBe(networkProof(NETWORK, ALICE, BOB))
  expect(helloOf(await greetingOf(ALICE, [SECRET, false]), BOB).proof).toBe(networkProof(NETWORK, ALICE, BOB))
})

test('a proof is refused from another peer, in the other direction, and in another network', async () => {
  const refused = { label: 'secret', detail: 'DifferentSecret' }
  expect(bob.checkHello(CAROL, { ...hello, proof: networkProof(NETWORK, CAROL, BOB) })).toMatchObject(refused)
  expect(alice.checkHello(BOB, { ...hello, proof: networkProof(NETWORK, BOB, ALICE) })).toMatchObject(refused)
  const other = uniqueId('other')
  const elsewhere = await greetingOf(BOB, SECRET, other)
  expect(elsewhere.checkHello(ALICE, { ...hello, proof: networkProof(other, ALICE, BOB) })).toMatchObject(refused)
})

test("a closed dialer refuses an ack with its own proof, with that of the peer's hello, or with that of the name", () => {
  for (const proof of [secretProofs[0]!, helloOf(bob, ALICE).secretProofs![0]!, networkProof(NETWORK, BOB, ALICE)])
    expect(alice.checkAck(BOB, ackWith(proof))).toMatchObject({ code: 'ERR_DIFFERENT_NETWORK' })
})

test('proofs after the second are ignored, and a hello that lacks an announced proof is malformed', () => {
  const third = decodeControl(bodyOf({ ...hello, secretProofs: [NETWORK, NETWORK, ...secretProofs] })) as Hello
  expect(bob.checkHello(ALICE, third)).toMatchObject({ label: 'secret' })
  for (const length of [59, 91]) expect(() => decodeControl(bodyOf(hello).subarray(0, length))).toThrow(/are needed/)
})
