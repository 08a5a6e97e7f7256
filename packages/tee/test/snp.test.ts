import { inspectEvidence, verifySnpReport } from '@mosaik/tee'
import type { SnpCollateral, SnpPolicy } from '@mosaik/tee'
import { describe, expect, it } from 'vitest'
import { checkSnpPolicy } from '../src/logic/policy.ts'
import { readCertificate } from '../src/pki/certificate.ts'
import { snpChipOf } from '../src/pki/extensions.ts'
import { verifySnpWithRules } from '../src/snp.ts'
import { newKey } from '../src/testing/der.ts'
import { createAmdMachine, createAmdVendor } from '../src/testing/mock-amd.ts'
import type { AmdChanges, AmdRole } from '../src/testing/mock-amd.ts'
import { refusalOf, vector } from './vectors.ts'

describe('reports of real chips', () => {
  const chain = Buffer.from(vector('snp/amd-milan.ask-ark-asvk.pem')).toString()
  const hexReport = Buffer.from(Buffer.from(vector('snp/virtee-milan.report.hex')).toString().trim(), 'hex')
  const judge = (report: Uint8Array, key: string, policy: Partial<SnpPolicy> = {}, at = '2025-06-01T00:00:00Z') =>
    verifySnpReport(report, {
      collateral: { key: vector(`snp/${key}.der`), chain },
      now: Date.parse(at),
      policy: { measurements: 'any', allow: ['no-crl'], ...policy },
    })

  it('pass', () => {
    expect(judge(vector('snp/coco-milan.report'), 'coco-milan.vcek')).toMatchObject({
      product: 'Milan',
      signer: 'vcek',
      tcb: { bootloader: 3, microcode: 115 },
    })
    expect(judge(hexReport, 'virtee-milan.vcek')).toMatchObject({ vmpl: 0 })
    expect(judge(vector('snp/coco-milan-vlek.report'), 'coco-milan-vlek', { vmpl: 1 })).toMatchObject({
      signer: 'vlek',
      vmpl: 1,
      chipId: '00'.repeat(64),
    })
  })

  it.each<[string, string, string, Partial<SnpPolicy>?, string?]>([
    ['attributes', 'coco-milan-vlek', 'coco-milan-vlek'],
    ['expired-certificate', 'coco-milan-vlek', 'coco-milan-vlek', { vmpl: 1 }, '2025-12-11T00:00:00Z'],
    ['debug', 'go-milan-debugpolicy', 'go-milan-debugpolicy.vcek'],
    ['bad-certificate', 'coco-milan', 'coco-invalid-legacy.vcek'],
    ['bad-certificate', 'coco-milan', 'coco-invalid-new.vcek'],
    ['bad-signature', 'coco-milan', 'virtee-milan.vcek'],
    ['no-collateral', 'coco-milan', 'coco-milan.vcek', { allow: [] }],
  ])('are refused (%s): %s with %s', (reason, report, key, policy, at) => {
    expect(refusalOf(() => judge(vector(`snp/${report}.report`), key, policy, at))).toEqual({ platform: 'snp', reason })
  })

  it('of Turin will have certificates with one version more, and shorter ids', () => {
    const certificate = readCertificate(vector('snp/virtee-turin.vcek.der'))
    const chip = certificate === undefined ? undefined : snpChipOf(certificate)
    expect([typeof chip?.tcb.fmc, chip?.chipId?.length]).toEqual(['number', 8])
  })
})

const NOW = Date.parse('2026-06-01T00:00:00Z')
const ISSUED = NOW - 86_400_000
const vendor = createAmdVendor(NOW)

interface Setting extends AmdChanges {
  readonly policy?: Partial<SnpPolicy>
  readonly collateral?: (collateral: Required<SnpCollateral>) => SnpCollateral | undefined
}

function judge(setting: Setting): ReturnType<typeof verifySnpReport> {
  const machine = createAmdMachine(vendor, NOW, setting)
  const collateral = machine.collateral(ISSUED)
  const given = setting.collateral === undefined ? collateral : setting.collateral(collateral)
  const policy = { measurements: 'any', roots: [vendor.root], ...setting.policy } as const
  return verifySnpReport(machine.report(new Uint8Array(64).fill(9)), { collateral: given, now: NOW, policy })
}

const write = (offset: number, ...bytes: readonly number[]): Setting => ({ report: (report) => report.set(bytes, offset) })
const certificate = (role: AmdRole, change: (fields: Parameters<NonNullable<AmdChanges['certificate']>>[0]) => void): Setting => ({
  certificate: (fields, one) => (one === role ? change(fields) : undefined),
})

it('a report of version 6 is verified like one of version 5', () => {
  expect(judge(write(0, 6)).measurements).toEqual(judge(write(0, 5)).measurements)
})

it.each([0x00, 0x11, 0x12, 0x1f])('model %d of family 1Ah is a Turin', (model) => {
  const report = createAmdMachine(vendor, NOW, write(0x188, 0x1a, model)).report(new Uint8Array(64))
  expect(inspectEvidence(report)).toMatchObject({ product: 'Turin', tcb: { fmc: expect.any(Number) } })
})

