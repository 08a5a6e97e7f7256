import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { checkMeasurements } from './logic/criteria.ts'
import { checkNames } from './logic/options.ts'
import { checkTdxPolicy, type TdxRules } from './logic/policy.ts'
import { refuseTdx } from './logic/refusal.ts'
import { checkAttributes } from './logic/tdx-attributes.ts'
import { checkEnclave, checkEvaluation, checkModule, checkStatus, guestLevel } from './logic/tdx-tcb.ts'
import type { Trust } from './pki/chain.ts'
import { newestTdxCollateral } from './pki/tdx-collateral.ts'
import {
  checkEnclaveSignature,
  checkMachine,
  checkMachineChain,
  checkQuoteSignature,
  checkRevocations,
  checkSigned,
} from './pki/tdx-signatures.ts'
import { intelRoots, rootsOf } from './pki/vendor-roots.ts'
import type { TdxCollateral, TdxPolicy, TdxVerdict } from './types.ts'
import { readTdxQuote } from './wire/tdx-quote.ts'

/**
 * Verifies a TDX quote: certificates up to Intel's root, revocation lists, firmware status, and properties of the
 * guest. The steps follow Intel's verification library. Synchronous; makes no requests.
 *
 * `now` is in ms since the epoch. Without a `policy`, a guest is accepted if its platform is up to date and the host
 * cannot debug it.
 *
 * Throws `ERR_ATTESTATION` whose value is a {@link TeeRefusal}, and `ERR_INVALID_OPTION` for options that cannot be
 * used.
 */
export function verifyTdxQuote(
  quote: Uint8Array,
  options: { readonly collateral: TdxCollateral | undefined; readonly now: number; readonly policy?: TdxPolicy },
): TdxVerdict {
  if (!(quote instanceof Uint8Array)) throw new MosaikError('ERR_INVALID_OPTION', 'quote is not a Uint8Array')
  checkNames('options', options, ['collateral', 'now', 'policy'])
  const rules = checkTdxPolicy('policy', options.policy ?? { measurements: 'any' })
  return verifyTdxWithRules(quote, () => [options.collateral], check.integer('now', options.now), rules)
}

/**
 * Verifies a quote against an already validated policy, using the newest version of each collateral document. Stops at
 * the first step that fails.
 *
 * The callback `collateralOf` supplies the collateral, and may start network requests. An untrusted peer must not be
 * able to trigger those. The callback therefore runs only after the vendor's certificate for the machine has been
 * verified.
 */
export function verifyTdxWithRules(
  bytes: Uint8Array,
  collateralOf: () => readonly (TdxCollateral | undefined)[],
  now: number,
  rules: TdxRules,
): TdxVerdict {
  const trust: Trust = { roots: rootsOf(rules.roots, intelRoots), now, refuse: refuseTdx }
  const quote = readTdxQuote(bytes)
  const chain = checkMachineChain(quote, trust)
  const collateral = newestTdxCollateral(collateralOf())
  const [info, identity] = [collateral.tcbInfo.value, collateral.enclaveIdentity.value]
  checkRevocations(chain, collateral, trust)
  const signers = [...checkSigned(collateral.tcbInfo, 'TDX', 3, trust), ...checkSigned(collateral.enclaveIdentity, 'TD_QE', 2, trust)]
  checkEnclaveSignature(quote, chain[0])
  checkEnclave(quote.enclave, identity)
  checkQuoteSignature(quote)
  const machine = checkMachine(chain[0], info)
  checkModule(quote.report, info)
  const level = guestLevel({ ...machine, enclaveSvn: quote.enclave.svn }, quote.report, info, identity)
  checkStatus(level.status, level.advisories, rules)
  const evaluation = Math.min(info.evaluation, identity.evaluation)
  checkEvaluation(evaluation, rules)
  checkAttributes(quote.report, rules)
  checkMeasurements({ ...quote.report.measurements }, rules.measurements, refuseTdx)

  const { measurements, reportData } = quote.report
  const ends = [...[...chain, ...signers].map(({ notAfter }) => notAfter), info.nextUpdate, identity.nextUpdate]
  return {
    platform: 'tdx',
    measurements,
    reportData: Uint8Array.from(reportData),
    status: level.status,
    tcbDate: level.date,
    advisories: level.advisories,
    evaluation,
    fmspc: machine.fmspc,
    validUntil: Math.min(...ends, collateral.pckCrl.nextUpdate, collateral.rootCrl.nextUpdate),
  }
}
