import { inspectEvidence, verifyTdxQuote } from '@mosaik/tee'
import type { TdxCollateral, TdxPolicy } from '@mosaik/tee'
import { describe, expect, it } from 'vitest'
import { refusalOf, tdxCollateral, vector } from './vectors.ts'

// Quotes of real machines, each verified as of a time when it was current.

interface Case {
  readonly name?: string
  readonly quote: string
  /** Number of bytes of the file to verify. Default: all. */
  readonly length?: number
  readonly collateral: string
  readonly at: string
  readonly policy?: Omit<TdxPolicy, 'measurements'>
  /** `UpToDate`, or the reason for the refusal. */
  readonly verdict: string
}

const cases: readonly Case[] = [
  { quote: 'phala-v4-uptodate', collateral: 'phala-v4-uptodate', at: '2025-07-18T00:00:00Z', verdict: 'UpToDate' },
  {
    name: 'padded to 8 000 bytes',
    quote: 'fb-dcap-v4-uptodate',
    collateral: 'fb-dcap-v4-uptodate',
    at: '2026-02-01T00:00:00Z',
    verdict: 'UpToDate',
  },
  { name: 'Google Cloud', quote: 'fb-gcp-v4-uptodate', collateral: 'fb-gcp-v4-uptodate', at: '2026-07-10T00:00:00Z', verdict: 'UpToDate' },
  { name: 'version 5, TDX 1.5', quote: 'go-v5', collateral: 'phala-v5-nolevel', at: '2026-03-01T00:00:00Z', verdict: 'UpToDate' },
  { name: 'old firmware', quote: 'gcp-cos113', collateral: 'fb-dcap-v4-uptodate', at: '2026-02-01T00:00:00Z', verdict: 'tcb-status' },
  {
    name: 'old firmware, allowed',
    quote: 'gcp-cos113',
    collateral: 'fb-dcap-v4-uptodate',
    at: '2026-02-01T00:00:00Z',
    policy: { allow: ['OutOfDate'] },
    verdict: 'OutOfDate',
  },
  { name: 'Azure', quote: 'coco-azure-v4-noseptve', collateral: 'fb-dcap-v4-uptodate', at: '2026-02-01T00:00:00Z', verdict: 'tcb-status' },
  {
    name: 'Azure, old firmware allowed: SEPT_VE_DISABLE is off',
    quote: 'coco-azure-v4-noseptve',
    collateral: 'fb-dcap-v4-uptodate',
    at: '2026-02-01T00:00:00Z',
    policy: { allow: ['OutOfDate'] },
    verdict: 'attributes',
  },
  { name: 'a guest that is debugged', quote: 'coco-v4-debug', collateral: 'go-50806f-2023', at: '2023-07-01T00:00:00Z', verdict: 'debug' },
  {
    name: 'pre-production',
    quote: 'go-v4-nolevel-noseptve',
    length: 4935,
    collateral: 'go-50806f-2023',
    at: '2023-07-01T00:00:00Z',
    verdict: 'no-tcb-level',
  },
  {
    name: 'the same with the text that stands behind it',
    quote: 'go-v4-nolevel-noseptve',
    collateral: 'go-50806f-2023',
    at: '2023-07-01T00:00:00Z',
    verdict: 'malformed',
  },
  { quote: 'phala-v5-nolevel', collateral: 'phala-v5-nolevel', at: '2026-03-01T00:00:00Z', verdict: 'no-tcb-level' },
  { quote: 'fb-azure-v5-nolevel', collateral: 'fb-azure-v5-nolevel', at: '2026-02-18T11:29:16Z', verdict: 'no-tcb-level' },
  {
    name: 'with a service guest',
    quote: 'coco-v5-servicetd',
    collateral: 'phala-v5-nolevel',
    at: '2026-03-01T00:00:00Z',
    verdict: 'no-tcb-level',
  },
  {
    name: 'collateral has ended',
    quote: 'phala-v4-uptodate',
    collateral: 'phala-v4-uptodate',
    at: '2025-07-20T00:00:00Z',
    verdict: 'stale-collateral',
  },
  {
    name: 'collateral of later',
    quote: 'phala-v4-uptodate',
    collateral: 'phala-v4-uptodate',
    at: '2025-06-18T00:00:00Z',
    verdict: 'stale-collateral',
  },
  {
    name: 'only the list of machines has ended',
    quote: 'phala-v4-uptodate',
    collateral: 'phala-v4-uptodate',
    at: '2025-07-19T10:05:00Z',
    verdict: 'stale-collateral',
  },
  {
    name: 'of another machine',
    quote: 'phala-v4-uptodate',
    collateral: 'fb-dcap-v4-uptodate',
    at: '2026-02-01T00:00:00Z',
    verdict: 'wrong-collateral',
  },
  {
    name: 'another root',
    quote: 'phala-v4-uptodate',
    collateral: 'phala-v4-uptodate',
    at: '2025-07-18T00:00:00Z',
    policy: { roots: [vector('tdx/intel-sample.root.der')] },
    verdict: 'untrusted-root',
  },
  {
    name: "Intel's sample, without its root",
    quote: 'intel-sample',
    collateral: 'intel-sample',
    at: '2026-02-01T00:00:00Z',
    verdict: 'untrusted-root',
  },
  {
    name: "Intel's sample: certificates as DER, no authentication data, no real enclave",
    quote: 'intel-sample',
    collateral: 'intel-sample',
    at: '2026-02-01T00:00:00Z',
    policy: { roots: [vector('tdx/intel-sample.root.der')] },
    verdict: 'wrong-enclave',
  },
]

