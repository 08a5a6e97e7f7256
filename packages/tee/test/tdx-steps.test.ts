import { type TdxCollateral, type TdxMeasurements, type TdxPolicy, verifyTdxQuote } from '@mosaik/tee'
import { describe, expect, it } from 'vitest'
import { newKey } from '../src/testing/der.ts'
import { createIntelMachine, createIntelVendor, type IntelChanges, type IntelRole } from '../src/testing/mock-intel.ts'
import { formatTimestamp } from '../src/wire/timestamps.ts'
import { refusalOf } from './vectors.ts'

// Each case fails exactly one verification step, and would pass without that step.

const NOW = Date.parse('2026-06-01T00:00:00Z')
const ISSUED = NOW - 86_400_000
const DAY = 86_400_000
const REPORT_DATA = new Uint8Array(64).fill(9)

interface Setting extends IntelChanges {
  readonly policy?: Partial<TdxPolicy>
  readonly measurements?: Partial<TdxMeasurements>
  /** Type of the body. Default 2. */
  readonly body?: 2 | 3 | 4
  readonly collateral?: (all: TdxCollateral) => TdxCollateral | undefined
  /** Changes the finished quote. */
  readonly after?: (quote: Uint8Array) => Uint8Array
}

const vendor = createIntelVendor(NOW)

function judge(setting: Setting): ReturnType<typeof verifyTdxQuote> {
  const machine = createIntelMachine(vendor, NOW, setting)
  const quote = machine.quote(REPORT_DATA, setting.measurements, setting.body)
  const collateral = machine.collateral(ISSUED)
  const policy = { measurements: 'any', roots: [vendor.root], ...setting.policy } as const
  return verifyTdxQuote(setting.after?.(quote) ?? quote, {
    collateral: setting.collateral === undefined ? collateral : setting.collateral(collateral),
    now: NOW,
    policy,
  })
}

function first<T>(items: readonly T[]): T {
  return items[0] as T
}

/** Returns the quote with one extra byte, and with these size fields increased by one. */
function grown(quote: Uint8Array, ...sizes: readonly number[]): Uint8Array {
  const bytes = Buffer.concat([quote, Uint8Array.of(0)])
  for (const at of sizes) bytes.writeUInt32LE(bytes.readUInt32LE(at) + 1, at)
  return bytes
}

type Row = readonly [step: string, reason: string, setting: Setting]

function rows(step: string, reason: string, settings: Readonly<Record<string, Setting>>): Row[] {
  return Object.entries(settings).map(([name, setting]) => [`${step}: ${name}`, reason, setting])
}

const certificate = (role: IntelRole, change: (fields: Parameters<NonNullable<IntelChanges['certificate']>>[0]) => void): Setting => ({
  certificate: (fields, one) => (one === role ? change(fields) : undefined),
})
const list = (role: string, change: (fields: Parameters<NonNullable<IntelChanges['list']>>[0]) => void): Setting => ({
  list: (fields, one) => (one === role ? change(fields) : undefined),
})
const write = (offset: number, ...bytes: readonly number[]): Setting => ({ quote: (quote) => quote.set(bytes, offset) })
const enclave = (offset: number, ...bytes: readonly number[]): Setting => ({ enclave: (report) => report.set(bytes, offset) })
const after = (offset: number, ...bytes: readonly number[]): Setting => ({ after: (quote) => (quote.set(bytes, offset), quote) })

/** Offsets in a quote of version 4. */
const BODY = 48
const SIGNATURES = BODY + 584 + 4
const CERTIFICATION = SIGNATURES + 128
const CERTIFICATES = CERTIFICATION + 6 + 384 + 64 + 2 + 32

