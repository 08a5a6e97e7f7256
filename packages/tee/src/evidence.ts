import { verifyCcaWithRules } from './cca.ts'
import { checkCcaPolicy, checkSnpPolicy, checkTdxPolicy } from './logic/policy.ts'
import type { CcaRules, SnpRules, TdxRules } from './logic/policy.ts'
import { platformKey } from './pki/cca-keys.ts'
import { isSnpCollateral, isTdxCollateral } from './pki/collateral-key.ts'
import { amdRoots, intelRoots, rootsOf } from './pki/vendor-roots.ts'
import { verifySnpWithRules } from './snp.ts'
import { verifyTdxWithRules } from './tdx.ts'
import type { CcaPolicy, Collateral, Evidence, SnpPolicy, TdxPolicy } from './types.ts'

/** Verifies evidence of one platform against one validated policy. */
export interface PolicyVerifier {
  /**
   * The validated policy. It becomes part of the ticket validator's `signature`, the value that identifies the
   * validator's settings.
   */
  readonly rules: TdxRules | SnpRules | CcaRules
  verify(evidence: Evidence, collateralOf: () => readonly (Collateral | undefined)[], now: number): VerifiedEvidence
}

/** The parts of a verification result that are needed to validate a ticket. */
export interface VerifiedEvidence {
  readonly reportData: Uint8Array
  readonly validUntil: number
}

/** Creates the verifier for a TDX policy. Throws `ERR_INVALID_OPTION`. */
export function tdxVerifier(name: string, policy: TdxPolicy): PolicyVerifier {
  const rules = checkTdxPolicy(name, policy)
  rootsOf(rules.roots, intelRoots)
  return {
    rules,
    verify: ({ report }, collateralOf, now) =>
      verifyTdxWithRules(report, () => collateralOf().filter((one) => one !== undefined && isTdxCollateral(one)), now, rules),
  }
}

/** Creates the verifier for an SNP policy. Throws `ERR_INVALID_OPTION`. */
export function snpVerifier(name: string, policy: SnpPolicy): PolicyVerifier {
  const rules = checkSnpPolicy(name, policy)
  rootsOf(rules.roots, amdRoots)
  return {
    rules,
    verify: (evidence, collateralOf, now) =>
      verifySnpWithRules(
        evidence,
        collateralOf().filter((one) => one !== undefined && isSnpCollateral(one)),
        now,
        rules,
      ),
  }
}

/** Creates the verifier for a CCA policy. Throws `ERR_INVALID_OPTION`. */
export function ccaVerifier(name: string, policy: CcaPolicy): PolicyVerifier {
  const rules = checkCcaPolicy(name, policy)
  rules.keys.forEach(({ key }, i) => platformKey(`${name}.keys[${i}].key`, key))
  return { rules, verify: ({ report }) => ({ ...verifyCcaWithRules(report, rules), validUntil: Infinity }) }
}