it.each(cases.map((one) => [`${one.quote}${one.name === undefined ? '' : ` (${one.name})`}: ${one.verdict}`, one] as const))(
  '%s',
  (_, one) => {
    const policy = { measurements: 'any', ...one.policy } as const
    const judge = (): unknown =>
      verifyTdxQuote(vector(`tdx/${one.quote}.quote`).subarray(0, one.length), {
        collateral: tdxCollateral(one.collateral),
        now: Date.parse(one.at),
        policy,
      })
    if (/^[A-Z]/.test(one.verdict)) expect(judge()).toMatchObject({ platform: 'tdx', status: one.verdict })
    else expect(refusalOf(judge)).toMatchObject({ platform: 'tdx', reason: one.verdict })
  },
)

describe('one changed byte', () => {
  const quote = vector('tdx/phala-v4-uptodate.quote')
  const collateral = tdxCollateral('phala-v4-uptodate')
  const verdictOf = (bytes: Uint8Array, changed: Partial<TdxCollateral> = {}): unknown =>
    refusalOf(() => verifyTdxQuote(bytes, { collateral: { ...collateral, ...changed }, now: Date.parse('2025-07-18T00:00:00Z') }))

  it.each([
    ['MRTD', 190, 'bad-signature'],
    ['report data', 568, 'bad-signature'],
    ['signature', 640, 'bad-signature'],
    ['attestation key', 700, 'bad-signature'],
    ['report of the enclave', 775, 'bad-signature'],
    ['authentication data', 1220, 'bad-signature'],
  ])('of the quote: %s', (_, position, reason) => {
    const bytes = Uint8Array.from(quote)
    bytes[position] = (bytes[position] ?? 0) ^ 1
    expect(verdictOf(bytes)).toMatchObject({ reason })
  })

  it('or a few more, or less', () => {
    expect(verdictOf(Uint8Array.of(...quote, ...Buffer.from('junk')))).toMatchObject({ reason: 'malformed' })
    expect(verdictOf(quote.subarray(0, 4935))).toMatchObject({ reason: 'malformed' })
    expect(verdictOf(quote.subarray(0, 4936))).toBeUndefined()
  })

  const { pckCrl, rootCrl } = collateral
  it.each<[string, Partial<TdxCollateral>, string]>([
    ['garbage for a list', { pckCrl: Uint8Array.of(0) }, 'bad-crl'],
    ['no lists', { pckCrl: new Uint8Array(), rootCrl: new Uint8Array() }, 'no-collateral'],
    ['the signature of a list', { pckCrl: pckCrl.with(-1, (pckCrl.at(-1) ?? 0) ^ 1) }, 'bad-crl'],
    ["the root's list for both", { pckCrl: rootCrl }, 'bad-crl'],
    ['bytes behind a list', { pckCrl: Uint8Array.of(...pckCrl, 0) }, 'bad-crl'],
    ['TCB info', { tcbInfo: collateral.tcbInfo.replace('"UpToDate"', '"OutOfDate"') }, 'bad-collateral'],
    ['QE identity', { qeIdentity: collateral.qeIdentity.replace('"isvprodid":2', '"isvprodid":3') }, 'bad-collateral'],
  ])('of the collateral: %s', (_, changed, reason) => {
    expect(verdictOf(quote, changed)).toMatchObject({ reason })
  })
})

it('tells what a quote says, verified or not', () => {
  const inspection = inspectEvidence(vector('tdx/coco-v4-6.quote'))
  expect(inspection).toMatchObject({ platform: 'tdx', version: 4, debug: false, fmspc: '00a06d080000' })
  expect(inspectEvidence(vector('tdx/phala-v4-uptodate.quote')).measurements).toMatchObject({
    mrtd: expect.stringMatching(/^91eb2b44[0-9a-f]{88}$/) as string,
  })
  expect(inspectEvidence(vector('tdx/coco-v4-debug.quote')).debug).toBe(true)
})
