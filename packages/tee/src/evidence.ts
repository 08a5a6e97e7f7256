import { judgeCcaToken } from './cca.ts'
import { checkCcaPolicy, checkSnpPolicy, checkTdxPolicy } from './logic/policy.ts'
import type { CcaRules, SnpRules, TdxRules } from './logic/policy.ts'
import { platformKey } from './pki/cca-keys.ts'
import { isSnpCollateral, isTdxCollateral } from './pki/collateral-key.ts'
import { amdRoots, intelRoots, rootsOf } from './pki/vendor-roots.ts'
import { judgeSnpReport } from './snp.ts'
import { judgeTdxQuote } from './tdx.ts'
import type { CcaPolicy, Collateral, Evidence, SnpPolicy, TdxPolicy } from './types.ts'

/** Verifies evidence of one platform against one validated policy. */
export interface Judge {
  /** The validated policy, which becomes part of the ticket validator's `signature`. */
  readonly rules: TdxRules | SnpRules | CcaRules
  judge(evidence: Evidence, collateralOf: () => readonly (Collateral | undefined)[], now: number): Judged
}

/** The parts of a verification result that are needed to validate a ticket. */
export interface Judged {
  readonly reportData: Uint8Array
  readonly validUntil: number
}

/** Creates the verifier for a TDX policy. Throws `ERR_INVALID_OPTION`. */
export function tdxJudge(name: string, policy: TdxPolicy): Judge {
  const rules = checkTdxPolicy(name, policy)
  rootsOf(rules.roots, intelRoots)
  return {
    rules,
    judge: ({ report }, collateralOf, now) =>
      judgeTdxQuote(report, () => collateralOf().filter((one) => one !== undefined && isTdxCollateral(one)), now, rules),
  }
}

/** Creates the verifier for an SNP policy. Throws `ERR_INVALID_OPTION`. */
export function snpJudge(name: string, policy: SnpPolicy): Judge {
  const rules = checkSnpPolicy(name, policy)
  rootsOf(rules.roots, amdRoots)
  return {
    rules,
    judge: (evidence, collateralOf, now) =>
      judgeSnpReport(
        evidence,
        collateralOf().filter((one) => one !== undefined && isSnpCollateral(one)),
        now,
        rules,
      ),
  }
}

/** Creates the verifier for a CCA policy. Throws `ERR_INVALID_OPTION`. */
export function ccaJudge(name: string, policy: CcaPolicy): Judge {
  const rules = checkCcaPolicy(name, policy)
  rules.keys.forEach(({ key }, i) => platformKey(`${name}.keys[${i}].key`, key))
  return { rules, judge: ({ report }) => ({ ...judgeCcaToken(report, rules), validUntil: Infinity }) }
}