const table: readonly Row[] = [
  ...rows('1 header', 'unsupported', {
    version: { body: 3, ...write(0, 6) },
    'type of the key': write(2, 3),
    'type of the TEE': write(4, 0),
    vendor: write(12, 0),
    'type of the body': { body: 3, ...write(BODY, 5) },
    certification: after(CERTIFICATION, 5),
    'kind of certificates': after(CERTIFICATES, 4),
  }),
  ...rows('2 lengths', 'malformed', {
    'a body of another size': { body: 3, ...write(BODY + 2, 0x89) },
    'more than 64 KiB': { after: (quote) => Uint8Array.from({ length: 65_537 }, (_, i) => quote[i] ?? 0) },
    'bytes behind the quote': { after: (quote) => Uint8Array.of(...quote, 0, 1) },
    'a hole in the signature data': { after: (quote) => grown(quote, SIGNATURES - 4) },
    'a hole in the certification': { after: (quote) => grown(quote, SIGNATURES - 4, CERTIFICATION + 2) },
    'an end inside': { after: (quote) => quote.subarray(0, -1) },
  }),
  ...rows('3 collateral', 'no-collateral', {
    'none at all': { collateral: () => undefined },
    'no list of machines': { collateral: (all) => ({ ...all, pckCrl: new Uint8Array() }) },
  }),
  ...rows('3 collateral', 'bad-collateral', {
    'too long': { collateral: (all) => ({ ...all, tcbInfoChain: all.tcbInfoChain + ' '.repeat(2 ** 20) }) },
    'no certificates': { collateral: (all) => ({ ...all, qeIdentityChain: 'none' }) },
  }),
  ...rows('4 chain', 'bad-certificate', {
    "the machine's signature": certificate('machine', (fields) => (fields.signer = newKey())),
    "the authority's signature": certificate('authority', (fields) => (fields.signer = newKey())),
    "the machine's name": certificate('machine', (fields) => (fields.subject = 'Intel SGX TCB Signing')),
    "the authority's name": {
      certificate: (fields, role) => {
        if (role === 'authority') fields.subject = 'Intel SGX Platform'
        if (role === 'machine') fields.issuer = 'Intel SGX Platform'
      },
      list: (fields, role) => void (role === 'authority' && (fields.issuer = 'Intel SGX Platform')),
    },
    'a machine that is an authority': certificate('machine', (fields) => (fields.isAuthority = true)),
    'that cannot be read': after(CERTIFICATES + 6, 1),
    'no machine': certificate('machine', (fields) => (fields.extensions = [])),
  }),
  ...rows('4 root', 'untrusted-root', {
    'another one': { policy: { roots: [createIntelVendor(NOW).root] } },
    "Intel's": { policy: { roots: undefined as never } },
  }),
  ...rows('4 times', 'expired-certificate', {
    'of the machine': certificate('machine', (fields) => (fields.notAfter = NOW)),
    'of the authority': certificate('authority', (fields) => (fields.notAfter = NOW)),
    'of the machine, later': certificate('machine', (fields) => (fields.notBefore = NOW + 1000)),
  }),
  ...rows('5 lists', 'bad-crl', {
    "name on the root's": list('root', (fields) => (fields.issuer = 'Somebody')),
    "name on the authority's": list('authority', (fields) => (fields.issuer = 'Somebody')),
    "signature of the root's": list('root', (fields) => (fields.signer = newKey())),
    "signature of the authority's": list('authority', (fields) => (fields.signer = newKey())),
  }),
  ...rows('5 times', 'stale-collateral', {
    "end of the root's": list('root', (fields) => (fields.nextUpdate = NOW)),
    "end of the authority's": list('authority', (fields) => (fields.nextUpdate = NOW)),
    "begin of the root's": list('root', (fields) => (fields.thisUpdate = NOW + 1000)),
    "begin of the authority's": list('authority', (fields) => (fields.thisUpdate = NOW + 1000)),
  }),
  ...rows('5 revocation', 'revoked', {
    'of the machine': {
      ...certificate('machine', (fields) => (fields.serial = 1000)),
      ...list('authority', (fields) => (fields.serials = [1, 1000])),
    },
    'of the authority': list('root', (fields) => (fields.serials = [2])),
    'of the TCB signer': list('root', (fields) => (fields.serials = [3])),
  }),
  ...rows('6 signer', 'bad-certificate', { name: certificate('signer', (fields) => (fields.subject = 'Intel SGX Signing')) }),
  ...rows('6 signer', 'expired-certificate', { times: certificate('signer', (fields) => (fields.notAfter = NOW)) }),
  ...rows('6 signed', 'bad-collateral', {
    'by another key': certificate('signer', (fields) => (fields.key = newKey())),
    'TCB info of SGX': { tcbInfo: (info) => (info.id = 'SGX') },
    'TCB info of version 2': { tcbInfo: (info) => (info.version = 2) },
    'identity of another enclave': { qeIdentity: (identity) => (identity.id = 'QE') },
    'identity of version 1': { qeIdentity: (identity) => (identity.version = 1) },
    'without a field': { tcbInfo: (info) => Reflect.deleteProperty(info, 'fmspc') },
    'with too few components': { tcbInfo: (info) => void first(info.tcbLevels).tcb.sgxtcbcomponents?.pop() },
    'with a machine type that is too short': { tcbInfo: (info) => (info.fmspc = '00A0') },
    'with an end that is no time': { tcbInfo: (info) => (info.nextUpdate = 'later') },
    'with advisories that are no list': { tcbInfo: (info) => Object.assign(first(info.tcbLevels), { advisoryIDs: 'INTEL-SA-1' }) },
    'with an unknown status': { tcbInfo: (info) => (first(info.tcbLevels).tcbStatus = 'Fine') },
  }),
  ...rows('6 times', 'stale-collateral', {
    'end of the TCB info': { tcbInfo: (info) => (info.nextUpdate = formatTimestamp(NOW)) },
    'end of the identity': { qeIdentity: (identity) => (identity.nextUpdate = formatTimestamp(NOW)) },
    'begin of the TCB info': { tcbInfo: (info) => (info.issueDate = formatTimestamp(NOW + DAY)) },
    'begin of the identity': { qeIdentity: (identity) => (identity.issueDate = formatTimestamp(NOW + DAY)) },
  }),
  ...rows('7 enclave', 'bad-signature', {
    'signed by another machine': certificate('machine', (fields) => (fields.key = newKey())),
    'another attestation key': enclave(320, 0, 0),
    'more than the hash of the key': enclave(383, 1),
  }),
  ...rows('7 identity', 'wrong-enclave', {
    MRSIGNER: enclave(128, 0),
    product: enclave(256, 1),
    MISCSELECT: enclave(16, 1),
    attributes: enclave(48, 0x13),
  }),
  ...rows('8 quote', 'bad-signature', { 'a changed body': after(BODY + 520, 0), 'a changed header': after(40, 1) }),
  ...rows('9 machine type', 'wrong-collateral', {
    FMSPC: { tcbInfo: (info) => (info.fmspc = '00A06D080001') },
    PCEID: { tcbInfo: (info) => (info.pceId = '0001') },
  }),
  ...rows('10 module', 'wrong-module', {
    'of unknown version': write(BODY + 1, 2),
    signer: write(BODY + 64, 1),
    attributes: write(BODY + 112, 1),
    'attributes that Intel allows': {
      ...write(BODY + 112, 1),
      tcbInfo: (info) => (first(info.tdxModuleIdentities).attributes = '0100000000000000'),
    },
    'signer, version 0': {
      quote: (quote) => void quote.fill(0, BODY + 1, BODY + 2).fill(1, BODY + 64, BODY + 65),
      tcbInfo: (info) => void first(info.tcbLevels).tcb.tdxtcbcomponents?.splice(1, 1, { svn: 0 }),
    },
  }),
  ...rows('11 levels', 'no-tcb-level', {
    'machine component': { tcbInfo: (info) => void first(info.tcbLevels).tcb.sgxtcbcomponents?.splice(15, 1, { svn: 6 }) },
    'provisioning enclave': { tcbInfo: (info) => (first(info.tcbLevels).tcb.pcesvn = 6) },
    'TDX component': write(BODY + 2, 4),
    'module of version 0': write(BODY + 1, 0),
    module: write(BODY, 4),
    'quoting enclave': enclave(258, 4),
    'module of today': { body: 3, ...write(BODY + 6 + 584, 4) },
  }),
  ...rows('12 status', 'tcb-status', {
    'of the machine': { tcbInfo: (info) => (first(info.tcbLevels).tcbStatus = 'OutOfDate') },
    'of the module': {
      tcbInfo: (info) => (first(first(info.tdxModuleIdentities).tcbLevels).tcbStatus = 'OutOfDate'),
    },
    'of the enclave': { qeIdentity: (identity) => (first(identity.tcbLevels).tcbStatus = 'OutOfDate') },
  }),
  ...rows('12 advisories', 'open-advisory', {
    'of an old machine': {
      policy: { allow: ['OutOfDate'], advisories: ['INTEL-SA-1'] },
      tcbInfo: (info) => Object.assign(first(info.tcbLevels), { tcbStatus: 'OutOfDate', advisoryIDs: ['INTEL-SA-2'] }),
    },
  }),
  ...rows('12 evaluation', 'old-evaluation', {
    'of the TCB info': { policy: { minEvaluation: 20 }, tcbInfo: (info) => (info.tcbEvaluationDataNumber = 19) },
    'of the identity': { policy: { minEvaluation: 20 }, qeIdentity: (identity) => (identity.tcbEvaluationDataNumber = 19) },
  }),
  ...rows('13 debug', 'debug', { DEBUG: write(BODY + 120, 1), profiling: write(BODY + 120, 0x20) }),
  ...rows('13 attributes', 'attributes', {
    'SEPT_VE_DISABLE off': write(BODY + 123, 0),
    migratable: write(BODY + 123, 0x30),
    PERFMON: write(BODY + 127, 0x80),
    'reserved bit': write(BODY + 121, 1),
    'XFAM without SSE': write(BODY + 128, 0xe5),
    'XFAM with an unknown bit': write(BODY + 131, 1),
    'service guest': { body: 3, ...write(BODY + 6 + 600, 1) },
    'first service guest': { body: 4, ...write(BODY + 6 + 648 + 81, 1) },
    'current service guest': { body: 4, ...write(BODY + 6 + 648 + 81 + 48 + 52, 1) },
  }),
  ...rows('14 registers', 'wrong-measurement', {
    one: { policy: { measurements: { rtmr1: 'ab'.repeat(48) } } },
    'one of two': { measurements: { mrtd: 'ab'.repeat(48) }, policy: { measurements: { mrtd: 'ab'.repeat(48), rtmr2: 'cd'.repeat(48) } } },
    'none of a list': { policy: { measurements: [{ mrtd: 'ab'.repeat(48) }, { mrtd: 'cd'.repeat(48) }] } },
  }),
]

