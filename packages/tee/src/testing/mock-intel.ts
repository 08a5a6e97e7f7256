import { createPublicKey, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { systemPrng } from '@mosaik/core/system'
import { sha256 } from '../pki/signature.ts'
import type { TdxCollateral, TdxMeasurements } from '../types.ts'
import { integer, newKey, octets, oid, pem, sequence, writeCertificate, writeList } from './der.ts'
import type { CertificateFields, ListFields } from './der.ts'
import { ENCLAVE_PRODUCT, ENCLAVE_SIGNER, FMSPC, MODULE_VERSION, PCE_ID, qeIdentityJson, SVN, tcbInfoJson } from './intel-json.ts'
import type { QeIdentityJson, TcbInfoJson } from './intel-json.ts'

/** The mock vendor's keys and root certificate. Processes that share them produce quotes with the same root. */
export interface IntelVendor {
  readonly root: Uint8Array
  readonly keys: Readonly<Record<'root' | 'authority' | 'signer', KeyObject>>
}

export type IntelRole = 'root' | 'authority' | 'machine' | 'signer'

/** Functions that modify data before it is signed, so that all signatures remain valid. */
export interface IntelChanges {
  readonly certificate?: (fields: CertificateFields, role: IntelRole) => void
  readonly list?: (fields: ListFields, role: 'root' | 'authority') => void
  readonly tcbInfo?: (info: TcbInfoJson) => void
  readonly qeIdentity?: (identity: QeIdentityJson) => void
  /** Modifies the report of the quoting enclave. */
  readonly enclave?: (report: Buffer) => void
  /** Modifies the header and body of the quote. */
  readonly quote?: (bytes: Buffer) => void
}

/** A mock TDX machine, certified by the mock vendor. */
export interface IntelMachine {
  quote(reportData: Uint8Array, measurements?: Partial<TdxMeasurements>, body?: 2 | 3 | 4): Uint8Array
  /** Returns collateral as the vendor's service would, valid for 30 days from `issued`. */
  collateral(issued: number): TdxCollateral
  /** Adds this machine to all later revocation lists. */
  revoke(): void
}

const DAY = 86_400_000
const YEAR = 365 * DAY
const COLLATERAL_LASTS = 30 * DAY
const NAMES: Readonly<Record<IntelRole, string>> = {
  root: 'Intel SGX Root CA',
  authority: 'Intel SGX PCK Platform CA',
  machine: 'Intel SGX PCK Certificate',
  signer: 'Intel SGX TCB Signing',
}
const SERIALS = { root: 1, authority: 2, signer: 3 } as const
const SGX = '1.2.840.113741.1.13.1'
const BODY_BYTES = { 2: 584, 3: 648, 4: 885 } as const
/** Offsets of the registers in a quote's body. */
const OFFSETS: Readonly<Record<keyof TdxMeasurements, number>> = {
  mrSeam: 16,
  mrtd: 136,
  mrConfigId: 184,
  mrOwner: 232,
  mrOwnerConfig: 280,
  rtmr0: 328,
  rtmr1: 376,
  rtmr2: 424,
  rtmr3: 472,
}

export function createIntelVendor(now: number, changes: IntelChanges = {}): IntelVendor {
  const keys = { root: newKey(), authority: newKey(), signer: newKey() }
  return { root: certify('root', keys.root, keys.root, now, { changes }), keys }
}

export function createIntelMachine(vendor: IntelVendor, now: number, changes: IntelChanges = {}): IntelMachine {
  const { keys } = vendor
  const machineKey = newKey()
  const serial = systemPrng.uint32()
  const chain = [
    certify('machine', machineKey, keys.authority, now, { changes, serial }),
    certify('authority', keys.authority, keys.root, now, { changes }),
    vendor.root,
  ]
  const signerChain = pem(certify('signer', keys.signer, keys.root, now, { changes })) + pem(vendor.root)
  const serials: Record<'root' | 'authority', number[]> = { root: [], authority: [] }
  const list = (role: 'root' | 'authority', issued: number): Uint8Array => {
    const dates = { thisUpdate: issued, nextUpdate: issued + COLLATERAL_LASTS }
    const fields = { issuer: NAMES[role], ...dates, serials: [...serials[role]], signer: keys[role] }
    changes.list?.(fields, role)
    return writeList(fields)
  }
  return {
    quote: (reportData, measurements = {}, body = 2) => {
      const certificates = Buffer.from(chain.map(pem).join(''))
      return writeQuote(reportData, measurements, body, { machineKey, certificates, changes })
    },
    collateral: (issued) => {
      const [info, identity] = [tcbInfoJson(issued, issued + COLLATERAL_LASTS), qeIdentityJson(issued, issued + COLLATERAL_LASTS)]
      changes.tcbInfo?.(info)
      changes.qeIdentity?.(identity)
      return {
        tcbInfo: signedBody('tcbInfo', info, keys.signer),
        tcbInfoChain: signerChain,
        qeIdentity: signedBody('enclaveIdentity', identity, keys.signer),
        qeIdentityChain: signerChain,
        pckCrl: list('authority', issued),
        pckCrlChain: chain.slice(1).map(pem).join(''),
        rootCrl: list('root', issued),
      }
    },
    revoke: () => void serials.authority.push(serial),
  }
}

function certify(
  role: IntelRole,
  key: KeyObject,
  signer: KeyObject,
  now: number,
  { changes, serial = SERIALS[role as 'root'] }: { readonly changes: IntelChanges; readonly serial?: number },
): Uint8Array {
  const fields: CertificateFields = {
    subject: NAMES[role],
    issuer: role === 'machine' ? NAMES.authority : NAMES.root,
    serial,
    notBefore: now - YEAR,
    notAfter: now + 20 * YEAR,
    isAuthority: role === 'root' || role === 'authority',
    key,
    signer,
    extensions: role === 'machine' ? [[SGX, machineExtension()]] : [],
  }
  changes.certificate?.(fields, role)
  return writeCertificate(fields)
}

function machineExtension(): Uint8Array {
  const svns = Array.from({ length: 17 }, (_, i) => sequence(oid(`${SGX}.2.${i + 1}`), integer(SVN)))
  return sequence(
    sequence(oid(`${SGX}.2`), sequence(...svns)),
    sequence(oid(`${SGX}.3`), octets(Buffer.from(PCE_ID, 'hex'))),
    sequence(oid(`${SGX}.4`), octets(Buffer.from(FMSPC, 'hex'))),
  )
}

function signedBody(name: string, value: object, key: KeyObject): string {
  const text = JSON.stringify(value)
  return `{"${name}":${text},"signature":"${rawSignature(Buffer.from(text), key).toString('hex')}"}`
}

function rawSignature(bytes: Uint8Array, key: KeyObject): Buffer {
  return sign('sha256', bytes, { key, dsaEncoding: 'ieee-p1363' })
}

function writeQuote(
  reportData: Uint8Array,
  measurements: Partial<TdxMeasurements>,
  body: 2 | 3 | 4,
  { machineKey, certificates, changes }: { machineKey: KeyObject; certificates: Buffer; changes: IntelChanges },
): Uint8Array {
  const signed = Buffer.concat([header(body), tdReport(reportData, measurements, BODY_BYTES[body])])
  changes.quote?.(signed)
  const attestationKey = newKey()
  const { x = '', y = '' } = createPublicKey(attestationKey).export({ format: 'jwk' })
  const point = Buffer.concat([Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')])
  const authData = Buffer.alloc(32, 7)
  const enclave = enclaveReport(sha256(point, authData))
  changes.enclave?.(enclave)
  const certification = Buffer.concat([
    enclave,
    rawSignature(enclave, machineKey),
    uint(2, authData.length),
    authData,
    uint(2, 5),
    uint(4, certificates.length),
    certificates,
  ])
  const signatures = Buffer.concat([rawSignature(signed, attestationKey), point, uint(2, 6), uint(4, certification.length), certification])
  return Uint8Array.from(Buffer.concat([signed, uint(4, signatures.length), signatures]))
}

/**
 * Encodes a quote's header. `body` is the type of the quote's body. Type 2 (TDX 1.0) gets a version 4 header. The other
 * types get a version 5 header, which is followed by the body's type and size.
 */
function header(body: 2 | 3 | 4): Buffer {
  const version = body === 2 ? 4 : 5
  const vendor = Buffer.from('939a7233f79c4ca9940a0db3957f0607', 'hex')
  const bytes = [uint(2, version), uint(2, 2), uint(4, 0x81), uint(4, 0), vendor, Buffer.alloc(20)]
  return Buffer.concat(version === 4 ? bytes : [...bytes, uint(2, body), uint(4, BODY_BYTES[body])])
}

function tdReport(reportData: Uint8Array, measurements: Partial<TdxMeasurements>, size: number): Buffer {
  const report = Buffer.alloc(size)
  const tcb = Buffer.alloc(16, SVN)
  tcb[1] = MODULE_VERSION
  tcb.copy(report, 0)
  if (size > BODY_BYTES[2]) tcb.copy(report, BODY_BYTES[2])
  report.writeUInt32LE(1 << 28, 120) // Guest attributes: only SEPT_VE_DISABLE is set.
  report.writeUInt32LE(0xe7, 128) // Extended processor features of the guest (XFAM).
  for (const [register, value] of Object.entries(measurements)) report.write(value, OFFSETS[register as keyof TdxMeasurements], 'hex')
  report.set(reportData, 520)
  return report
}

function enclaveReport(keyHash: Uint8Array): Buffer {
  const report = Buffer.alloc(384)
  report[48] = 0x11 // Enclave attributes: initialised, 64-bit.
  report.write(ENCLAVE_SIGNER, 128, 'hex')
  report.writeUInt16LE(ENCLAVE_PRODUCT, 256)
  report.writeUInt16LE(SVN, 258)
  report.set(keyHash, 320)
  return report
}

function uint(length: 2 | 4, value: number): Buffer {
  const bytes = Buffer.alloc(length)
  bytes.writeUIntLE(value, 0, length)
  return bytes
}
