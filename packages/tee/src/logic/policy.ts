import { check } from '@mosaik/core/internal'
import type {
  CcaKey,
  CcaMeasurements,
  CcaPolicy,
  SnpMeasurements,
  SnpPolicy,
  SnpTcb,
  TdxAllowance,
  TdxMeasurements,
  TdxPolicy,
} from '../types.ts'
import type { CheckedCriteria } from './criteria.ts'
import { checkCriteria, checkHex, checkNames, checkRoots, checkTexts } from './options.ts'
import type { RegisterSizes } from './options.ts'

/** A validated copy of a `TdxPolicy`. */
export interface TdxRules {
  readonly measurements: CheckedCriteria
  readonly allow: ReadonlySet<string>
  /**
   * Ids of the Intel security advisories that the platform may still be affected by. If undefined, all are tolerated.
   */
  readonly advisories: ReadonlySet<string> | undefined
  readonly minEvaluation: number | undefined
  /** Trusted root certificates as DER. If empty, Intel's root is used. */
  readonly roots: readonly Uint8Array[]
}

/** A validated copy of an `SnpPolicy`. */
export interface SnpRules {
  readonly measurements: CheckedCriteria
  readonly allow: ReadonlySet<string>
  readonly vmpl: number
  readonly minTcb: Partial<SnpTcb>
  /** Trusted root certificates as DER. If empty, AMD's roots are used. */
  readonly roots: readonly Uint8Array[]
}

/** A validated copy of a `CcaPolicy`. */
export interface CcaRules {
  readonly measurements: CheckedCriteria
  readonly keys: readonly CcaKey[]
  /** Accepted measurements of platform components. If undefined, any are accepted. */
  readonly software: ReadonlySet<string> | undefined
  readonly allow: ReadonlySet<string>
}

const TDX_ALLOWANCES: readonly TdxAllowance[] = [
  'SWHardeningNeeded',
  'ConfigurationNeeded',
  'ConfigurationAndSWHardeningNeeded',
  'OutOfDate',
  'OutOfDateConfigurationNeeded',
  'TDRelaunchAdvised',
  'TDRelaunchAdvisedConfigurationNeeded',
  'debug',
  'sept-ve',
  'service-td',
  'perfmon',
]
export const TDX_REGISTERS: RegisterSizes<TdxMeasurements> = {
  mrtd: [48],
  rtmr0: [48],
  rtmr1: [48],
  rtmr2: [48],
  rtmr3: [48],
  mrSeam: [48],
  mrConfigId: [48],
  mrOwner: [48],
  mrOwnerConfig: [48],
}
export const SNP_REGISTERS: RegisterSizes<SnpMeasurements> = {
  measurement: [48],
  hostData: [32],
  familyId: [16],
  imageId: [16],
  idKeyDigest: [48],
  authorKeyDigest: [48],
}
/**
 * Possible sizes in bytes of the measurements of an Arm CCA realm (a confidential VM). They are SHA-256, SHA-384 or
 * SHA-512 hashes.
 */
const HASH_BYTES = [32, 48, 64]
const CCA_REGISTERS: RegisterSizes<CcaMeasurements> = {
  rim: HASH_BYTES,
  rem0: HASH_BYTES,
  rem1: HASH_BYTES,
  rem2: HASH_BYTES,
  rem3: HASH_BYTES,
  personalization: [64],
}
const TCB_FIELDS: readonly (keyof SnpTcb)[] = ['bootloader', 'tee', 'snp', 'microcode', 'fmc']
const MAX_KEYS = 64
const MAX_VMPL = 3

/** Validates and copies a TDX policy. Throws `ERR_INVALID_OPTION`. */
export function checkTdxPolicy(name: string, policy: TdxPolicy): TdxRules {
  checkNames(name, policy, ['measurements', 'allow', 'advisories', 'minEvaluation', 'roots'] satisfies (keyof TdxPolicy)[])
  return {
    measurements: checkCriteria(`${name}.measurements`, policy.measurements, TDX_REGISTERS),
    allow: checkTexts(`${name}.allow`, policy.allow, TDX_ALLOWANCES),
    advisories: policy.advisories === undefined ? undefined : checkTexts(`${name}.advisories`, policy.advisories),
    minEvaluation: check.integer(`${name}.minEvaluation`, policy.minEvaluation, { min: 0, default: undefined }),
    roots: checkRoots(`${name}.roots`, policy.roots),
  }
}

/** Validates and copies an SNP policy. Throws `ERR_INVALID_OPTION`. */
export function checkSnpPolicy(name: string, policy: SnpPolicy): SnpRules {
  checkNames(name, policy, ['measurements', 'allow', 'vmpl', 'minTcb', 'roots'] satisfies (keyof SnpPolicy)[])
  const { minTcb = {} } = policy
  checkNames(`${name}.minTcb`, minTcb, TCB_FIELDS)
  for (const [field, least] of Object.entries(minTcb)) check.integer(`${name}.minTcb.${field}`, least, { min: 0, max: 255 })
  return {
    measurements: checkCriteria(`${name}.measurements`, policy.measurements, SNP_REGISTERS),
    allow: checkTexts(`${name}.allow`, policy.allow, ['debug', 'migration', 'no-crl']),
    vmpl: check.integer(`${name}.vmpl`, policy.vmpl, { min: 0, max: MAX_VMPL, default: 0 }),
    minTcb: { ...minTcb },
    roots: checkRoots(`${name}.roots`, policy.roots),
  }
}

/** Validates and copies a CCA policy. Throws `ERR_INVALID_OPTION`. */
export function checkCcaPolicy(name: string, policy: CcaPolicy): CcaRules {
  checkNames(name, policy, ['measurements', 'keys', 'software', 'allow'] satisfies (keyof CcaPolicy)[])
  const software = check.list(`${name}.software`, policy.software, (itemName, value) => checkHex(itemName, value, HASH_BYTES))
  return {
    measurements: checkCriteria(`${name}.measurements`, policy.measurements, CCA_REGISTERS),
    keys: check.list(`${name}.keys`, policy.keys, checkKey, { min: 1, max: MAX_KEYS }),
    software: policy.software === undefined ? undefined : new Set(software),
    allow: checkTexts(`${name}.allow`, policy.allow, ['debug']),
  }
}

function checkKey(name: string, key: CcaKey): CcaKey {
  checkNames(name, key, ['key', 'instanceId', 'implementationId'] satisfies (keyof CcaKey)[])
  return {
    key: check.text(`${name}.key`, key.key),
    ...(key.instanceId !== undefined && { instanceId: checkHex(`${name}.instanceId`, key.instanceId) }),
    ...(key.implementationId !== undefined && { implementationId: checkHex(`${name}.implementationId`, key.implementationId) }),
  }
}