// Each case fails exactly one verification step, and would pass without that step.
const table: readonly (readonly [step: string, reason: string, setting: Setting])[] = [
  ['version', 'unsupported', write(0, 7)],
  ['model', 'unsupported', write(0x188, 0x1a, 0x20)],
  ['kind of signature', 'unsupported', write(0x34, 2)],
  ['kind of signer', 'unsupported', write(0x48, 7 << 2)],
  ['product', 'unsupported', write(0x188, 0x1b)],
  ['no collateral', 'no-collateral', { collateral: () => undefined }],
  ['no list', 'no-collateral', { collateral: ({ key, chain }) => ({ key, chain }) }],
  ['no chain', 'bad-collateral', { collateral: ({ key }) => ({ key, chain: 'chain' }) }],
  ['no key', 'bad-collateral', { collateral: ({ chain }) => ({ key: new Uint8Array(3), chain }) }],
  ['list that is none', 'bad-crl', { collateral: ({ key, chain }) => ({ key, chain, crl: new Uint8Array(3) }) }],
  ['root', 'untrusted-root', { policy: { roots: [createAmdVendor(NOW).root] } }],
  ['signature of the key', 'bad-certificate', certificate('machine', (fields) => (fields.signer = newKey()))],
  ['name of the key', 'no-collateral', certificate('machine', (fields) => (fields.subject = 'SEV-KEY'))],
  ['another kind of key', 'bad-certificate', certificate('machine', (fields) => (fields.subject = 'SEV-VLEK'))],
  ['authority of another product', 'bad-certificate', write(0x188, 0x1a)],
  ['end of the key', 'expired-certificate', certificate('machine', (fields) => (fields.notAfter = NOW))],
  ['signature of the list', 'bad-crl', { list: (fields) => (fields.signer = newKey()) }],
  ['end of the list', 'stale-collateral', { list: (fields) => (fields.nextUpdate = NOW) }],
  ['revoked authority', 'revoked', { list: (fields) => (fields.serials = [2]) }],
  ['signature of the report', 'bad-signature', certificate('machine', (fields) => (fields.key = newKey('P-384')))],
  ['other firmware', 'wrong-collateral', write(0x180, 5)],
  ['other chip', 'wrong-collateral', write(0x1a0, 1, 2, 3, 4)],
  ['no chip', 'bad-certificate', certificate('machine', (fields) => (fields.extensions = []))],
  ['debug', 'debug', write(0x0a, 0x0b)],
  ['migration', 'attributes', write(0x0a, 0x07)],
  ['VMPL', 'attributes', write(0x30, 1)],
  ['reported TCB', 'old-tcb', { policy: { minTcb: { snp: 25 } } }],
  ['committed TCB', 'old-tcb', { ...write(0x1e6, 23), policy: { minTcb: { snp: 24 } } }],
  ['registers', 'wrong-measurement', { policy: { measurements: { measurement: 'ab'.repeat(48) } } }],
]

it.each(table)('a report in which one thing is wrong is refused: %s (%s)', (_, reason, setting) => {
  expect(refusalOf(() => judge(setting))).toEqual({ platform: 'snp', reason })
})

it('a report of another length, or with a signature beyond the curve, is malformed', () => {
  const report = vector('snp/coco-milan.report')
  expect(refusalOf(() => verifySnpReport(report.subarray(1), { collateral: undefined, now: NOW }))).toMatchObject({ reason: 'malformed' })
  expect(refusalOf(() => verifySnpReport(report.with(0x2a0 + 71, 1), { collateral: undefined, now: NOW }))).toMatchObject({
    reason: 'malformed',
  })
})

it.each<[string, Setting]>([
  ['debug', write(0x0a, 0x0b)],
  ['migration', write(0x0a, 0x07)],
  ['no-crl', { collateral: ({ key, chain }) => ({ key, chain }) }],
])('a policy can allow %s', (allowance, setting) => {
  expect(judge({ ...setting, policy: { allow: [allowance as 'debug'] } }).product).toBe('Milan')
})

it('collateral for another chip does no harm beside the right one', () => {
  const [machine, other] = [createAmdMachine(vendor, NOW), createAmdMachine(vendor, NOW)]
  const report = machine.report(new Uint8Array(64))
  const rules = checkSnpPolicy('policy', { measurements: 'any', roots: [vendor.root] })
  const given = [other.collateral(ISSUED), machine.collateral(ISSUED)]
  expect(verifySnpWithRules({ platform: 'snp', report }, given, NOW, rules).product).toBe('Milan')
  expect(refusalOf(() => verifySnpWithRules({ platform: 'snp', report }, given.slice(0, 1), NOW, rules))).toMatchObject({
    reason: 'bad-signature',
  })
})

it('a chip id may be masked', () => {
  expect(judge({ report: (report) => void report.fill(0, 0x1a0, 0x1e0) }).chipId).toBe('00'.repeat(64))
})

it('reports can be inspected', () => {
  expect(inspectEvidence(vector('snp/go-milan-debugpolicy.report'))).toMatchObject({
    platform: 'snp',
    version: 2,
    debug: true,
    product: undefined,
  })
})
