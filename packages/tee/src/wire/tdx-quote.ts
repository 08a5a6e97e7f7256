import { refuseTdx } from '../logic/refusal.ts'
import type { TdxMeasurements } from '../types.ts'
import { isZero } from './bytes.ts'
import { Reader } from './reader.ts'

/** A parsed quote from Intel's quoting enclave, version 4 or 5. All byte fields are views of the input. */
export interface TdxQuote {
  readonly version: number
  /** The bytes that the attestation key signs: the header, the body's type and size (version 5 only), and the body. */
  readonly signed: Uint8Array
  readonly report: TdReport
  /** The quote's ECDSA signature: r and s, 32 bytes each. */
  readonly signature: Uint8Array
  /** Public key that signs the quote (the attestation key): the coordinates x and y, 32 bytes each. */
  readonly key: Uint8Array
  readonly enclave: EnclaveReport
  /**
   * Signature of the field `enclave`, made with the machine's key. That field is a report about Intel's quoting
   * enclave, which signs quotes.
   */
  readonly enclaveSignature: Uint8Array
  readonly authData: Uint8Array
  /** Certificates of the machine, its CA and the root, as PEM or concatenated DER. */
  readonly certificates: Uint8Array
}

/** The TDX module's report about the guest. */
export interface TdReport {
  readonly measurements: TdxMeasurements
  readonly reportData: Uint8Array
  /** Security versions of the TDX components at launch. */
  readonly tcb: Uint8Array
  /**
   * Current security versions (patch levels) of the TDX components. `tcb` holds the versions at the guest's launch, so
   * the two differ if the TDX module has been updated since. Undefined before TDX 1.5.
   */
  readonly currentTcb: Uint8Array | undefined
  readonly moduleSigner: string
  readonly moduleAttributes: string
  readonly attributes: bigint
  readonly xfam: bigint
  /**
   * Measurements of the service TDs (helper guests, for example for migration) that are bound to this guest. Zeros if
   * there are none.
   */
  readonly serviceTds: readonly string[]
}

/** The processor's report about the quoting enclave, the Intel enclave that signs quotes. */
export interface EnclaveReport {
  readonly bytes: Uint8Array
  readonly miscSelect: string
  readonly attributes: string
  readonly signer: string
  readonly product: number
  readonly svn: number
  readonly reportData: Uint8Array
}

const MAX_QUOTE_BYTES: number = 64 * 1024

const HEADER_BYTES = 48
const TYPE_ECDSA_P256 = 2
const TEE_TDX = 0x81
const VENDOR_INTEL = '939a7233f79c4ca9940a0db3957f0607'
const CERTIFIED_BY_ENCLAVE_REPORT = 6
const CERTIFICATE_CHAIN = 5
/**
 * Size of a quote's body in bytes, by body type: 2 is TDX 1.0, 3 is TDX 1.5, and 4 is TDX 1.5 with extra fields for
 * service TDs (helper guests).
 */
const BODIES: Readonly<Record<number, number>> = { 2: 584, 3: 648, 4: 885 }

/** Parses a quote's header and report, but not its signature data. */
function readTdReport(bytes: Uint8Array): Pick<TdxQuote, 'version' | 'signed' | 'report'> {
  if (bytes.length > MAX_QUOTE_BYTES) refuseTdx('malformed', `the quote has ${bytes.length} bytes; the limit is ${MAX_QUOTE_BYTES}`)
  const reader = new Reader(bytes, refuseTdx)
  const version = readHeader(reader)
  const type = version === 4 ? 2 : reader.uint(2, 'the type of the body')
  const size =
    BODIES[type] ?? refuseTdx('unsupported', `the quote's body has type ${type}; expected one of ${Object.keys(BODIES).join(', ')}`)
  const stated = version === 4 ? size : reader.uint(4, 'the size of the body')
  if (stated !== size) refuseTdx('malformed', `a quote body of type ${type} must have ${size} bytes, but the quote declares ${stated}`)
  const report = readReport(reader.bytes(size, 'the report'))
  return { version, signed: bytes.subarray(0, reader.position), report }
}

export function readTdxQuote(bytes: Uint8Array): TdxQuote {
  const head = readTdReport(bytes)
  const reader = new Reader(bytes.subarray(head.signed.length), refuseTdx)
  const section = reader.bytes(reader.uint(4, 'the size of the signature data'), 'the signature data')
  if (!isZero(reader.bytes(reader.left, 'the padding'))) refuseTdx('malformed', 'the quote is followed by non-zero bytes')
  return { ...head, ...readSignatures(section) }
}

/** Removes the trailing zeros with which platforms pad a quote. Returns any other input unchanged. */
export function withoutPadding(bytes: Uint8Array): Uint8Array {
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1
  const [version = 0] = bytes
  const start = version === 5 ? HEADER_BYTES + 6 + (BODIES[bytes[HEADER_BYTES] ?? 0] ?? 0) : HEADER_BYTES + (BODIES[2] ?? 0)
  if (bytes.length < start + 4) return bytes
  const length = start + 4 + Buffer.from(bytes.buffer, bytes.byteOffset + start, 4).readUInt32LE()
  return length < bytes.length && end <= length ? bytes.subarray(0, length) : bytes
}

