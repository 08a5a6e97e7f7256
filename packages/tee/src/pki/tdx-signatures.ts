import { compareBytes } from '@mosaik/core/internal'
import { refuseTdx } from '../logic/refusal.ts'
import { isZero } from '../wire/bytes.ts'
import type { Dated, TcbInfo } from '../wire/signed-json.ts'
import type { TdxQuote } from '../wire/tdx-quote.ts'
import { readCertificates } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { checkChain } from './chain.ts'
import type { Trust } from './chain.ts'
import { sgxMachineOf } from './extensions.ts'
import type { SgxMachine } from './extensions.ts'
import { checkRevocationList } from './revocation.ts'
import { isRawSignature, isSignedOnce, p256Key, sha256 } from './signature.ts'
import type { Attributed, ReadTdxCollateral } from './tdx-collateral.ts'

const MACHINE = [/^Intel SGX PCK Certificate$/, /^Intel SGX PCK (?:Platform|Processor) CA$/]
const TCB_SIGNER = [/^Intel SGX TCB Signing$/]
const HASH_BYTES = 32

/** A certificate chain: the machine's certificate, that of the CA that issued it, and the root certificate. */
export type MachineChain = readonly [machine: Certificate, authority: Certificate, root: Certificate]

export function checkMachineChain(quote: TdxQuote, trust: Trust): MachineChain {
  const certificates = readCertificates(quote.certificates) ?? refuseTdx('bad-certificate', 'the certificates in the quote cannot be read')
  return checkChain(certificates, MACHINE, trust) as unknown as MachineChain
}

/**
 * Verifies the revocation lists of Intel's root and of the machine's CA. Then refuses the quote if the machine, its CA,
 * or a signer of Intel's documents has been revoked.
 */
export function checkRevocations([machine, authority, root]: MachineChain, collateral: ReadTdxCollateral, { now }: Trust): void {
  const { pckCrl, rootCrl, tcbInfo, enclaveIdentity } = collateral
  checkRevocationList(rootCrl, root, now, refuseTdx)
  checkRevocationList(pckCrl, authority, now, refuseTdx)
  const isRevoked = ({ serial }: Certificate): boolean => rootCrl.revokes(serial)
  const revoked = pckCrl.revokes(machine.serial) ? machine : [authority, ...tcbInfo.chain, ...enclaveIdentity.chain].find(isRevoked)
  if (revoked !== undefined) refuseTdx('revoked', `${revoked.name} (serial number ${revoked.serial}) has been revoked`)
}

/**
 * Verifies one of Intel's signed JSON documents (TCB info or enclave identity), and returns the signer's certificate
 * chain. Refuses the document unless all of these hold:
 * - Intel has signed it.
 * - It is valid now.
 * - It has the given `id`, which marks it as a document for TDX.
 * - Its version is at least `version`.
 */
export function checkSigned(signed: Attributed<Dated>, id: string, version: number, trust: Trust): readonly Certificate[] {
  const chain = checkChain(signed.chain, TCB_SIGNER, trust)
  const { value } = signed
  const { key, name } = chain[0] as Certificate
  if (!isSignedOnce(signed.bytes, key, () => isRawSignature(signed.signature, signed.bytes, key))) {
    refuseTdx('bad-collateral', `Intel's document ${value.id} is not signed by ${name}`)
  }
  if (value.id !== id || value.version < version) {
    refuseTdx('bad-collateral', `the collateral is ${value.id} version ${value.version}; expected ${id} version ${version} or newer`)
  }
  if (trust.now < value.issued) refuseTdx('stale-collateral', `Intel's document ${id} only becomes valid in ${value.issued - trust.now} ms`)
  if (trust.now >= value.nextUpdate)
    refuseTdx('stale-collateral', `Intel's document ${id} expired ${trust.now - value.nextUpdate} ms ago; fetch new collateral`)
  return chain
}

/**
 * Checks that the quote's signing key belongs to this machine.
 *
 * The proof is a report from the quoting enclave, the Intel enclave that signs quotes. The report links the signing key
 * to the machine if two things hold:
 * - The report is signed with the machine's key.
 * - The report contains a hash of the quote's signing key.
 */
export function checkEnclaveSignature(quote: TdxQuote, machine: Certificate): void {
  const { bytes, reportData } = quote.enclave
  if (!isRawSignature(quote.enclaveSignature, bytes, machine.key)) {
    refuseTdx('bad-signature', `the quoting enclave's report is not signed by the host's certified key`)
  }
  const expected = sha256(quote.key, quote.authData)
  if (compareBytes(reportData.subarray(0, HASH_BYTES), expected) !== 0 || !isZero(reportData.subarray(HASH_BYTES))) {
    refuseTdx(
      'bad-signature',
      `the quoting enclave attests a key other than the quote's signing key; its report data is ${reportData.toHex()}`,
    )
  }
}

export function checkQuoteSignature({ signature, signed, key }: TdxQuote): void {
  if (!isRawSignature(signature, signed, p256Key(key))) refuseTdx('bad-signature', 'the quote is not signed by its attestation key')
}

/**
 * Reads the machine's properties from its certificate. Refuses if Intel's TCB info document (`info`) is for a different
 * machine type.
 */
export function checkMachine(certificate: Certificate, info: TcbInfo): SgxMachine {
  const machine =
    sgxMachineOf(certificate) ??
    refuseTdx('bad-certificate', `the certificate ${certificate.name} has no valid SGX extension that describes a host`)
  if (machine.fmspc !== info.fmspc || machine.pceId !== info.pceId) {
    const [found, expected] = [machine, info].map(({ fmspc, pceId }) => `FMSPC ${fmspc} and PCEID ${pceId}`)
    refuseTdx('wrong-collateral', `the collateral is for hosts with ${expected}; this host has ${found}`)
  }
  return machine
}
