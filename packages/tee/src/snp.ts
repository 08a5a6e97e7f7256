import { MosaikError } from '@mosaik/core'
import { check, compareBytes } from '@mosaik/core/internal'
import { checkMeasurements } from './logic/criteria.ts'
import { checkNames } from './logic/options.ts'
import { checkSnpPolicy, type SnpRules } from './logic/policy.ts'
import { refuseSnp } from './logic/refusal.ts'
import { checkGuestPolicy, checkTcb } from './logic/snp-guest-policy.ts'
import { PRODUCTS, sameTcb, type SnpProduct, tcbOf, tcbText } from './logic/snp-product.ts'
import type { Certificate } from './pki/certificate.ts'
import { checkChain, type Trust } from './pki/chain.ts'
import { snpChipOf } from './pki/extensions.ts'
import { checkRevocationList } from './pki/revocation.ts'
import { isRawSignature } from './pki/signature.ts'
import { readSnpCollateral, type ReadSnpCollateral } from './pki/snp-collateral.ts'
import { amdRoots, rootsOf } from './pki/vendor-roots.ts'
import type { Evidence, SnpCollateral, SnpPolicy, SnpVerdict } from './types.ts'
import { isZero } from './wire/bytes.ts'
import { readSnpReport, type SnpReport } from './wire/snp-report.ts'

type SnpChain = readonly [key: Certificate, authority: Certificate, root: Certificate]

/**
 * Verifies an SEV-SNP report: certificates up to AMD's root, revocation list, firmware versions, and properties of the
 * guest. Synchronous; makes no requests.
 *
 * `now` is in ms since the epoch. Without a `policy`, every guest is accepted unless the host can debug or migrate it.
 *
 * Throws `ERR_ATTESTATION` whose value is a {@link TeeRefusal}, and `ERR_INVALID_OPTION` for options that cannot be
 * used.
 */
export function verifySnpReport(
  report: Uint8Array,
  options: { readonly collateral: SnpCollateral | undefined; readonly now: number; readonly policy?: SnpPolicy },
): SnpVerdict {
  if (!(report instanceof Uint8Array)) throw new MosaikError('ERR_INVALID_OPTION', 'report is not a Uint8Array')
  checkNames('options', options, ['collateral', 'now', 'policy'])
  const rules = checkSnpPolicy('policy', options.policy ?? { measurements: 'any' })
  return verifySnpWithRules({ platform: 'snp', report }, [options.collateral], check.integer('now', options.now), rules)
}

/**
 * Verifies a report against an already validated policy, using the certificates that came with it and the newest
 * revocation list. Stops at the first step that fails.
 */
export function verifySnpWithRules(
  evidence: Evidence,
  given: readonly (SnpCollateral | undefined)[],
  now: number,
  rules: SnpRules,
): SnpVerdict {
  const trust: Trust = { roots: rootsOf(rules.roots, amdRoots), now, refuse: refuseSnp }
  const report = readSnpReport(evidence.report)
  const isSigner = ({ key }: Certificate): boolean => isRawSignature(report.signature, report.signed, key, 'sha384')
  const collateral = readSnpCollateral(given, evidence.certificates, isSigner)
  const chain = checkChain(collateral.certificates, namesOf(report), trust) as unknown as SnpChain
  checkRevocation(chain, collateral, trust, rules)
  if (!isSigner(chain[0])) refuseSnp('bad-signature', `the report is not signed by the key in the certificate ${chain[0].name}`)
  const product = PRODUCTS.find((one) => chain[1].name.endsWith(one)) as SnpProduct
  const known = { ...report, tcb: tcbOf(report.packedTcb, product), committedTcb: tcbOf(report.packedCommittedTcb, product) }
  checkChip(known, chain[0])
  checkGuestPolicy(known, rules)
  checkTcb(known, rules)
  checkMeasurements({ ...report.measurements }, rules.measurements, refuseSnp)
  return {
    platform: 'snp',
    measurements: report.measurements,
    reportData: Uint8Array.from(report.reportData),
    tcb: known.tcb,
    product,
    signer: report.signer,
    chipId: report.chipId.toHex(),
    vmpl: report.vmpl,
    validUntil: Math.min(...chain.map(({ notAfter }) => notAfter), collateral.crl?.nextUpdate ?? Infinity),
  }
}

/** Returns the expected common names of the signing key's certificate and of its CA. */
function namesOf({ signer, product = `(?:${PRODUCTS.join('|')})` as SnpProduct }: SnpReport): readonly RegExp[] {
  return signer === 'vcek' ? [/^SEV-VCEK$/, new RegExp(`^SEV-${product}$`)] : [/^SEV-VLEK$/, new RegExp(`^SEV-VLEK-${product}$`)]
}

/** Checks that the CA has not been revoked. AMD's list revokes CA certificates, not individual chips. */
function checkRevocation([, authority, root]: SnpChain, { crl }: ReadSnpCollateral, { now }: Trust, { allow }: SnpRules): void {
  if (crl === undefined) {
    if (!allow.has('no-crl')) refuseSnp('no-collateral', "the revocation list is missing; fetch it, or allow 'no-crl'")
    return
  }
  checkRevocationList(crl, root, now, refuseSnp)
  if (crl.revokes(authority.serial)) refuseSnp('revoked', `${authority.name} (serial number ${authority.serial}) has been revoked`)
}

/** Checks that the certificate was issued for this chip and its reported firmware. */
function checkChip({ tcb, chipId, signer }: SnpReport, key: Certificate): void {
  const chip =
    snpChipOf(key) ?? refuseSnp('bad-certificate', `the certificate ${key.name} has no valid AMD extensions that describe a chip`)
  if (!sameTcb(chip.tcb, tcb))
    refuseSnp(
      'wrong-collateral',
      `the certificate ${key.name} is for the firmware versions ${tcbText(chip.tcb)}; the report has ${tcbText(tcb)}`,
    )
  if (signer === 'vlek' || isZero(chipId)) return // Skip the comparison of the report's chip id with the certificate's in two cases:
  // - The report is signed with a cloud provider's key (VLEK), which is not bound to one chip.
  // - The platform hides its chip id by reporting zeros.
  const { chipId: certified = new Uint8Array() } = chip
  if (certified.length === 0 || compareBytes(certified, chipId.subarray(0, certified.length)) !== 0) {
    refuseSnp('wrong-collateral', `the certificate ${key.name} is for the chip ${certified.toHex()}, not for ${chipId.toHex()}`)
  }
}
