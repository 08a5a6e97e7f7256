import {
  canonical,
  deriveId,
  MosaikError,
  noMetrics,
  type Duration,
  type Expiration,
  type Metrics,
  type TicketHolder,
  type TicketValidator,
  type UpdatableValidator,
} from '@mosaik/core'
import { check, compareBytes, type FixedValidator, identified } from '@mosaik/core/internal'
import { verifyCcaWithRules } from './cca.ts'
import { checkClaims, type ClaimRules } from './logic/claims.ts'
import { checkNames, policyValue, unordered } from './logic/options.ts'
import { checkCcaPolicy, checkSnpPolicy, checkTdxPolicy, type CcaRules, type SnpRules, type TdxRules } from './logic/policy.ts'
import { refuserOf } from './logic/refusal.ts'
import { platformKey } from './pki/cca-keys.ts'
import { isSnpCollateral, isTdxCollateral } from './pki/collateral-key.ts'
import { amdRoots, intelRoots, rootsOf } from './pki/vendor-roots.ts'
import { verifySnpWithRules } from './snp.ts'
import { verifyTdxWithRules } from './tdx.ts'
import { reportDataOf, TEE_CLASS } from './ticket.ts'
import type { CcaPolicy, CollateralLookup, Platform, SnpPolicy, TdxPolicy, TeeRefusal, Collateral, Evidence } from './types.ts'
import { readTicket, type TicketContent } from './wire/ticket.ts'

/**
 * Options of `teeValidator`. Set a policy for at least one platform. If a platform has a list of policies, a guest must
 * satisfy one of them.
 */
export interface TeeValidatorOptions {
  /**
   * A name or an id that stands for this validator in the ids of groups, so that the other options can change, also
   * with `update`. Default: a hash of the options, so that any change makes new, empty groups.
   *
   * @example
   * ```ts
   * import { teeValidator } from 'mosaik/tee'
   * import { buildImage } from 'mosaik/tee-image'
   *
   * const image = await buildImage({ base: 'debian', entry: 'server.mjs', output: 'image' })
   * const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements: image.measurements } }) // keep the id for the next image
   * ```
   */
  readonly id?: string
  /**
   * The policy that an Intel TDX guest must satisfy, or a list of policies of which it must satisfy one.
   *
   * @example
   * ```ts
   * import { teeValidator } from 'mosaik/tee'
   * import { buildImage } from 'mosaik/tee-image'
   *
   * const image = await buildImage({ base: 'debian', entry: 'server.mjs', output: 'image' })
   * const onlyOurs = teeValidator({ id: 'guests', tdx: [{ measurements: image.measurements }] })
   * ```
   */
  readonly tdx?: TdxPolicy | readonly TdxPolicy[]
  readonly snp?: SnpPolicy | readonly SnpPolicy[]
  readonly cca?: CcaPolicy | readonly CcaPolicy[]
  /**
   * Source of collateral (the vendor's certificates and revocation lists). If the ticket also contains collateral, the
   * newer version of each document is used. Default: only the ticket's collateral is used.
   *
   * @example
   * ```ts
   * import { teeValidator } from 'mosaik/tee'
   * import { createMockTee } from 'mosaik/tee/testing'
   *
   * const measurements = { rtmr1: 'a1'.repeat(48) }
   * const tee = createMockTee({ measurements })
   * const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements, roots: tee.roots }, collateral: tee.collateral })
   * ```
   */
  readonly collateral?: CollateralLookup
  /** Maximum age of the evidence. Default '1440m'. */
  readonly maxAge?: Duration
  /** Maximum time from `quotedAt` to `expiresAt`. Default '1440m'. */
  readonly maxLifetime?: Duration
  /**
   * Refuses tickets whose evidence was requested (`quotedAt`) before this time, for example before a security incident.
   * In ms since the epoch. Default: no limit.
   */
  readonly notBefore?: number
  /** How far the guest's clock may be ahead of this node's clock, up to '10m'. Default '30s'. */
  readonly leeway?: Duration
  /** Time after which an accepted ticket is verified again, with current collateral. Default '60m', at least '1s'. */
  readonly recheck?: Duration
  /** Counts refusals by their reason: `mosaik.tee.refusals`. Default: not counted. */
  readonly metrics?: Metrics
}

