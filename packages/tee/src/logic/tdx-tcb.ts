import type { TcbStatus } from '../types.ts'
import type { EnclaveIdentity, TcbLevel, ModuleIdentity, PublishedStatus, SvnLevel, TcbInfo } from '../wire/signed-json.ts'
import type { EnclaveReport, TdReport } from '../wire/tdx-quote.ts'
import type { TdxRules } from './policy.ts'
import { refuseTdx } from './refusal.ts'

/**
 * Intel's table for downgrading a platform's patch status when its TDX module or quoting enclave is out of date. It
 * maps the platform's own status to the downgraded one.
 */
const WITH_OLD_COMPONENT: Readonly<Record<PublishedStatus, PublishedStatus>> = {
  UpToDate: 'OutOfDate',
  SWHardeningNeeded: 'OutOfDate',
  ConfigurationNeeded: 'OutOfDateConfigurationNeeded',
  ConfigurationAndSWHardeningNeeded: 'OutOfDateConfigurationNeeded',
  OutOfDate: 'OutOfDate',
  OutOfDateConfigurationNeeded: 'OutOfDateConfigurationNeeded',
  Revoked: 'Revoked',
}

/**
 * Combines the patch status of a machine with the statuses of its components (TDX module and quoting enclave) into one
 * overall status.
 */
export function converge(machine: PublishedStatus, components: readonly TcbLevel[]): PublishedStatus {
  const has = (status: PublishedStatus): boolean => components.some((one) => one.status === status)
  if (has('Revoked')) return 'Revoked'
  return has('OutOfDate') ? WITH_OLD_COMPONENT[machine] : machine
}

const NO_ATTRIBUTES = '0000000000000000'

/**
 * Returns the TDX module's major version. It is the second byte of `tcb`, the security version numbers in a quote.
 * Intel's TCB info document has a separate module description for each major version above 0.
 */
function moduleVersion(tcb: Uint8Array): number {
  return tcb[1] ?? 0
}

function moduleIdentity(info: TcbInfo, version: number): ModuleIdentity | undefined {
  const id = moduleId(version)
  return info.modules.find((one) => one.id === id)
}

/** Refuses a guest whose TDX module is not signed by Intel, or has any attributes set. */
export function checkModule({ tcb, moduleSigner, moduleAttributes }: TdReport, info: TcbInfo): void {
  const version = moduleVersion(tcb)
  const expected = version === 0 ? info.module : moduleIdentity(info, version)
  if (expected === undefined) return refuseTdx('wrong-module', `Intel's TCB info does not list the TDX module ${moduleId(version)}`)
  if (moduleSigner !== expected.signer) refuseTdx('wrong-module', `the TDX module's signer is ${moduleSigner}, expected ${expected.signer}`)
  if (moduleAttributes !== expected.attributes || moduleAttributes !== NO_ATTRIBUTES) {
    refuseTdx('wrong-module', `the TDX module has the attributes ${moduleAttributes}, expected ${NO_ATTRIBUTES}`)
  }
}

function moduleId(version: number): string {
  return `TDX_${version.toString(16).toUpperCase().padStart(2, '0')}`
}

/**
 * Security version numbers (patch levels) of a machine and of its quoting enclave, the Intel enclave that signs quotes.
 */
interface PlatformTcb {
  readonly svns: readonly number[]
  readonly pceSvn: number
  readonly enclaveSvn: number
}

/**
 * Returns the platform's patch status (TCB level).
 *
 * Intel publishes a list of patch levels for each of three parts:
 * - the machine (in `info`);
 * - the TDX module (also in `info`);
 * - the quoting enclave, which signs quotes (in `enclave`).
 *
 * From each list, this function takes the first level whose minimum versions the platform reaches. It then combines
 * those levels into one. If the platform reaches no level of one of the lists, it is refused with `no-tcb-level`.
 *
 * `tdx` holds the security version numbers of the platform's TDX components.
 */
function levelOf(platform: PlatformTcb, tdx: Uint8Array, info: TcbInfo, enclave: EnclaveIdentity): TcbLevel {
  const version = moduleVersion(tdx)
  // If the TDX module's major version is above 0, the first two security version numbers in `tdx` describe the module
  // rather than the machine. Skip them when looking for the machine's patch level. The module's own patch level is
  // looked up separately below.
  const first = version > 0 ? 2 : 0
  const machine = info.levels.find(
    (level) =>
      platform.pceSvn >= level.pce &&
      level.sgx.every((least, i) => (platform.svns[i] ?? 0) >= least) &&
      level.tdx.every((least, i) => i < first || (tdx[i] ?? 0) >= least),
  )
  const parts = [
    machine ??
      refuseTdx(
        'no-tcb-level',
        `Intel lists no patch level (TCB level) for the host with versions ${platform.svns.join('.')}, PCE ${platform.pceSvn}, TDX ${tdx.join('.')}`,
      ),
    ...(version > 0 ? [svnLevelOf('TDX module', tdx[0] ?? 0, moduleIdentity(info, version)?.levels ?? [])] : []),
    svnLevelOf('quoting enclave', platform.enclaveSvn, enclave.levels),
  ] as const
  const [{ status }, ...components] = parts
  return {
    status: converge(status, components),
    date: Math.min(...parts.map(({ date }) => date)),
    advisories: [...new Set(parts.flatMap(({ advisories }) => advisories))].toSorted(),
  }
}

