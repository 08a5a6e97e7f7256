import { MosaikError, type WaitOptions } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { inspectEvidence } from './inspect.ts'
import { checkTexts } from './logic/options.ts'
import type {
  CcaMeasurements,
  CcaPolicy,
  Platform,
  QuoteProvider,
  SnpMeasurements,
  SnpPolicy,
  TdxMeasurements,
  TdxPolicy,
} from './types.ts'

/**
 * Options of `ownPolicy`: the measurement registers to compare, plus any other policy fields for this guest's platform.
 * On Arm CCA, `keys` is required.
 */
export type OwnPolicyOptions = WaitOptions &
  (
    | (Omit<TdxPolicy, 'measurements'> & { readonly registers?: readonly (keyof TdxMeasurements)[] })
    | (Omit<SnpPolicy, 'measurements'> & { readonly registers?: readonly (keyof SnpMeasurements)[] })
    | (Omit<CcaPolicy, 'measurements'> & { readonly registers?: readonly (keyof CcaMeasurements)[] })
  )

/** Options for `teeValidator`, with a policy for one platform. */
export interface OwnPolicy {
  readonly tdx?: TdxPolicy
  readonly snp?: SnpPolicy
  readonly cca?: CcaPolicy
}

/**
 * The measurement registers that identify a program. They depend neither on the machine's size nor on values that the
 * host sets.
 */
const PROGRAM_REGISTERS: Readonly<Record<Platform, readonly string[]>> = {
  tdx: ['mrtd', 'rtmr1', 'rtmr2'],
  snp: ['measurement'],
  cca: ['rim', 'rem1', 'rem2'],
}

/**
 * Creates a policy that accepts peers that run the same program as this guest:
 * `teeValidator({ id: 'guests', ...(await ownPolicy(provider)), collateral })`.
 *
 * The policy copies two things from this guest:
 * - The values of the measurement registers that the option `registers` names. The default is `mrtd`, `rtmr1` and
 *   `rtmr2` for TDX, `measurement` for SNP, and `rim`, `rem1` and `rem2` for CCA.
 * - The guest's privilege level, unless the option `vmpl` is set.
 *
 * Nothing else is copied. For example, even a guest in debug mode needs `allow: ['debug']` to accept other guests in
 * debug mode.
 *
 * Rejects with the errors of `provider.quote`, and with `ERR_INVALID_OPTION` for unknown registers. The other options
 * are validated later, by `teeValidator`.
 */
export async function ownPolicy(provider: QuoteProvider, options: OwnPolicyOptions = {}): Promise<OwnPolicy> {
  if (check.having('provider', provider, ['quote']) === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', 'provider is missing; use tsmProvider(), or a mock')
  const { registers, signal, ...policy } = check.options('options', options)
  if ('measurements' in policy)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'ownPolicy has no option "measurements"; use the option "registers" to name the registers to compare',
    )
  const { report } = await provider.quote(new Uint8Array(64), signal === undefined ? {} : { signal })
  const own = inspectEvidence(report)
  const names = checkTexts('registers', registers ?? PROGRAM_REGISTERS[own.platform], Object.keys(own.measurements))
  if (names.size === 0) throw new MosaikError('ERR_INVALID_OPTION', 'registers is empty; name at least one, or omit the option')
  const measurements = Object.fromEntries(Object.entries(own.measurements).filter(([name]) => names.has(name)))
  return { [own.platform]: { ...(own.platform === 'snp' && { vmpl: own.vmpl }), ...policy, measurements } }
}