interface Rules extends ClaimRules {
  readonly recheck: number
}

type PolicyVerifiers = Readonly<Record<Platform, readonly PolicyVerifier[]>>

const OPTIONS = [
  'id',
  'tdx',
  'snp',
  'cca',
  'collateral',
  'maxAge',
  'maxLifetime',
  'notBefore',
  'leeway',
  'recheck',
  'metrics',
] as const satisfies readonly (keyof TeeValidatorOptions)[]
const MAX_POLICIES = 16
const DAY = '1440m'

/**
 * Creates a validator for attestation tickets. It accepts a ticket if all of these hold:
 * - The ticket is bound to the peer that presents it.
 * - The ticket is within its time limits.
 * - At least one policy accepts the attested virtual machine.
 *
 * Otherwise the validator throws `ERR_INVALID_TICKET`, whose value is a {@link TeeRefusal}. If several policies refuse,
 * the first policy's refusal is reported.
 *
 * The id of a group includes the validator's `signature`. That is the `id`, or else a fingerprint of the options which
 * ignores `collateral`, `metrics` and the order within lists.
 *
 * Throws `ERR_INVALID_OPTION` for invalid or unknown options.
 *
 * @example
 * ```ts
 * import { teeValidator } from 'mosaik/tee'
 * import { buildImage } from 'mosaik/tee-image'
 *
 * const image = await buildImage({ base: 'debian', entry: 'server.mjs', output: 'image' })
 * const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements: image.measurements } })
 * const producer = network.streams.produce(defineStream<string>('secrets'), { requireTicket: onlyOurs })
 * ```
 */
export function teeValidator(options: TeeValidatorOptions & { readonly id: string }): UpdatableValidator<TeeValidatorOptions>
/** Without an `id`, the options can never change. */
export function teeValidator(options: TeeValidatorOptions): TicketValidator
export function teeValidator(options: TeeValidatorOptions): TicketValidator {
  checkNames('options', options, OPTIONS)
  return identified(options.id, fixedValidator(options, { tdx: [], snp: [], cca: [] }))
}

/** `kept` has the policies of the platforms that `options` does not name. */
function fixedValidator(options: TeeValidatorOptions, kept: PolicyVerifiers): FixedValidator<TeeValidatorOptions> {
  const verifiers: PolicyVerifiers = {
    tdx: 'tdx' in options ? check.list('tdx', options.tdx, tdxVerifier, { max: MAX_POLICIES }) : kept.tdx,
    snp: 'snp' in options ? check.list('snp', options.snp, snpVerifier, { max: MAX_POLICIES }) : kept.snp,
    cca: 'cca' in options ? check.list('cca', options.cca, ccaVerifier, { max: MAX_POLICIES }) : kept.cca,
  }
  if (Object.values(verifiers).every((list) => list.length === 0)) {
    throw new MosaikError('ERR_INVALID_OPTION', 'teeValidator needs a policy; set tdx, snp or cca')
  }
  const rules = checkRules(options)
  const lookup = check.having('collateral', options.collateral, ['find'])
  const metrics = options.metrics ?? noMetrics
  return {
    class: TEE_CLASS,
    signature: deriveId(TEE_CLASS, canonical([policyValue(rules), ...Object.values(verifiers).map(policiesValue)])),
    validate: (data: Uint8Array, holder: TicketHolder): Expiration => {
      try {
        return verify(verifiers, rules, lookup, readTicket(data), holder)
      } catch (cause) {
        if (!MosaikError.is(cause, 'ERR_ATTESTATION')) throw cause
        metrics.counter('mosaik.tee.refusals', { reason: (cause.value as TeeRefusal).reason }).add()
        throw new MosaikError('ERR_INVALID_TICKET', cause.message, { value: cause.value, cause })
      }
    },
    changed: (changes) => {
      checkNames('options', changes, OPTIONS)
      return fixedValidator({ ...rules, collateral: lookup, metrics, ...changes } as TeeValidatorOptions, verifiers)
    },
  }
}

