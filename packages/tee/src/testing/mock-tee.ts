import { canonical, decodeCanonical, MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import { checkNames, checkRegisters } from '../logic/options.ts'
import { SNP_REGISTERS, TDX_REGISTERS } from '../logic/policy.ts'
import type { Collateral, CollateralLookup, QuoteProvider, SnpMeasurements, TdxMeasurements } from '../types.ts'
import { keyBytes, keyFrom } from './der.ts'
import { chipIdOf, createAmdMachine, createAmdVendor } from './mock-amd.ts'
import { createIntelMachine, createIntelVendor } from './mock-intel.ts'

/**
 * A simulated platform with its own vendor. Its evidence passes the real verification only under a policy that trusts
 * the mock's root certificates (`roots`).
 */
export interface MockTee {
  readonly provider: QuoteProvider
  readonly collateral: CollateralLookup
  /** The mock vendor's root certificates, for the `roots` of a policy. */
  readonly roots: readonly Uint8Array[]
  /** The mock vendor's keys. Pass them to `createMockTee({ vendor })` in another process to share the same root. */
  readonly vendor: Uint8Array
  /**
   * Adds this host to the vendor's revocation list. For SNP it revokes the CA that certifies all hosts instead,
   * because AMD's lists do not name single chips.
   */
  revoke(): void
}

export interface MockTeeOptions {
  /** The platform to simulate. Default 'tdx'. */
  readonly platform?: 'tdx' | 'snp'
  /**
   * Registers of the guest. Default: zeros.
   *
   * @example
   * ```ts
   * import { createMockTee } from 'mosaik/tee/testing'
   *
   * const tee = createMockTee({ measurements: { rtmr1: 'a1'.repeat(48) } })
   * ```
   */
  readonly measurements?: Partial<TdxMeasurements> | Partial<SnpMeasurements>
  /**
   * The simulated hardware vendor, which owns the root certificate. To make two mocks of the same platform share one
   * root, pass the other mock's `vendor` property. Default: a new vendor.
   */
  readonly vendor?: Uint8Array
  /**
   * The mock's current time, in ms since the epoch. Default: the system time. The mock's collateral (the vendor's data
   * for verifying reports) is valid for 30 days, starting one day before this time.
   */
  readonly now?: number
}

/** The operations that the mock machines of both platforms have. */
interface Machine {
  readonly root: Uint8Array
  readonly vendor: Uint8Array
  report(reportData: Uint8Array): Uint8Array
  collateral(issued: number, chipId?: Uint8Array): Collateral
  revoke(): void
}

const DAY = 86_400_000

/**
 * Simulates a processor and its vendor, so that you can test attestation without special hardware.
 *
 * @example
 * ```ts
 * import { attest } from 'mosaik/tee'
 * import { createMockTee } from 'mosaik/tee/testing'
 *
 * const tee = createMockTee({ measurements: { rtmr1: 'a1'.repeat(48) } })
 * await using attestation = await attest(network.discovery, { provider: tee.provider })
 * ```
 */
export function createMockTee(options: MockTeeOptions = {}): MockTee {
  checkNames('options', options, ['platform', 'measurements', 'vendor', 'now'] satisfies (keyof MockTeeOptions)[])
  const platform = check.oneOf<'tdx' | 'snp', 'tdx'>('platform', options.platform, ['tdx', 'snp'], { default: 'tdx' })
  const now = check.integer('now', options.now, { default: systemClock.now() })
  const machine = (platform === 'tdx' ? tdxMachine : snpMachine)(options, now)
  let issued = now - DAY
  let latest: { readonly chip: string; readonly collateral: Collateral } | undefined
  const find: CollateralLookup['find'] = (evidence) => {
    const chipId = platform === 'snp' ? chipIdOf(evidence.report) : undefined
    const chip = String(chipId)
    if (latest?.chip !== chip) latest = { chip, collateral: machine.collateral(issued, chipId) }
    return latest.collateral
  }
  return {
    provider: {
      platform,
      quote: async (reportData) => {
        if (reportData.length !== 64)
          throw new MosaikError('ERR_INVALID_OPTION', `reportData has ${reportData.length} bytes; it must be 64`)
        return { platform, report: machine.report(reportData) }
      },
    },
    collateral: { find },
    roots: [new Uint8Array(machine.root)],
    vendor: machine.vendor,
    revoke: () => {
      machine.revoke()
      // Give the new revocation list a later date than the lists in existing tickets, because verifiers use the newest
      // list that they have seen. The date, `issued`, starts one day before `now`, which is by default the time at
      // which this mock was created. Each revocation moves it halfway towards `now`.
      //
      // The step has to be large, because the new list must also be newer than the lists of other mocks. A mock that
      // was created after this one starts with a slightly later date.
      issued = Math.round((issued + now) / 2)
      latest = undefined
    },
  }
}

function tdxMachine({ measurements = {}, vendor }: MockTeeOptions, now: number): Machine {
  const registers = checkRegisters<TdxMeasurements>('measurements', measurements as Partial<TdxMeasurements>, TDX_REGISTERS)
  const intel = vendor === undefined ? createIntelVendor(now) : readVendor(vendor, ['root', 'authority', 'signer'])
  const machine = createIntelMachine(intel, now)
  return { ...machine, root: intel.root, vendor: writeVendor(intel), report: (reportData) => machine.quote(reportData, registers) }
}

function snpMachine({ measurements = {}, vendor }: MockTeeOptions, now: number): Machine {
  const registers = checkRegisters<SnpMeasurements>('measurements', measurements as Partial<SnpMeasurements>, SNP_REGISTERS)
  const amd = vendor === undefined ? createAmdVendor(now) : readVendor(vendor, ['root', 'authority'])
  const machine = createAmdMachine(amd, now)
  return { ...machine, root: amd.root, vendor: writeVendor(amd), report: (reportData) => machine.report(reportData, registers) }
}

interface Vendor<K extends string> {
  readonly root: Uint8Array
  readonly keys: Readonly<Record<K, ReturnType<typeof keyFrom>>>
}

function writeVendor<K extends string>({ root, keys }: Vendor<K>): Uint8Array {
  return canonical([root, Object.fromEntries(Object.entries<ReturnType<typeof keyFrom>>(keys).map(([name, key]) => [name, keyBytes(key)]))])
}

function readVendor<const K extends string>(bytes: Uint8Array, names: readonly K[]): Vendor<K> {
  try {
    const [root, keys] = decodeCanonical(bytes) as [Uint8Array, Readonly<Record<string, Uint8Array>>]
    const all = names.map((name) => [name, keyFrom(keys[name] ?? new Uint8Array())] as const)
    return { root, keys: Object.fromEntries(all) as Vendor<K>['keys'] }
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', 'vendor is invalid; pass the vendor property of another mock of the same platform', {
      cause,
    })
  }
}
