import { createHash, createPublicKey, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { canonical } from '@mosaik/core'
import { inspectEvidence, verifyCcaToken } from '@mosaik/tee'
import type { CcaPolicy } from '@mosaik/tee'
import { encode, Tagged } from 'cborg'
import { describe, expect, it } from 'vitest'
import { newKey } from '../src/testing/der.ts'
import { refusalOf, vector } from './vectors.ts'

const text = (path: string): string => Buffer.from(vector(path)).toString()

describe('tokens of other projects', () => {
  it.each([
    ['veraison-tf-rmm.cbor', 'veraison-tf-rmm.platform-pub.pem'],
    ['coco-example.cbor', 'coco-cpak-pub.jwk.json'],
  ])('%s passes', (token, key) => {
    const policy = { measurements: 'any', keys: [{ key: text(`cca/${key}`) }] } as const
    const verdict = verifyCcaToken(vector(`cca/${token}`), { policy })
    expect(verdict).toMatchObject({ platform: 'cca', implementationId: expect.stringMatching(/^7f454c46/) as string })
    expect(inspectEvidence(vector(`cca/${token}`))).toMatchObject({
      platform: 'cca',
      version: 1,
      debug: false,
      measurements: verdict.measurements,
    })
  })
})

const [platformKey, realmKey] = [newKey('P-384'), newKey('P-384')]
const pemOf = (key: KeyObject): string => createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString()

/** The key of a realm as a COSE_Key. */
function coseKey(key: KeyObject): Uint8Array {
  const { x = '', y = '' } = createPublicKey(key).export({ format: 'jwk' })
  return encode(
    new Map<number, unknown>([
      [1, 2],
      [-1, 2],
      [-2, Buffer.from(x, 'base64url')],
      [-3, Buffer.from(y, 'base64url')],
    ]),
  )
}

function coseSign1(claims: ReadonlyMap<number, unknown>, key: KeyObject, algorithm = -35): Uint8Array {
  const [header, payload] = [encode(new Map([[1, algorithm]])), encode(claims)]
  const signature = sign('sha384', canonical(['Signature1', header, new Uint8Array(), payload]), { key, dsaEncoding: 'ieee-p1363' })
  return encode(new Tagged(18, [header, new Map(), payload, signature]))
}

interface Setting {
  readonly platform?: readonly (readonly [claim: number, value: unknown])[]
  readonly realm?: readonly (readonly [claim: number, value: unknown])[]
  readonly signers?: readonly [platform: KeyObject, realm: KeyObject]
  readonly algorithm?: number
  readonly tag?: number
  readonly policy?: Partial<CcaPolicy>
}

/** Builds a token in the current format, a collection of types and bytes, and verifies it. */
function judge({ platform = [], realm = [], signers = [platformKey, realmKey], algorithm, tag = 907, policy }: Setting) {
  const key = coseKey(realmKey)
  const platformClaims = new Map<number, unknown>([
    [10, createHash('sha256').update(key).digest()],
    [256, Buffer.alloc(33, 1)],
    [2395, 0x3003],
    [2396, Buffer.alloc(32, 2)],
    [2399, [new Map([[2, Buffer.alloc(32, 3)]])]],
    ...platform,
  ])
  const realmClaims = new Map<number, unknown>([
    [10, Buffer.alloc(64, 9)],
    [44235, Buffer.alloc(64)],
    [44237, key],
    [44238, Buffer.alloc(32, 4)],
    [44239, Array.from({ length: 4 }, () => Buffer.alloc(32))],
    [44240, 'sha-256'],
    ...realm,
  ])
  const parts = new Map([
    [44234, [263, coseSign1(platformClaims, signers[0], algorithm)]],
    [44241, [263, coseSign1(realmClaims, signers[1], algorithm)]],
  ])
  return verifyCcaToken(encode(new Tagged(tag, parts)), {
    policy: { measurements: { rim: '04'.repeat(32) }, keys: [{ key: pemOf(platformKey) }], ...policy },
  })
}

it('a token in the current format passes', () => {
  const keys = [{ key: pemOf(platformKey), instanceId: '01'.repeat(33), implementationId: '02'.repeat(32) }]
  expect(judge({ policy: { keys, software: ['03'.repeat(32)] } })).toMatchObject({
    reportData: new Uint8Array(64).fill(9),
    software: ['03'.repeat(32)],
  })
  expect(judge({ platform: [[2395, 0x2000]], policy: { allow: ['debug'] } }).platform).toBe('cca')
})

// Each case fails exactly one verification step, and would pass without that step.
const table: readonly (readonly [step: string, reason: string, setting: Setting])[] = [
  ['tag', 'malformed', { tag: 908 }],
  ['algorithm', 'malformed', { algorithm: -36 }],
  ['missing claim', 'malformed', { platform: [[2395, undefined]] }],
  ['short challenge', 'malformed', { realm: [[10, Buffer.alloc(32)]] }],
  ['hash', 'unsupported', { realm: [[44240, 'md5']] }],
  ['key for another instance', 'untrusted-root', { policy: { keys: [{ key: pemOf(platformKey), instanceId: '00' }] } }],
  ['key for another implementation', 'untrusted-root', { policy: { keys: [{ key: pemOf(platformKey), implementationId: '00' }] } }],
  ["platform's signature", 'bad-signature', { signers: [newKey('P-384'), realmKey] }],
  ["realm's signature", 'bad-signature', { signers: [platformKey, newKey('P-384')] }],
  ["realm's key", 'bad-signature', { realm: [[44237, Buffer.alloc(97, 4)]] }],
  ['platform that vouches for another key', 'bad-signature', { platform: [[10, Buffer.alloc(32)]] }],
  ['lifecycle', 'debug', { platform: [[2395, 0x2000]] }],
  ['component', 'wrong-measurement', { policy: { software: ['00'.repeat(32)] } }],
  ['register', 'wrong-measurement', { policy: { measurements: { rim: '00'.repeat(32) } } }],
]

it.each(table)('a token in which one thing is wrong is refused: %s (%s)', (_, reason, setting) => {
  expect(refusalOf(() => judge(setting))).toEqual({ platform: 'cca', reason })
})

it('keys are PEM or JWK', () => {
  expect(() => judge({ policy: { keys: [{ key: 'key' }] } })).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
})

it('input that is not a collection of two tokens is refused at once', () => {
  const policy = { measurements: 'any', keys: [{ key: pemOf(platformKey) }] } as const
  expect(refusalOf(() => verifyCcaToken(encode([1]), { policy }))).toMatchObject({ reason: 'unsupported' })
  expect(refusalOf(() => verifyCcaToken(new Uint8Array(65_537), { policy }))).toMatchObject({ reason: 'malformed' })
})