function checkRules(options: TeeValidatorOptions): Rules {
  const maxAge = check.duration('maxAge', options.maxAge, { default: DAY })
  const maxLifetime = check.duration('maxLifetime', options.maxLifetime, { default: DAY })
  const notBefore = check.integer('notBefore', options.notBefore, { min: 0, default: undefined })
  const leeway = check.duration('leeway', options.leeway, { max: '10m', default: '30s' })
  const recheck = check.duration('recheck', options.recheck, { min: '1s', default: '60m' })
  return { maxAge, maxLifetime, notBefore, leeway, recheck }
}

function policiesValue(verifiers: readonly PolicyVerifier[]): readonly Uint8Array[] {
  return unordered(verifiers.map(({ rules }) => policyValue(rules)))
}

/** Verifies a ticket's content. Cheap checks run first. */
function verify(
  verifiers: PolicyVerifiers,
  rules: Rules,
  lookup: CollateralLookup | undefined,
  content: TicketContent,
  holder: TicketHolder,
): number {
  const { claims, evidence, collateral } = content
  const refuse = refuserOf(evidence.platform, 'ticket')
  const policies = verifiers[evidence.platform]
  if (policies.length === 0) refuse('wrong-platform', `the validator has no policy for ${evidence.platform}`)
  const end = checkClaims(claims, rules, holder, refuse)
  const { reportData, validUntil } = firstAccepting(policies, (policy) =>
    policy.verify(evidence, () => [lookup?.find(evidence), collateral], holder.now),
  )
  if (compareBytes(reportData, reportDataOf(claims)) !== 0) {
    refuse('wrong-report-data', 'the evidence is bound to another peer, network or time')
  }
  return Math.min(end, validUntil, holder.now + rules.recheck)
}

/** Returns the result of the first policy that accepts; if none does, throws the refusal of the first policy. */
function firstAccepting(policies: readonly PolicyVerifier[], verifyWith: (policy: PolicyVerifier) => VerifiedEvidence): VerifiedEvidence {
  let refusal = new Error('the validator has no policy for this evidence')
  for (const policy of policies) {
    try {
      return verifyWith(policy)
    } catch (error) {
      if (policy === policies[0]) refusal = error as Error
    }
  }
  throw refusal
}

/** Verifies evidence of one platform against one validated policy. */
interface PolicyVerifier {
  /**
   * The validated policy. It becomes part of the ticket validator's `signature`, the value that identifies the
   * validator's settings.
   */
  readonly rules: TdxRules | SnpRules | CcaRules
  verify(evidence: Evidence, collateralOf: () => readonly (Collateral | undefined)[], now: number): VerifiedEvidence
}

/** The parts of a verification result that are needed to validate a ticket. */
interface VerifiedEvidence {
  readonly reportData: Uint8Array
  readonly validUntil: number
}

/** Creates the verifier for a TDX policy. Throws `ERR_INVALID_OPTION`. */
function tdxVerifier(name: string, policy: TdxPolicy): PolicyVerifier {
  const rules = checkTdxPolicy(name, policy)
  rootsOf(rules.roots, intelRoots)
  return {
    rules,
    verify: ({ report }, collateralOf, now) =>
      verifyTdxWithRules(report, () => collateralOf().filter((one) => one !== undefined && isTdxCollateral(one)), now, rules),
  }
}

/** Creates the verifier for an SNP policy. Throws `ERR_INVALID_OPTION`. */
function snpVerifier(name: string, policy: SnpPolicy): PolicyVerifier {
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
function ccaVerifier(name: string, policy: CcaPolicy): PolicyVerifier {
  const rules = checkCcaPolicy(name, policy)
  rules.keys.forEach(({ key }, i) => platformKey(`${name}.keys[${i}].key`, key))
  return { rules, verify: ({ report }) => ({ ...verifyCcaWithRules(report, rules), validUntil: Infinity }) }
}
