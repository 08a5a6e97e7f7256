import { refuseSnp } from '../logic/refusal.ts'
import { productOf, PRODUCTS, type SnpProduct, tcbOf } from '../logic/snp-product.ts'
import type { SnpMeasurements, SnpTcb } from '../types.ts'
import { isZero } from './bytes.ts'

/** An attestation report of SEV-SNP, versions 2 to 6. The fields that are read here have the same place in each. */
export interface SnpReport {
  readonly version: number
  readonly measurements: SnpMeasurements
  readonly reportData: Uint8Array
  readonly policy: bigint
  readonly vmpl: number
  readonly signer: 'vcek' | 'vlek'
  /** The processor generation. Undefined for version 2 reports, which do not contain it. */
  readonly product: SnpProduct | undefined
  /**
   * The security version numbers (patch levels) of the platform's firmware components, packed into 8 bytes. The layout
   * depends on the processor generation.
   */
  readonly packedTcb: Uint8Array
  readonly packedCommittedTcb: Uint8Array
  readonly tcb: SnpTcb
  readonly committedTcb: SnpTcb
  readonly chipId: Uint8Array
  readonly signed: Uint8Array
  /** The ECDSA values r and s, 48 big-endian bytes each. */
  readonly signature: Uint8Array
}

export const SNP_REPORT_BYTES = 1184

const SIGNED_BYTES = 0x2a0
const ECDSA_P384 = 1
const SIGNERS = ['vcek', 'vlek'] as const
/** Number of bytes that an SNP report reserves for each of the signature's ECDSA values r and s. Only 48 are used. */
const NUMBER_BYTES = 72
const USED_BYTES = 48

export function readSnpReport(bytes: Uint8Array): SnpReport {
  if (bytes.length !== SNP_REPORT_BYTES) refuseSnp('malformed', `the report has ${bytes.length} bytes, not ${SNP_REPORT_BYTES}`)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const at = (offset: number, length: number): Uint8Array => bytes.subarray(offset, offset + length)
  const version = view.getUint32(0, true)
  if (version < 2 || version > 6) refuseSnp('unsupported', `the report has version ${version}; expected 2 to 6`)
  const algorithm = view.getUint32(0x34, true)
  if (algorithm !== ECDSA_P384) refuseSnp('unsupported', `the signature has type ${algorithm}; expected ${ECDSA_P384} (ECDSA P-384)`)
  const signer =
    SIGNERS[(view.getUint32(0x48, true) >> 2) & 7] ??
    refuseSnp('unsupported', "the report is not signed by a VCEK or VLEK (a chip's or a cloud provider's key)")
  const [family, model] = [bytes[0x188] ?? 0, bytes[0x189] ?? 0]
  const product =
    version === 2
      ? undefined
      : (productOf(family, model) ??
        refuseSnp(
          'unsupported',
          `the report is from an unknown processor of family ${family}, model ${model}; supported are ${PRODUCTS.join(', ')}`,
        ))
  const [packedTcb, packedCommittedTcb] = [at(0x180, 8), at(0x1e0, 8)]
  return {
    version,
    measurements: {
      measurement: at(0x90, 48).toHex(),
      hostData: at(0xc0, 32).toHex(),
      familyId: at(0x10, 16).toHex(),
      imageId: at(0x20, 16).toHex(),
      idKeyDigest: at(0xe0, 48).toHex(),
      authorKeyDigest: at(0x110, 48).toHex(),
    },
    reportData: at(0x50, 64),
    policy: view.getBigUint64(8, true),
    vmpl: view.getUint32(0x30, true),
    signer,
    product,
    packedTcb,
    packedCommittedTcb,
    tcb: tcbOf(packedTcb, product),
    committedTcb: tcbOf(packedCommittedTcb, product),
    chipId: at(0x1a0, 64),
    signed: at(0, SIGNED_BYTES),
    signature: Buffer.concat([numberAt(at(SIGNED_BYTES, NUMBER_BYTES)), numberAt(at(SIGNED_BYTES + NUMBER_BYTES, NUMBER_BYTES))]),
  }
}

/** Converts one ECDSA signature value (r or s) from the report's little-endian form to big-endian. */
function numberAt(bytes: Uint8Array): Uint8Array {
  if (!isZero(bytes.subarray(USED_BYTES)))
    refuseSnp('malformed', 'the signature of the report has a value that is too large for the curve P-384')
  return bytes.subarray(0, USED_BYTES).toReversed()
}