function readHeader(reader: Reader): number {
  const header = new Reader(reader.bytes(HEADER_BYTES, 'the header'), refuseTdx)
  const version = header.uint(2, 'version')
  if (version !== 4 && version !== 5) refuseTdx('unsupported', `the quote has version ${version}; expected 4 or 5`)
  const keyType = header.uint(2, 'the type of the attestation key')
  if (keyType !== TYPE_ECDSA_P256)
    refuseTdx('unsupported', `the attestation key has type ${keyType}; expected ${TYPE_ECDSA_P256} (ECDSA P-256)`)
  const tee = header.uint(4, 'the TEE type')
  if (tee !== TEE_TDX) refuseTdx('unsupported', `the quote is from a TEE of type 0x${tee.toString(16)}; TDX is 0x${TEE_TDX.toString(16)}`)
  header.skip(4, 'the versions of the enclaves')
  const vendor = header.hex(16, 'vendor')
  if (vendor !== VENDOR_INTEL) refuseTdx('unsupported', `the quoting enclave's vendor is ${vendor}; expected Intel (${VENDOR_INTEL})`)
  return version
}

function readReport(bytes: Uint8Array): TdReport {
  const reader = new Reader(bytes, refuseTdx)
  const register = (): string => reader.hex(48, 'a register')
  const flags = (): bigint => Buffer.from(reader.bytes(8, 'attributes')).readBigUInt64LE()
  const tcb = reader.bytes(16, 'TCB')
  const mrSeam = register()
  const moduleSigner = register()
  const moduleAttributes = reader.hex(8, "the TDX module's attributes")
  const [attributes, xfam] = [flags(), flags()]
  const [mrtd, mrConfigId, mrOwner, mrOwnerConfig] = [register(), register(), register(), register()]
  const [rtmr0, rtmr1, rtmr2, rtmr3] = [register(), register(), register(), register()]
  const reportData = reader.bytes(64, 'the report data')
  const currentTcb = reader.left > 0 ? reader.bytes(16, 'the current TCB versions') : undefined
  const serviceTds = currentTcb === undefined ? [] : [register()]
  if (reader.left > 0) serviceTds.push(...readServiceTds(reader))
  const measurements = { mrtd, rtmr0, rtmr1, rtmr2, rtmr3, mrSeam, mrConfigId, mrOwner, mrOwnerConfig }
  return { measurements, reportData, tcb, currentTcb, moduleSigner, moduleAttributes, attributes, xfam, serviceTds }
}

/**
 * Parses the extra fields that a quote body of type 4 has. They describe the service TD, a helper guest that is bound
 * to this guest. Returns only two of the fields: the measurements of the initial and of the current service TD.
 */
function readServiceTds(reader: Reader): string[] {
  reader.skip(1 + 32 + 48, 'the ids and device information')
  const first = reader.hex(48, 'the measurement of the initial service TD')
  reader.skip(8 + 16 + 16 + 12, 'the launch values of the initial service TD')
  const current = reader.hex(48, 'the measurement of the current service TD')
  reader.skip(8, 'the attributes of the current service TD')
  return [first, current]
}

function readSignatures(section: Uint8Array): Omit<TdxQuote, 'version' | 'signed' | 'report'> {
  const reader = new Reader(section, refuseTdx)
  const [signature, key] = [reader.bytes(64, 'the signature'), reader.bytes(64, 'the attestation key')]
  const type = reader.uint(2, 'the type of the certification data')
  if (type !== CERTIFIED_BY_ENCLAVE_REPORT)
    refuseTdx('unsupported', `the quote's certification data has type ${type}; expected ${CERTIFIED_BY_ENCLAVE_REPORT}`)
  const inner = new Reader(reader.bytes(reader.uint(4, 'the size of the certification data'), 'the certification data'), refuseTdx)
  reader.end('the signature data')
  const enclave = readEnclave(inner.bytes(384, 'the report of the enclave'))
  const enclaveSignature = inner.bytes(64, 'the signature of the enclave')
  const authData = inner.bytes(inner.uint(2, 'the size of the authentication data'), 'the authentication data')
  const innerType = inner.uint(2, 'the type of the certificates')
  if (innerType !== CERTIFICATE_CHAIN)
    refuseTdx('unsupported', `the quote's certificates have type ${innerType}; expected ${CERTIFICATE_CHAIN} (a chain)`)
  const certificates = inner.bytes(inner.uint(4, 'the size of the certificates'), 'the certificates')
  inner.end('the certification data')
  return { signature, key, enclave, enclaveSignature, authData, certificates }
}

function readEnclave(bytes: Uint8Array): EnclaveReport {
  const at = (offset: number, length: number): Uint8Array => bytes.subarray(offset, offset + length)
  const uint16 = (offset: number): number => new Reader(at(offset, 2), refuseTdx).uint(2, 'a version')
  return {
    bytes,
    miscSelect: at(16, 4).toHex(),
    attributes: at(48, 16).toHex(),
    signer: at(128, 32).toHex(),
    product: uint16(256),
    svn: uint16(258),
    reportData: at(320, 64),
  }
}
