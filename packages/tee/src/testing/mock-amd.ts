import { createECDH, createHmac, createPrivateKey, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { systemPrng } from '@mosaik/core/system'
import type { SnpCollateral, SnpMeasurements } from '../types.ts'
import { integer, newKey, pem, writeCertificate, writeList } from './der.ts'
import type { CertificateFields, ListFields } from './der.ts'

/** The mock vendor's keys and root certificate. Processes that share them produce reports with the same root. */
export interface AmdVendor {
  readonly root: Uint8Array
  readonly keys: Readonly<Record<'root' | 'authority', KeyObject>>
}

export type AmdRole = 'root' | 'authority' | 'machine'

/** Functions that modify data before it is signed, so that all signatures remain valid. */
export interface AmdChanges {
  readonly certificate?: (fields: CertificateFields, role: AmdRole) => void
  readonly list?: (fields: ListFields) => void
  /** Modifies the report, which has no signature yet. */
  readonly report?: (bytes: Buffer) => void
}

/** A mock SEV-SNP machine, certified by the mock vendor. */
export interface AmdMachine {
  report(reportData: Uint8Array, measurements?: Partial<SnpMeasurements>): Uint8Array
  /** Returns collateral as the vendor's service would, valid for 30 days from `issued`. Default chip: this machine's. */
  collateral(issued: number, chipId?: Uint8Array): Required<SnpCollateral>
  /** Revokes the CA that certifies the vendor's machines, by adding it to all later revocation lists. */
  revoke(): void
}

const DAY = 86_400_000
const YEAR = 365 * DAY
const NAMES: Readonly<Record<AmdRole, string>> = { root: 'ARK-Milan', authority: 'SEV-Milan', machine: 'SEV-VCEK' }
const SERIALS: Readonly<Record<AmdRole, number>> = { root: 1, authority: 2, machine: 0 }
const AMD = '1.3.6.1.4.1.3704.1'
const SIGNED_BYTES = 0x2a0
const CHIP_ID = 0x1a0
const TCB = { bootloader: 4, tee: 1, snp: 24, microcode: 219 } as const
/** Offsets of the registers in a report. */
const OFFSETS: Readonly<Record<keyof SnpMeasurements, number>> = {
  familyId: 0x10,
  imageId: 0x20,
  measurement: 0x90,
  hostData: 0xc0,
  idKeyDigest: 0xe0,
  authorKeyDigest: 0x110,
}

export function createAmdVendor(now: number, changes: AmdChanges = {}): AmdVendor {
  const keys = { root: newKey(), authority: newKey() }
  return { root: certify('root', keys.root, keys.root, now, { changes }), keys }
}

export function createAmdMachine({ root, keys }: AmdVendor, now: number, changes: AmdChanges = {}): AmdMachine {
  const chipId = systemPrng.bytes(64)
  const key = chipKey(keys.authority, chipId)
  const certificate = certify('machine', key, keys.authority, now, { changes, chipId })
  const chain = pem(certify('authority', keys.authority, keys.root, now, { changes })) + pem(root)
  const serials: number[] = []
  return {
    report: (reportData, measurements = {}) => {
      const report = writeReport(reportData, measurements, chipId)
      changes.report?.(report)
      const signature = sign('sha384', report.subarray(0, SIGNED_BYTES), { key, dsaEncoding: 'ieee-p1363' })
      report.set(signature.subarray(0, 48).reverse(), SIGNED_BYTES)
      report.set(signature.subarray(48).reverse(), SIGNED_BYTES + 72)
      return Uint8Array.from(report)
    },
    collateral: (issued, chip = chipId) => {
      const fields = { issuer: NAMES.root, thisUpdate: issued, nextUpdate: issued + 30 * DAY, serials: [...serials], signer: keys.root }
      changes.list?.(fields)
      const isOwn = Buffer.compare(chip, chipId) === 0
      const certified = isOwn
        ? certificate
        : certify('machine', chipKey(keys.authority, chip), keys.authority, now, { changes, chipId: chip })
      return { key: certified, chain, crl: writeList(fields) }
    },
    revoke: () => void serials.push(SERIALS.authority),
  }
}

export function chipIdOf(report: Uint8Array): Uint8Array {
  return report.subarray(CHIP_ID, CHIP_ID + 64)
}

/** Derives a chip's key from its id, so that every mock of the vendor can certify every chip, as AMD's service does. */
function chipKey(authority: KeyObject, chipId: Uint8Array): KeyObject {
  const secret = createHmac('sha384', authority.export({ format: 'jwk' }).d as string)
    .update(chipId)
    .digest()
  const curve = createECDH('secp384r1')
  curve.setPrivateKey(secret)
  const point = curve.getPublicKey()
  const [x, y] = [point.toString('base64url', 1, 49), point.toString('base64url', 49)]
  return createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-384', x, y, d: secret.toString('base64url') } })
}

function certify(
  role: AmdRole,
  key: KeyObject,
  signer: KeyObject,
  now: number,
  { changes, chipId }: { readonly changes: AmdChanges; readonly chipId?: Uint8Array },
): Uint8Array {
  const versions = [TCB.bootloader, TCB.tee, TCB.snp, TCB.microcode] as const
  const fields: CertificateFields = {
    subject: NAMES[role],
    issuer: role === 'machine' ? NAMES.authority : NAMES.root,
    serial: SERIALS[role],
    notBefore: now - YEAR,
    notAfter: now + 20 * YEAR,
    isAuthority: role !== 'machine',
    key,
    signer,
    extensions:
      chipId === undefined
        ? []
        : [...[1, 2, 3, 8].map((field, i) => [`${AMD}.3.${field}`, integer(versions[i] ?? 0)] as const), [`${AMD}.4`, chipId]],
  }
  changes.certificate?.(fields, role)
  return writeCertificate(fields)
}

/** Encodes a version 3 report of a Milan processor. */
function writeReport(reportData: Uint8Array, measurements: Partial<SnpMeasurements>, chipId: Uint8Array): Buffer {
  const report = Buffer.alloc(1184)
  const tcb = [TCB.bootloader, TCB.tee, 0, 0, 0, 0, TCB.snp, TCB.microcode]
  report.writeUInt32LE(3, 0)
  report.writeUInt32LE(0x30000, 8) // Set two bits of the guest policy: one allows multi-threading, and the other is reserved and must be 1.
  report.writeUInt32LE(1, 0x34)
  report.set(reportData, 0x50)
  for (const [register, value] of Object.entries(measurements)) report.write(value, OFFSETS[register as keyof SnpMeasurements], 'hex')
  report.set(tcb, 0x180)
  report.set([0x19, 0x01], 0x188)
  report.set(chipId, CHIP_ID)
  report.set(tcb, 0x1e0)
  return report
}