describe('evidence in which one thing is wrong', () => {
  it.each(table)('%s: %s', (_, reason, setting) => {
    expect(refusalOf(() => judge(setting))).toMatchObject({ platform: 'tdx', reason })
  })
})

describe('evidence in which all is right', () => {
  it('passes, and says what is known', () => {
    const policy = { measurements: [{ rtmr0: '11'.repeat(48) }, { mrtd: 'AB'.repeat(48) }] }
    expect(judge({ measurements: { mrtd: 'ab'.repeat(48) }, policy })).toEqual({
      platform: 'tdx',
      measurements: expect.objectContaining({ mrtd: 'ab'.repeat(48), rtmr0: '00'.repeat(48) }),
      reportData: REPORT_DATA,
      status: 'UpToDate',
      tcbDate: ISSUED,
      advisories: [],
      evaluation: 20,
      fmspc: '00a06d080000',
      validUntil: ISSUED + 30 * DAY,
    })
  })

  it.each([3, 4] as const)('passes with a body of type %i', (body) => {
    expect(judge({ body }).status).toBe('UpToDate')
  })

  it.each<[string, number, Setting]>([
    ['the machine', NOW + 1000, certificate('machine', (fields) => (fields.notAfter = NOW + 1000))],
    ['the TCB signer', NOW + 2000, certificate('signer', (fields) => (fields.notAfter = NOW + 2000))],
    ["the root's list", NOW + 3000, list('root', (fields) => (fields.nextUpdate = NOW + 3000))],
    ["the authority's list", NOW + 4000, list('authority', (fields) => (fields.nextUpdate = NOW + 4000))],
    ['the TCB info', NOW + 5000, { tcbInfo: (info) => (info.nextUpdate = formatTimestamp(NOW + 5000)) }],
    ['the identity', NOW + 6000, { qeIdentity: (identity) => (identity.nextUpdate = formatTimestamp(NOW + 6000)) }],
  ])('is valid until the end of %s, if that is first', (_, end, setting) => {
    expect(judge(setting).validUntil).toBe(end)
  })
})

