import type { TdReport } from '../wire/tdx-quote.ts'
import type { TdxRules } from './policy.ts'
import { refuseTdx } from './refusal.ts'

const bit = (...positions: readonly number[]): bigint => positions.reduce((sum, position) => sum | (1n << BigInt(position)), 0n)

/** Mask of the TDX attribute bits for debugging and profiling. Each of them lets the host observe the guest. */
const DEBUG = 0xffn
const SEPT_VE_DISABLE = bit(28)
const MIGRATABLE = bit(29)
const PERFMON = bit(63)
/**
 * TDX attribute bits that only add protection, and are therefore always accepted. They enable the processor features
 * LASS, PKS and Key Locker.
 */
const HARMLESS = bit(27, 30, 31)
/**
 * Masks for XFAM, the field that lists the extended processor features of a guest. `XFAM_NEEDED` has the bits that must
 * be set. `XFAM_KNOWN` has the bits that may be set: those that the TDX module defines, plus APX (bit 19).
 */
const XFAM_NEEDED = 0x3n
const XFAM_KNOWN = 0x6dbe7n | bit(19)

export function isTdxDebug({ attributes }: Pick<TdReport, 'attributes'>): boolean {
  return (attributes & DEBUG) !== 0n
}

/**
 * Checks a TDX guest's attributes against the policy. Refuses with the reason `debug` if the host can debug the guest,
 * and with `attributes` for any other property that the policy does not allow.
 */
export function checkAttributes(report: TdReport, { allow }: Pick<TdxRules, 'allow'>): void {
  const { attributes, xfam, serviceTds } = report
  const refuseUnless = (allowance: 'sept-ve' | 'service-td' | 'perfmon', isThere: boolean, what: string): void => {
    if (isThere && !allow.has(allowance)) refuseTdx('attributes', `${what}; to accept this, allow '${allowance}'`)
  }
  if (isTdxDebug(report) && !allow.has('debug')) {
    refuseTdx('debug', `the host can read the guest's memory (attributes ${shown(attributes)}); to accept this, allow 'debug'`)
  }
  refuseUnless('sept-ve', (attributes & SEPT_VE_DISABLE) === 0n, "the host may unmap the guest's pages unnoticed (SEPT_VE_DISABLE is off)")
  refuseUnless('perfmon', (attributes & PERFMON) !== 0n, 'the guest may use performance counters (PERFMON)')
  refuseUnless('service-td', (attributes & MIGRATABLE) !== 0n, 'the guest can be migrated')
  refuseUnless(
    'service-td',
    serviceTds.some((measurement) => !/^0*$/.test(measurement)),
    'a service TD (a helper guest, for example for migration) is bound to this guest',
  )
  const unknown = attributes & ~(DEBUG | SEPT_VE_DISABLE | MIGRATABLE | PERFMON | HARMLESS)
  if (unknown !== 0n) refuseTdx('attributes', `the guest has unknown attributes ${shown(unknown)}`)
  if ((xfam & XFAM_NEEDED) !== XFAM_NEEDED || (xfam & ~XFAM_KNOWN) !== 0n) {
    refuseTdx(
      'attributes',
      `the guest's set of processor features (XFAM) is ${shown(xfam)}, which is not supported; the known bits are ${shown(XFAM_KNOWN)}`,
    )
  }
}

function shown(bits: bigint): string {
  return `0x${bits.toString(16)}`
}
