import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { generateSecretKey, MosaikError, peerIdOf, uniqueId } from '@mosaik/core'
import { inspectEvidence, readTeeTicket, verifyCcaToken, verifySnpReport, verifyTdxQuote } from '@mosaik/tee'
import { createTeeTicket } from '../src/ticket.ts'
import type { TdxCollateral } from '@mosaik/tee'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { latencyBound } from '../../../tools/test/time.ts'
import { der } from '../src/testing/der.ts'
import { readCertificateTable } from '../src/wire/certificate-table.ts'
import { refusalOf, tdxCollateral, vector } from './vectors.ts'

// Any invalid input must be refused with a reason, in bounded time. No other error may be thrown.

const quote = vector('tdx/phala-v4-uptodate.quote')
const collateral = tdxCollateral('phala-v4-uptodate')
const NOW = Date.parse('2025-07-18T00:00:00Z')
const CERTIFICATES = 636 + 128 + 6 + 384 + 64 + 34 + 6

type Edit = readonly [at: number, removed: number, added: Uint8Array]

/** A few random edits at any position, most of them small. */
const edits: fc.Arbitrary<readonly Edit[]> = fc.array(
  fc.tuple(fc.double({ min: 0, max: 1, noNaN: true }), fc.nat(3), fc.uint8Array({ maxLength: 4 })),
  { minLength: 1, maxLength: 4 },
)

function edited(bytes: Uint8Array, changes: readonly Edit[]): Uint8Array {
  return changes.reduce<Buffer>((result, [at, removed, added]) => {
    const start = Math.floor(at * result.length)
    return Buffer.concat([result.subarray(0, start), added, result.subarray(start + removed)])
  }, Buffer.from(bytes))
}

function passesOrIsRefused(run: () => unknown): void {
  try {
    run()
  } catch (error) {
    if (!MosaikError.is(error, 'ERR_ATTESTATION')) throw error
    expect(error.value).toMatchObject({ reason: expect.stringMatching(/^[a-z-]+$/) as string })
  }
}

it('an edited quote', async () => {
  const run = (bytes: Uint8Array): void => {
    passesOrIsRefused(() => inspectEvidence(bytes))
    passesOrIsRefused(() => verifyTdxQuote(bytes, { collateral, now: NOW }))
  }
  await fc.assert(fc.property(edits, (changes) => run(edited(quote, changes))))
  // Certificates are text, in which most edits change nothing that is signed.
  await fc.assert(
    fc.property(edits, (changes) => run(Buffer.concat([quote.subarray(0, CERTIFICATES), edited(quote.subarray(CERTIFICATES), changes)]))),
  )
})

it('any bytes', async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 2000 }), (bytes) => passesOrIsRefused(() => inspectEvidence(bytes))))
})

it('an edited report of SNP, with edited certificates', async () => {
  const report = vector('snp/coco-milan.report')
  const [key, chain] = [vector('snp/coco-milan.vcek.der'), vector('snp/amd-milan.ask-ark-asvk.pem')]
  const policy = { measurements: 'any', allow: ['no-crl'] } as const
  const judge = (bytes: Uint8Array, part: Uint8Array, pem: Uint8Array): void => {
    const given = { key: part, chain: Buffer.from(pem).toString() }
    passesOrIsRefused(() => verifySnpReport(bytes, { collateral: given, now: NOW, policy }))
  }
  await fc.assert(
    fc.property(fc.nat(2), edits, fc.nat(report.length - 1), (which, changes, at) => {
      if (which === 0) judge(report.with(at, (report[at] ?? 0) ^ 0x55), key, chain)
      else judge(report, which === 1 ? edited(key, changes) : key, which === 2 ? edited(chain, changes) : chain)
    }),
  )
})

it('an edited token of CCA', async () => {
  const token = vector('cca/veraison-tf-rmm.cbor')
  const policy = { measurements: 'any', keys: [{ key: Buffer.from(vector('cca/veraison-tf-rmm.platform-pub.pem')).toString() }] } as const
  await fc.assert(fc.property(edits, (changes) => passesOrIsRefused(() => verifyCcaToken(edited(token, changes), { policy }))))
})

it('an edited ticket, compressed and not', async () => {
  const claims = { peerId: peerIdOf(generateSecretKey()), networkId: uniqueId('hostile'), quotedAt: NOW, expiresAt: NOW + 1000 }
  const { data } = createTeeTicket(claims, { platform: 'tdx', report: quote }, collateral)
  const content = zstdDecompressSync(data)
  await fc.assert(fc.property(edits, (changes) => passesOrIsRefused(() => readTeeTicket(edited(data, changes)))))
  await fc.assert(fc.property(edits, (changes) => passesOrIsRefused(() => readTeeTicket(zstdCompressSync(edited(content, changes))))))
})

it('the certificates that a host gives its guest', async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (table) => passesOrIsRefused(() => readCertificateTable(table))))
})

it('edited collateral', async () => {
  const parts = Object.keys(collateral) as (keyof TdxCollateral)[]
  await fc.assert(
    fc.property(fc.constantFrom(...parts), edits, (part, changes) => {
      const value = collateral[part]
      const changed = typeof value === 'string' ? Buffer.from(edited(Buffer.from(value), changes)).toString() : edited(value, changes)
      passesOrIsRefused(() => verifyTdxQuote(quote, { collateral: { ...collateral, [part]: changed }, now: NOW }))
    }),
  )
})

it.each<[string, Uint8Array]>([
  ['a deep one', Array.from({ length: 3000 }).reduce<Uint8Array>((inner) => der(0x30, inner), new Uint8Array())],
  [
    'a wide one',
    der(
      0x30,
      new Uint8Array(60_000).map((_, i) => (i % 2 === 0 ? 5 : 0)),
    ),
  ],
  ['open-ended ones', new Uint8Array(60_000).map((_, i) => (i % 2 === 0 ? 0x30 : 0x80))],
])('a value for a revocation list that costs more to read than to send: %s', (_, pckCrl) => {
  const before = process.cpuUsage()
  expect(refusalOf(() => verifyTdxQuote(quote, { collateral: { ...collateral, pckCrl }, now: NOW }))).toMatchObject({ reason: 'bad-crl' })
  latencyBound(process.cpuUsage(before).user / 1_000, 500)
})