describe('what a policy allows', () => {
  const old: Setting = {
    tcbInfo: (info) => Object.assign(first(info.tcbLevels), { tcbStatus: 'OutOfDate', advisoryIDs: ['INTEL-SA-2', 'INTEL-SA-1'] }),
    qeIdentity: (identity) => (first(identity.tcbLevels).advisoryIDs = ['INTEL-SA-3', 'INTEL-SA-1']),
  }
  const advisories = ['INTEL-SA-1', 'INTEL-SA-2', 'INTEL-SA-3']

  it('a status, with any advisories or with some', () => {
    expect(refusalOf(() => judge(old))).toEqual({ platform: 'tdx', reason: 'tcb-status', status: 'OutOfDate', advisories })
    expect(judge({ ...old, policy: { allow: ['OutOfDate'] } })).toMatchObject({ status: 'OutOfDate', advisories })
    expect(judge({ ...old, policy: { allow: ['OutOfDate'], advisories } }).status).toBe('OutOfDate')
    const some = { allow: ['OutOfDate'], advisories: advisories.slice(1) } as const
    expect(refusalOf(() => judge({ ...old, policy: some }))).toMatchObject({ reason: 'open-advisory', status: 'OutOfDate', advisories })
  })

  it('never a revoked platform', () => {
    expect(() => judge({ policy: { allow: ['Revoked'] as never } })).toThrow('policy.allow[0] is "Revoked"')
    expect(refusalOf(() => judge({ tcbInfo: (info) => (first(info.tcbLevels).tcbStatus = 'Revoked') }))).toMatchObject({
      status: 'Revoked',
    })
  })

  it.each<[NonNullable<TdxPolicy['allow']>[number], Setting]>([
    ['debug', write(BODY + 120, 1)],
    ['sept-ve', write(BODY + 123, 0)],
    ['perfmon', write(BODY + 127, 0x80)],
    ['service-td', { body: 3, ...write(BODY + 6 + 600, 1) }],
    ['service-td', write(BODY + 123, 0x30)],
  ])('%s', (allowance, setting) => {
    expect(judge({ ...setting, policy: { allow: [allowance] } }).status).toBe('UpToDate')
  })

  it('a guest that would be fine after a restart', () => {
    const updated: Setting = {
      body: 3,
      ...write(BODY + 6, 4),
      tcbInfo: ({ tdxModuleIdentities }) => {
        const { tcbLevels } = first(tdxModuleIdentities)
        tcbLevels.push({ ...first(tcbLevels), tcb: { isvsvn: 3 }, tcbStatus: 'OutOfDate' })
      },
    }
    expect(refusalOf(() => judge(updated))).toMatchObject({ reason: 'tcb-status', status: 'TDRelaunchAdvised' })
    expect(judge({ ...updated, policy: { allow: ['TDRelaunchAdvised'] } }).status).toBe('TDRelaunchAdvised')
  })
})

