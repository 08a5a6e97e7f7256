import { createSecretKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import { expect, it } from 'vitest'
import { issue, judge, now } from './jwt-kit.ts'

function formats(key: KeyObject) {
  const pem = key.export({ format: 'pem', type: key.type === 'public' ? 'spki' : 'pkcs8' })
  const texts = [
    `\ufeff${pem}`,
    pem.replaceAll(/^/gm, '  '),
    ...['\\n', '\\r\\n', '\r\n', ' '].map((end) => pem.replaceAll('\n', end)),
    `\ufeff${JSON.stringify(key.export({ format: 'jwk' }), null, 2)}\n`,
  ]
  const files = [...texts.map((text) => Buffer.from(text)), Buffer.from(texts[0], 'utf16le'), Buffer.from(texts[0], 'utf16le').swap16()]
  return [key, pem, Buffer.from(pem), { ...key.export({ format: 'jwk' }), kid: 'one', use: 'sig' }, ...texts, ...files] as const
}
const signatureOf = (key) => jwtValidator({ keys: [key] }).signature

it.each(Object.entries({ ES256: 'P-256', ES384: 'P-384', ES512: 'P-521', ES256K: 'secp256k1', EdDSA: '' }))(
  '%s: every format means the same key, and a public key does not sign',
  { tags: ['slow'] },
  (alg, namedCurve) => {
    const { publicKey, privateKey } = namedCurve ? generateKeyPairSync('ec', { namedCurve }) : generateKeyPairSync('ed25519')
    const raw = publicJwtKey({ alg, key: Buffer.from(privateKey.export({ format: 'jwk' }).d, 'base64url') })
    for (const key of formats(privateKey)) expect(judge({ keys: [raw] }, issue({ key: { alg, key } }))).toBeGreaterThan(now)
    for (const key of formats(publicKey)) expect(() => issue({ key: { alg, key } })).toThrow('is a public key')
    expect(signatureOf(publicKey.export({ format: 'jwk' }))).toBe(signatureOf(raw))
    for (const key of [publicKey, privateKey].flatMap(formats))
      expect([signatureOf({ alg, key }), publicJwtKey({ alg, key })]).toEqual([signatureOf(raw), raw])
  },
)

it.each(['#', '# ', '//', '; ', '  # ', '> ', 'REM '])('ignores a PEM key that is commented out with %j', (mark) => {
  const [old, current] = [0, 1].map(() => generateKeyPairSync('ed25519'))
  const [oldPublic, oldPrivate, pem] = [old.publicKey, old.privateKey, current.publicKey].map((key) => formats(key)[1])
  const comments = [oldPublic, oldPrivate].flatMap((text) => [
    text.replaceAll(/^(?=.)/gm, mark),
    ...(/[#/;]/.test(mark) ? [mark + text, `${mark}KEY="${text.replaceAll('\n', '\\n')}"\n`] : []),
  ])
  const expected = signatureOf({ alg: 'EdDSA', key: pem })
  for (const comment of comments) {
    expect(() => signatureOf({ alg: 'EdDSA', key: comment }), comment).toThrow('not a readable key')
    for (const text of [comment + pem, pem + comment, `${comment}# the new key\nKEY="${pem}"`]) {
      const ends = ['\r\n', '\r', '\\n'].map((end) => text.replaceAll('\n', end))
      for (const key of [text, ...ends, text.replaceAll(/^/gm, '\t'), `\ufeff${text}`, Buffer.from(`\ufeff${text}`, 'utf16le')])
        expect(signatureOf({ alg: 'EdDSA', key }), String(key)).toBe(expected)
    }
  }
})

it('a secret may be a JWK or a KeyObject', () => {
  const secret = createSecretKey(Buffer.alloc(32, 7))
  for (const key of [secret, secret.export({ format: 'jwk' })])
    expect(signatureOf({ alg: 'HS256', key })).toBe(signatureOf({ alg: 'HS256', key: '07'.repeat(32) }))
})

it('refuses a key that is damaged or made for something else', () => {
  const [object, pem, , jwk] = formats(generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey)
  for (const alg of ['HS256', 'ES256K', 'EdDSA'])
    for (const key of [object, pem, jwk]) expect(() => signatureOf({ alg, key })).toThrow('of type P-256')
  for (const key of [pem.slice(0, 70), { ...jwk, y: jwk.x }, { ...jwk, use: 'enc' }, { ...jwk, alg: 'ES384' }, {}, null])
    expect(() => signatureOf({ alg: 'ES256', key })).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
})

it('never takes a public key as a shared secret', () => {
  const all = formats(generateKeyPairSync('ed25519').publicKey)
  const [, , file, jwk] = all
  for (const key of [
    ...all,
    createSecretKey(file),
    file.toString('hex'),
    file.subarray(0, 60),
    Buffer.from(JSON.stringify({ keys: [jwk] })),
  ]) {
    expect(() => signatureOf({ alg: 'HS256', key })).toThrow(/is a public key|of type Ed25519/)
    expect(() => issue({ key: { alg: 'HS256', key } })).toThrow(/is a public key|of type Ed25519/)
  }
})

it('takes the usable keys of a key set', () => {
  const key = generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' })
  const others = [
    { kty: 'RSA', alg: 'RS256', n: 'AQAB', e: 'AQAB' },
    { ...key, use: 'enc' },
    { ...generateKeyPairSync('ed448').publicKey.export({ format: 'jwk' }), alg: 'EdDSA' },
    { kty: 'EC', crv: 'brainpoolP256r1', alg: 'ES256', x: 'AQAB', y: 'AQAB' },
    { kty: 'AKP', alg: 'EdDSA', pub: 'AQAB' },
  ]
  expect(jwtValidator({ keys: [...others, key] }).signature).toBe(signatureOf({ alg: 'EdDSA', key }))
  expect(() => jwtValidator({ keys: others })).toThrow('unsupported algorithms')
  expect(() => jwtValidator({ keys: [key, { ...key, x: 'AA' }] })).toThrow('not a readable key')
  expect(() => signatureOf({ kty: 'oct', k: 'A'.repeat(43) })).toThrow('without alg')
  expect(() => signatureOf({ alg: 'EdDSA', key: { keys: [key] } })).toThrow('is a key set')
})