function svnLevelOf(what: string, svn: number, levels: readonly SvnLevel[]): TcbLevel {
  return (
    levels.find((level) => svn >= level.svn) ??
    refuseTdx('no-tcb-level', `Intel lists no patch level (TCB level) for the ${what} with version ${svn}`)
  )
}

const FINE: readonly TcbStatus[] = ['UpToDate', 'SWHardeningNeeded', 'ConfigurationNeeded', 'ConfigurationAndSWHardeningNeeded']

/**
 * Returns the patch status (TCB level) that applies to a guest. This is normally the status that the platform had when
 * the guest was launched. If the platform was out of date then and has been updated since, the returned status advises
 * relaunching the guest.
 */
export function guestLevel(
  platform: PlatformTcb,
  { tcb, currentTcb }: TdReport,
  info: TcbInfo,
  enclave: EnclaveIdentity,
): Omit<TcbLevel, 'status'> & { readonly status: TcbStatus } {
  const atLaunch = levelOf(platform, tcb, info, enclave)
  if (currentTcb === undefined) return atLaunch
  return { ...atLaunch, status: relaunched(atLaunch.status, levelOf(platform, currentTcb, info, enclave).status) }
}

/**
 * Returns a guest's patch status, taking into account that its platform may have been updated since the guest was
 * launched. If the platform was out of date at launch but is up to date today, the result advises relaunching the
 * guest. Otherwise the result is the status at launch.
 */
export function relaunched(atLaunch: PublishedStatus, today: PublishedStatus): TcbStatus {
  const wasOld = atLaunch === 'OutOfDate' || atLaunch === 'OutOfDateConfigurationNeeded'
  if (!wasOld || !FINE.includes(today)) return atLaunch
  const needsConfiguration = [atLaunch, today].some((status) => status.includes('Configuration'))
  return needsConfiguration ? 'TDRelaunchAdvisedConfigurationNeeded' : 'TDRelaunchAdvised'
}

/** Refuses a quote unless it was produced by Intel's own quoting enclave for TDX. */
export function checkEnclave(report: EnclaveReport, identity: EnclaveIdentity): void {
  const { miscSelectMask, attributesMask } = identity
  const fields: readonly (readonly [name: string, value: bigint | string | number, expected: bigint | string | number])[] = [
    ['MRSIGNER', report.signer, identity.signer],
    ['ISVPRODID', report.product, identity.product],
    ['MISCSELECT', numberOf(report.miscSelect) & numberOf(miscSelectMask), numberOf(identity.miscSelect)],
    ['attributes', numberOf(report.attributes) & numberOf(attributesMask), numberOf(identity.attributes)],
  ]
  for (const [name, value, expected] of fields) {
    if (value !== expected) refuseTdx('wrong-enclave', `${name} of the quoting enclave is ${shown(value)}, expected ${shown(expected)}`)
  }
}

function numberOf(hex: string): bigint {
  return BigInt(`0x${hex}`)
}

function shown(value: bigint | string | number): string {
  return typeof value === 'bigint' ? `0x${value.toString(16)}` : String(value)
}

/** An advisory affects all members at once. A restarted member refuses the others, so it cannot get the data back from them. */
const KEEP_RUNNING = 'do not restart members in memory while they refuse each other, or their data is lost'

/**
 * Checks a platform's patch status against the policy. Refuses with `tcb-status` if the policy does not allow the
 * status. Refuses with `open-advisory` if a security advisory affects the platform and the policy does not accept it.
 */
export function checkStatus(status: TcbStatus, advisories: readonly string[], { allow, advisories: accepted }: TdxRules): void {
  const detail = { status, advisories }
  const open = advisories.length === 0 ? '' : `, advisories ${advisories.join(', ')}`
  if (status === 'UpToDate') return
  if (!allow.has(status)) {
    const advice =
      status === 'Revoked'
        ? 'no policy can allow this status'
        : `allow '${status}' with its advisories in the running members, and then update the platform`
    refuseTdx('tcb-status', `${KEEP_RUNNING}: patch status ${status}${open}; ${advice}`, detail)
  }
  const other = accepted === undefined ? undefined : advisories.find((advisory) => !accepted.has(advisory))
  if (other !== undefined)
    refuseTdx(
      'open-advisory',
      `${KEEP_RUNNING}: patch status ${status}, and the open advisory ${other} is not in the policy's advisories`,
      detail,
    )
}

/**
 * Refuses outdated collateral, which lacks recent advisories. `evaluation` is the revision number of Intel's documents
 * (`tcbEvaluationDataNumber`), and must reach the policy's minimum.
 */
export function checkEvaluation(evaluation: number, { minEvaluation = 0 }: TdxRules): void {
  if (evaluation >= minEvaluation) return
  refuseTdx('old-evaluation', `the collateral is too old: it has tcbEvaluationDataNumber ${evaluation}; minEvaluation is ${minEvaluation}`)
}
