import type { SnpTcb } from '../types.ts'
import type { Certificate } from './certificate.ts'
import { childrenOf, derContentOf, integerOf, oidOf, readDer } from './der.ts'
import type { DerValue } from './der.ts'

/** The properties of a machine that Intel states in the machine's certificate. */
export interface SgxMachine {
  /** Host type, 12 hex digits. */
  readonly fmspc: string
  /** Id of Intel's Provisioning Certification Enclave (PCE), 4 hex digits. */
  readonly pceId: string
  /** Security version numbers (patch levels) of the 16 platform components that Intel tracks. */
  readonly svns: readonly number[]
  readonly pceSvn: number
}

const SGX = '1.2.840.113741.1.13.1'
const TCB = `${SGX}.2`
const COMPONENTS = 16

/** Cache of parsed SGX extensions, because parsing one takes longer than verifying its certificate. */
const machines = new WeakMap<Certificate, SgxMachine>()

/** Reads Intel's SGX extension. Returns undefined if the certificate does not describe a machine. */
export function sgxMachineOf(certificate: Certificate): SgxMachine | undefined {
  const known = machines.get(certificate)
  if (known !== undefined) return known
  const extension = certificate.extensions.get(SGX)
  const machine = extension === undefined ? undefined : readMachine(extension)
  if (machine !== undefined) machines.set(certificate, machine)
  return machine
}

function readMachine(extension: Uint8Array): SgxMachine | undefined {
  try {
    const fields = fieldsOf(readDer(extension))
    const tcb = fieldsOf(fields.get(TCB))
    return {
      fmspc: hexOf(fields.get(`${SGX}.4`), 6),
      pceId: hexOf(fields.get(`${SGX}.3`), 2),
      svns: Array.from({ length: COMPONENTS }, (_, i) => integerOf(tcb.get(`${TCB}.${i + 1}`))),
      pceSvn: integerOf(tcb.get(`${TCB}.${COMPONENTS + 1}`)),
    }
  } catch {
    return undefined
  }
}

/** Parses a sequence of (object identifier, value) pairs. */
function fieldsOf(node: DerValue | undefined): ReadonlyMap<string, DerValue> {
  return new Map(
    childrenOf(node).map((pair) => {
      const [name, value] = childrenOf(pair)
      if (value === undefined) throw new Error('a field of the certificate extension has no value')
      return [oidOf(name), value]
    }),
  )
}

function hexOf(node: DerValue | undefined, bytes: number): string {
  const content = derContentOf(node)
  if (content.length !== bytes) throw new Error(`a field of the certificate extension has ${content.length} bytes; expected ${bytes}`)
  return content.toHex()
}

/** The properties of a chip that AMD states in the chip's certificate. */
export interface SnpChip {
  readonly tcb: SnpTcb
  /** Id of the chip. Undefined if the certificate is for a VLEK, a signing key that is not bound to one chip. */
  readonly chipId: Uint8Array | undefined
}

const AMD = '1.3.6.1.4.1.3704.1'
/** Possible sizes of a chip id, in bytes. AMD's Turin processors use the 8-byte form. */
const CHIP_ID_BYTES = [64, 8]

/** Reads AMD's extensions. Returns undefined if the certificate does not describe a chip. */
export function snpChipOf({ extensions }: Certificate): SnpChip | undefined {
  const version = (field: number): number => integerOf(readDer(extensions.get(`${AMD}.3.${field}`) ?? new Uint8Array()))
  try {
    const tcb = { bootloader: version(1), tee: version(2), snp: version(3), microcode: version(8) }
    const id = extensions.get(`${AMD}.4`)
    return {
      tcb: extensions.has(`${AMD}.3.9`) ? { ...tcb, fmc: version(9) } : tcb,
      // Some certificates contain the bare chip id, and others wrap it in a DER octet string.
      chipId: id === undefined || CHIP_ID_BYTES.includes(id.length) ? id : derContentOf(readDer(id)),
    }
  } catch {
    return undefined
  }
}
