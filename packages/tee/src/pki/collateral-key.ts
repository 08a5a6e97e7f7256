import { refuseSnp, refuseTdx, refuserOf } from '../logic/refusal.ts'
import type { SnpProduct } from '../logic/snp-product.ts'
import type { Collateral, Evidence, SnpCollateral, SnpTcb, TdxCollateral } from '../types.ts'
import { readSnpReport } from '../wire/snp-report.ts'
import { readTdxQuote } from '../wire/tdx-quote.ts'
import { readCertificate, readCertificates } from './certificate.ts'
import { sgxMachineOf } from './extensions.ts'
import { readRevocationList } from './revocation.ts'
import { newestTdxCollateral } from './tdx-collateral.ts'

/**
 * An Intel TDX machine's type, and which of Intel's two CAs certifies it. They determine which of Intel's documents
 * (collateral) are needed to verify the machine's quotes.
 */
export interface TdxMachineType {
  readonly fmspc: string
  readonly ca: 'platform' | 'processor'
}

/**
 * An AMD SEV-SNP chip and its firmware versions. They determine which certificates and revocation lists are needed to
 * verify the machine's reports.
 */
export interface SnpChipType {
  readonly product: SnpProduct
  readonly signer: 'vcek' | 'vlek'
  /** Id of the chip, as hex. */
  readonly chipId: string
  readonly tcb: SnpTcb
}

/**
 * Reads the machine type from a quote. Refuses a quote that does not identify its machine (`malformed`, `unsupported`,
 * `bad-certificate`).
 */
export function tdxMachineType(report: Uint8Array): TdxMachineType {
  const certificates = readCertificates(readTdxQuote(report).certificates) ?? []
  const machine = certificates.map(sgxMachineOf).find((one) => one !== undefined)
  const authority = certificates.find(({ name }) => /PCK (?:Platform|Processor) CA/.test(name))
  if (machine === undefined || authority === undefined)
    return refuseTdx('bad-certificate', 'the certificates in the quote do not identify the type of host')
  return { fmspc: machine.fmspc, ca: authority.name.includes('Platform') ? 'platform' : 'processor' }
}

/**
 * Reads the chip's identity and firmware versions from an SEV-SNP attestation report. Throws a refusal with the reason
 * `malformed` or `unsupported` if the report does not identify its chip.
 */
export function snpChipType(report: Uint8Array): SnpChipType {
  const { product, signer, chipId, tcb } = readSnpReport(report)
  if (product === undefined)
    return refuseSnp(
      'unsupported',
      'a version 2 report does not name its processor generation, so its collateral cannot be fetched; supply the collateral as a bundle',
    )
  return { product, signer, chipId: (product === 'Turin' ? chipId.subarray(0, 8) : chipId).toHex(), tcb }
}

/**
 * Returns the cache key for the collateral (the vendor's certificates and revocation lists) that is needed to verify
 * this attestation evidence.
 */
export function collateralKey({ platform, report }: Evidence): string {
  if (platform === 'tdx') {
    const { fmspc, ca } = tdxMachineType(report)
    return `tdx ${fmspc} ${ca}`
  }
  if (platform === 'cca')
    return refuserOf('cca', 'CCA token')('unsupported', 'CCA tokens are verified without collateral, so there is none to fetch')
  const { product = 'unknown', signer, chipId, packedTcb } = readSnpReport(report)
  return `snp ${product} ${signer} ${chipId.toHex()} ${packedTcb.toHex()}`
}

/** Returns the period in which the collateral is valid. Refuses collateral that cannot be parsed. */
export function lifetimeOf(collateral: Collateral): { readonly issued: number; readonly ends: number } {
  if (isTdxCollateral(collateral)) {
    const { tcbInfo, enclaveIdentity, pckCrl, rootCrl } = newestTdxCollateral([collateral])
    const ends = [tcbInfo.value, enclaveIdentity.value, pckCrl, rootCrl].map(({ nextUpdate }) => nextUpdate)
    return { issued: tcbInfo.value.issued, ends: Math.min(...ends) }
  }
  const key = readCertificate(collateral.key) ?? refuseSnp('bad-collateral', "the collateral's key field is not a certificate")
  const list = collateral.crl === undefined ? undefined : readRevocationList(collateral.crl)
  return { issued: list?.thisUpdate ?? key.notBefore, ends: Math.min(key.notAfter, list?.nextUpdate ?? Infinity) }
}

/**
 * Merges two sets of collateral, taking the newer version of each document. If one set already has the newest version
 * of every document, that same object is returned. `known` wins a tie.
 */
export function newerOf(known: Collateral, fetched: Collateral): Collateral {
  if (!isTdxCollateral(known) || !isTdxCollateral(fetched)) {
    const [old, next] = [lifetimeOf(known), lifetimeOf(fetched)]
    return (next.issued - old.issued || next.ends - old.ends) > 0 ? fetched : known
  }
  const [before, after] = [partsOf(known), partsOf(fetched)]
  const gains = after.map(({ issued }, i) => issued - (before[i]?.issued ?? 0))
  if (gains.every((gain) => gain <= 0)) return known
  if (gains.every((gain) => gain >= 0)) return fetched
  return Object.assign({}, known, ...after.filter((_, i) => (gains[i] ?? 0) > 0).map(({ fields }) => fields)) as TdxCollateral
}

/** Splits collateral (Intel's data for verifying an attestation) into the documents that Intel issues separately. */
function partsOf(collateral: TdxCollateral): readonly { readonly issued: number; readonly fields: Partial<TdxCollateral> }[] {
  const { tcbInfo, tcbInfoChain, qeIdentity, qeIdentityChain, pckCrl, pckCrlChain, rootCrl } = collateral
  const read = newestTdxCollateral([collateral])
  return [
    { issued: read.tcbInfo.value.issued, fields: { tcbInfo, tcbInfoChain } },
    { issued: read.enclaveIdentity.value.issued, fields: { qeIdentity, qeIdentityChain } },
    { issued: read.pckCrl.thisUpdate, fields: { pckCrl, pckCrlChain } },
    { issued: read.rootCrl.thisUpdate, fields: { rootCrl } },
  ]
}

export function isTdxCollateral(collateral: Collateral): collateral is TdxCollateral {
  return 'tcbInfo' in collateral
}

export function isSnpCollateral(collateral: Collateral): collateral is SnpCollateral {
  return !isTdxCollateral(collateral)
}