describe('options that cannot be used', () => {
  const machine = createIntelMachine(vendor, NOW)

  it.each<[string, unknown]>([
    ['policy has no option "measurments"', { measurments: {} }],
    ['policy.measurements is missing', {}],
    ['policy.measurements names no register', { measurements: {} }],
    ['policy.measurements has no option "mrdt"', { measurements: { mrdt: 'ab' } }],
    ['policy.measurements.mrtd is "ab"', { measurements: { mrtd: 'ab' } }],
    ['policy.measurements.mrtd is undefined', { measurements: { mrtd: undefined } }],
    ['policy.measurements is "0 items"', { measurements: [] }],
    ['policy.allow[0] is "outofdate"', { measurements: 'any', allow: ['outofdate'] }],
    ['policy.minEvaluation is -1', { measurements: 'any', minEvaluation: -1 }],
    ['roots[0] is not a certificate', { measurements: 'any', roots: [new Uint8Array(3)] }],
  ])('%s', (message, policy) => {
    const options = { collateral: machine.collateral(ISSUED), now: NOW, policy: policy as TdxPolicy }
    const expected = { code: 'ERR_INVALID_OPTION', message: expect.stringContaining(message) as string }
    expect(() => verifyTdxQuote(machine.quote(REPORT_DATA), options)).toThrow(expect.objectContaining(expected))
  })
})
