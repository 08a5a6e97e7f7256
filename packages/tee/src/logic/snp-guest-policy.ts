import type { SnpTcb } from '../types.ts'
import type { SnpReport } from '../wire/snp-report.ts'
import type { SnpRules } from './policy.ts'
import { refuseSnp } from './refusal.ts'
import { tcbText } from './snp-product.ts'

const MIGRATION = 1n << 18n
const DEBUG = 1n << 19n

export function isSnpDebug({ policy }: Pick<SnpReport, 'policy'>): boolean {
  return (policy & DEBUG) !== 0n
}

/**
 * Checks the settings of a guest (the virtual machine) against the policy. Unless the policy allows them, it refuses
 * these cases, with these reasons:
 * - `debug`: the host can debug the guest.
 * - `attributes`: the guest can be migrated.
 * - `attributes`: the report was requested from a privilege level that is too low. A higher VMPL means less privilege.
 */
export function checkGuestPolicy(report: SnpReport, { allow, vmpl }: SnpRules): void {
  if (isSnpDebug(report) && !allow.has('debug')) {
    refuseSnp('debug', `the host can read the guest's memory (policy 0x${report.policy.toString(16)}); to accept this, allow 'debug'`)
  }
  if ((report.policy & MIGRATION) !== 0n && !allow.has('migration')) {
    refuseSnp('attributes', "a migration agent can move the guest; to accept this, allow 'migration'")
  }
  if (report.vmpl > vmpl) refuseSnp('attributes', `the report was requested at VMPL ${report.vmpl}; the policy allows up to ${vmpl}`)
}

/** Refuses platforms with older firmware than the policy asks for. */
export function checkTcb({ tcb, committedTcb }: SnpReport, { minTcb }: SnpRules): void {
  const isOlder = (found: SnpTcb): boolean => Object.entries(minTcb).some(([name, least]) => (found[name as keyof SnpTcb] ?? 0) < least)
  const older = [tcb, committedTcb].find(isOlder)
  if (older !== undefined) refuseSnp('old-tcb', `the firmware is too old: the platform has ${tcbText(older)}; minTcb is ${tcbText(minTcb)}`)
}
