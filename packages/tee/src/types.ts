import type { ApplicationLogger, Clock, Metrics, NetworkId, PeerId, Ticket, UniqueId, WaitOptions } from '@mosaik/core'
import type { TicketPeriod } from '@mosaik/core/internal'

/** Kinds of trusted execution environments: Intel TDX, AMD SEV-SNP, Arm CCA. */
export type Platform = 'tdx' | 'snp' | 'cca'

/**
 * Hardware-signed evidence about a guest (a confidential VM), exactly as its platform produced it: a TDX quote (version
 * 4 or 5), an SNP report (1184 bytes), or a CCA token.
 */
export interface Evidence {
  readonly platform: Platform
  readonly report: Uint8Array
  /** DER certificates that came with an SNP report. */
  readonly certificates?: readonly Uint8Array[]
}

/** Measurement registers of a TDX guest: hashes of its software and configuration, 96 lower-case hex digits each. */
export interface TdxMeasurements {
  /** Measurement of the guest's initial memory, which contains only the firmware. */
  readonly mrtd: string
  /**
   * Measurement of the configuration of the firmware and the virtual machine. It depends on the number of CPUs and the
   * amount of memory.
   */
  readonly rtmr0: string
  /** Measurement of the kernel. */
  readonly rtmr1: string
  /** Measurement of the kernel command line and the initrd. */
  readonly rtmr2: string
  /**
   * Measurement register that the guest may use for its own purposes. All zeros until the guest hashes something into
   * it.
   */
  readonly rtmr3: string
  /** Measurement of the TDX module. */
  readonly mrSeam: string
  /** `mrConfigId` and the two fields after it are values that the host sets when it launches the guest. */
  readonly mrConfigId: string
  readonly mrOwner: string
  readonly mrOwnerConfig: string
}

/**
 * Measurements and launch values of an SNP guest, as lower-case hex. Each has 96 digits, except `hostData` (64),
 * `familyId` (32) and `imageId` (32).
 */
export interface SnpMeasurements {
  /** Measurement of the guest's initial memory: the firmware, and anything that the launcher adds to it. */
  readonly measurement: string
  /** A value that the host sets at launch. */
  readonly hostData: string
  /**
   * `familyId`, `imageId`, `idKeyDigest` and `authorKeyDigest` come from an optional identity block that the guest's
   * owner signs. Without that block, all four are zero.
   */
  readonly familyId: string
  readonly imageId: string
  readonly idKeyDigest: string
  readonly authorKeyDigest: string
}

/**
 * Measurement registers of a realm (an Arm CCA guest), as lower-case hex. Their length depends on the realm's hash
 * algorithm.
 */
export interface CcaMeasurements {
  /** Measurement of the realm's initial contents. */
  readonly rim: string
  /**
   * The first of four registers, `rem0` to `rem3`. The realm (the protected virtual machine) can hash further
   * measurements into them while it runs.
   */
  readonly rem0: string
  readonly rem1: string
  readonly rem2: string
  readonly rem3: string
  /** A value that the host sets at launch. */
  readonly personalization: string
}

/**
 * Expected values of a guest's measurement registers. Every register that is listed must have the listed value. If an
 * array is passed, the guest must match one of its elements. `'any'` accepts every guest.
 */
export type Criteria<M> = Partial<M> | readonly Partial<M>[] | 'any'

/** Contents of evidence that has not been verified. */
export type Inspection = {
  /** Version of the format. For CCA: 1 for tokens of earlier drafts, 2 for current ones. */
  readonly version: number
  /** The 64 bytes that the guest asked the hardware to include in the signed report. */
  readonly reportData: Uint8Array
  /** True when the host can read and change the guest's memory. */
  readonly debug: boolean
} & (
  | {
      readonly platform: 'tdx'
      readonly measurements: TdxMeasurements
      /** Machine type, 12 hex digits; undefined if the quote contains no readable certificate. */
      readonly fmspc: string | undefined
    }
  | {
      readonly platform: 'snp'
      readonly measurements: SnpMeasurements
      readonly tcb: SnpTcb
      /** The processor generation, such as `Milan`. Undefined for version 2 reports, which do not contain it. */
      readonly product: string | undefined
      readonly vmpl: number
    }
  | {
      readonly platform: 'cca'
      readonly measurements: CcaMeasurements
      /** Id of the platform instance, as hex. */
      readonly instanceId: string
      readonly implementationId: string
    }
)

/** The reason why an attestation was refused, as a short code for programs, logs and metric labels. */
export type TeeRefusalReason =
  // Problems with the format of the evidence, or with the vendor's collateral.
  | 'malformed'
  | 'unsupported'
  | 'no-collateral'
  | 'bad-collateral'
  | 'stale-collateral'
  | 'wrong-collateral'
  // Problems with certificates and revocation lists.
  | 'untrusted-root'
  | 'bad-certificate'
  | 'expired-certificate'
  | 'bad-crl'
  | 'revoked'
  // Problems with signatures, or with the software that made them.
  | 'bad-signature'
  | 'wrong-enclave'
  | 'wrong-module'
  // Problems with the patch status of the firmware.
  | 'no-tcb-level'
  | 'tcb-status'
  | 'open-advisory'
  | 'old-evaluation'
  | 'old-tcb'
  // Problems with the guest's settings or measurements.
  | 'debug'
  | 'attributes'
  | 'wrong-measurement'
  // Problems with the ticket that carries the evidence.
  | 'wrong-platform'
  | 'wrong-report-data'
  | 'wrong-peer'
  | 'wrong-network'
  | 'quoted-in-future'
  | 'too-old'
  | 'expired'
  | 'lifetime-too-long'

/**
 * Details of a refusal. This is the `value` of an `ERR_ATTESTATION` error, and of the `ERR_INVALID_TICKET` error for a
 * refused attestation ticket.
 */
export interface TeeRefusal {
  /** The platform that produced the refused evidence. Undefined if it could not be determined. */
  readonly platform: Platform | undefined
  readonly reason: TeeRefusalReason
  /** The platform's patch status. Set if the reason is `tcb-status` or `open-advisory`. */
  readonly status?: TcbStatus
  /**
   * Security advisories that still affect the platform, such as `INTEL-SA-01036`. Set if the reason is `tcb-status` or
   * `open-advisory`.
   */
  readonly advisories?: readonly string[]
}

/**
 * Patch status of a platform's firmware, as defined by Intel. The `TDRelaunch…` values mean that the platform was
 * updated after the guest had started.
 */
export type TcbStatus =
  | 'UpToDate'
  | 'SWHardeningNeeded'
  | 'ConfigurationNeeded'
  | 'ConfigurationAndSWHardeningNeeded'
  | 'OutOfDate'
  | 'OutOfDateConfigurationNeeded'
  | 'TDRelaunchAdvised'
  | 'TDRelaunchAdvisedConfigurationNeeded'
  | 'Revoked'

/**
 * The documents from Intel's service that are needed to verify a TDX quote. They are kept unchanged, because signatures
 * cover their exact bytes. `tcbInfo` and `qeIdentity` are complete response bodies (`{"tcbInfo":{…},"signature":"…"}`),
 * certificate chains are PEM, and revocation lists are DER.
 */
export interface TdxCollateral {
  readonly tcbInfo: string
  readonly tcbInfoChain: string
  readonly qeIdentity: string
  readonly qeIdentityChain: string
  readonly pckCrl: Uint8Array
  /**
   * Certificate chain of the issuer of the revocation list `pckCrl`. It is included only for other verification
   * software. This package verifies `pckCrl` with the CA certificate that the quote contains.
   */
  readonly pckCrlChain: string
  readonly rootCrl: Uint8Array
}

/** Data signed by a vendor about its machines: certificates, revocation lists, firmware status. */
export type Collateral = TdxCollateral | SnpCollateral

/**
 * A value for a TDX policy's `allow` list. It names a firmware patch status or a guest property that is refused by
 * default.
 */
export type TdxAllowance = Exclude<TcbStatus, 'UpToDate' | 'Revoked'> | 'debug' | 'sept-ve' | 'service-td' | 'perfmon'

/** Which TDX guests are trusted. */
export interface TdxPolicy {
  /**
   * The accepted values of the guest's measurement registers. To accept only a specific program, set `mrtd`, `rtmr1`
   * and `rtmr2`. `mrtd` alone identifies only the firmware.
   *
   * @example
   * ```ts
   * import { teeValidator } from 'mosaik/tee'
   * import { buildImage } from 'mosaik/tee-image'
   *
   * const image = await buildImage({ base: 'debian', entry: 'server.mjs', output: 'image' })
   * const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements: image.measurements } })
   * ```
   */
  readonly measurements: Criteria<TdxMeasurements>
  /**
   * Conditions to accept that are refused by default. Default: none. Any patch status other than `UpToDate` can be
   * listed, except `Revoked`. The other values are:
   *
   * - `debug`: the host can read the guest's memory.
   *
   * - `sept-ve`: the host can unmap the guest's pages unnoticed.
   *
   * - `service-td`: another guest (a service TD) can migrate this guest or act for it.
   *
   * - `perfmon`: the guest can use performance counters.
   */
  readonly allow?: readonly TdxAllowance[]
  /**
   * Ids of the Intel security advisories to tolerate. A platform that is affected by any other advisory is refused.
   * Default: all advisories are tolerated.
   *
   * This option matters only for a platform that is not up to date, but whose patch status is listed in `allow`.
   */
  readonly advisories?: readonly string[]
  /**
   * Minimum `tcbEvaluationDataNumber`, the revision number of Intel's TCB info and quoting enclave identity documents.
   * Older documents are refused. Default: no minimum.
   */
  readonly minEvaluation?: number
  /**
   * DER certificates to trust in place of Intel's root, for use with mocks.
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
  readonly roots?: readonly Uint8Array[]
}

/** Result of verifying a TDX quote. */
export interface TdxVerdict {
  readonly platform: 'tdx'
  readonly measurements: TdxMeasurements
  /** The 64 bytes that the guest asked the hardware to include in the signed quote. */
  readonly reportData: Uint8Array
  readonly status: TcbStatus
  /** Date that Intel states for the platform's patch level (TCB level), in ms since the epoch. */
  readonly tcbDate: number
  /** Ids of the Intel security advisories that still affect the platform, sorted. */
  readonly advisories: readonly string[]
  /**
   * Revision number (`tcbEvaluationDataNumber`) of the Intel documents that were used for verification. There are two,
   * the TCB info and the quoting enclave identity. If their revision numbers differ, this is the lower one.
   */
  readonly evaluation: number
  /** Host type, 12 hex digits. */
  readonly fmspc: string
  /**
   * Time until which this result is valid, in ms since the epoch. It is the earliest expiry among the certificates,
   * revocation lists and Intel documents that were used.
   */
  readonly validUntil: number
}

/**
 * Security version numbers (patch levels) of the firmware components of an SNP platform. Only Turin and later
 * processors have `fmc`.
 */
export interface SnpTcb {
  readonly bootloader: number
  readonly tee: number
  readonly snp: number
  readonly microcode: number
  readonly fmc?: number
}

/** The certificates and revocation list from AMD's service that are needed to verify an SNP report. */
export interface SnpCollateral {
  /** DER certificate of the key that signs reports: the chip's own key (VCEK) or a cloud provider's key (VLEK). */
  readonly key: Uint8Array
  /** PEM certificates of AMD's intermediate CA (ASK or ASVK) and of AMD's root (ARK), in any order. */
  readonly chain: string
  /** Revocation list of the root key, DER. */
  readonly crl?: Uint8Array
}

/** Which SNP guests are trusted. */
export interface SnpPolicy {
  readonly measurements: Criteria<SnpMeasurements>
  /**
   * Conditions to accept that are refused by default. `debug`: the host can read the guest's memory. `migration`: a
   * migration agent can move the guest. `no-crl`: the revocation list is missing. Default: none.
   */
  readonly allow?: readonly ('debug' | 'migration' | 'no-crl')[]
  /**
   * The least privileged level (VMPL) at which the guest may have requested its report. A higher number means less
   * privilege, so reports with a number above this one are refused. Default 0, the most privileged level.
   */
  readonly vmpl?: number
  /**
   * Minimum security version of each firmware component. An attestation report lists two versions for each component,
   * which AMD calls "reported" and "committed". Both must reach the minimum. Default: no minimum.
   */
  readonly minTcb?: Partial<SnpTcb>
  /** DER certificates (ARK) to trust in place of AMD's roots, for use with mocks. */
  readonly roots?: readonly Uint8Array[]
}

/** Result of verifying an SNP report. */
export interface SnpVerdict {
  readonly platform: 'snp'
  readonly measurements: SnpMeasurements
  /** The 64 bytes that the guest asked the hardware to include in the signed report. */
  readonly reportData: Uint8Array
  /** Security versions that the platform reports. */
  readonly tcb: SnpTcb
  readonly product: string
  readonly signer: 'vcek' | 'vlek'
  /** Id of the chip, as hex. All zeros if the platform masks it. */
  readonly chipId: string
  readonly vmpl: number
  /**
   * Time until which this result is valid, in ms since the epoch. It is the earliest expiry among the certificates and
   * the revocation list.
   */
  readonly validUntil: number
}

/** Attestation key of a CCA platform. CCA has no common root; obtain the key from the platform's manufacturer. */
export interface CcaKey {
  /** The public key as text, in PEM or JWK format. */
  readonly key: string
  /**
   * If set, the key is trusted only for the platform instance with this id (hex). Likewise, `implementationId`
   * restricts the key to one platform implementation. Default: no restriction.
   */
  readonly instanceId?: string
  readonly implementationId?: string
}

/** Which CCA realms are trusted. */
export interface CcaPolicy {
  readonly measurements: Criteria<CcaMeasurements>
  readonly keys: readonly CcaKey[]
  /** Accepted measurements (hex) of platform components. Default: any. */
  readonly software?: readonly string[]
  /**
   * Conditions to accept although they are normally refused. The only one is `debug`, which means that the platform is
   * not in its "secured" lifecycle state. Default: none.
   */
  readonly allow?: readonly 'debug'[]
}

/** Result of verifying a CCA token. */
export interface CcaVerdict {
  readonly platform: 'cca'
  readonly measurements: CcaMeasurements
  /** The 64 bytes that the realm (the guest) asked the platform to include in the signed token. */
  readonly reportData: Uint8Array
  /** Id of the platform instance, as hex. */
  readonly instanceId: string
  readonly implementationId: string
  /** Measurements of the platform's components, hex. */
  readonly software: readonly string[]
}

/**
 * The statements that an attestation ticket makes. The hardware's signed report contains a hash of them. Times are
 * integers, in ms since the epoch.
 */
export interface TeeClaims {
  readonly peerId: PeerId
  readonly networkId: NetworkId
  /** Time at which the evidence was requested, by the guest's clock. */
  readonly quotedAt: number
  readonly expiresAt: number
}

/** Produces evidence about the guest that this program runs in. */
export interface QuoteProvider {
  readonly platform: Platform
  /**
   * Produces evidence that includes `reportData`. Rejects with `ERR_INVALID_OPTION` unless `reportData` has 64 bytes.
   */
  quote(reportData: Uint8Array, options?: WaitOptions): Promise<Evidence>
}

/** The part of `@mosaik/discovery` that `attest` uses. `network.discovery` implements it. */
export interface TicketBoard {
  readonly me: { readonly peerId: PeerId; readonly networkId: NetworkId }
  /** @internal The node's endpoint, whose logger is the default. */
  readonly endpoint?: { readonly logger?: ApplicationLogger }
  /** Without this method, each renewal replaces the previous ticket at once. */
  addTicket?(ticket: Ticket): void
  /** @internal Records the period of a published ticket, for the node's report and metrics. */
  noteTicket?(id: UniqueId, period: TicketPeriod): void
  replaceTicket(ticket: Ticket): void
  removeTicket(id: UniqueId): void
}

/**
 * Synchronous lookup of collateral. Collateral is the vendor's signed data, such as certificates, that is needed to
 * verify evidence.
 */
export interface CollateralLookup {
  /** Returns the collateral for this evidence, or undefined if none is known. */
  find(evidence: Evidence): Collateral | undefined
}

/** Fetches collateral for one platform: `intelPcs()`, `amdKds()`, or your own implementation. */
export interface CollateralSource {
  readonly platform: Platform
  /**
   * Fetches the collateral (the vendor's certificates and lists) that is needed to verify this evidence. Rejects with
   * `ERR_UNREACHABLE` on failure; the error names the service and the cause.
   */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
}

/**
 * In-memory cache of collateral: the vendor's certificates and lists that are needed to verify evidence. It has one
 * entry per host type. It fetches missing entries, and refreshes an entry halfway through its validity period.
 */
export interface CollateralStore extends CollateralLookup, AsyncDisposable {
  /**
   * Returns the cached collateral (the vendor's certificates and lists) that is needed to verify this evidence. Returns
   * undefined if none is cached. In that case, a store that has a source starts to fetch the collateral in the
   * background.
   */
  find(evidence: Evidence): Collateral | undefined
  /**
   * Returns the collateral (the vendor's certificates and lists) needed to verify this evidence. Fetches the collateral
   * first if it is missing or due for a refresh. Rejects with `ERR_UNREACHABLE` if all sources fail and the store has
   * no valid collateral. The error names the service and the cause.
   */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
  /**
   * Returns the store's whole content as one file. Pass it as the `bundle` option of a store on a host without a
   * network.
   */
  export(): Uint8Array
  /** Cancels running fetches. After closing, `find` still returns the entries that are in memory. Idempotent. */
  close(): Promise<void>
}

export interface CollateralStoreOptions {
  /**
   * Sources to try in order, until one returns collateral that is valid and newer than the store's. Default: none, so
   * the store makes no requests.
   */
  readonly sources?: readonly CollateralSource[]
  /** Output of another store's `export()`. */
  readonly bundle?: Uint8Array
  /**
   * Directory in which the store saves its collateral (the vendor's certificates and lists), to keep it across
   * restarts. Default: memory only.
   */
  readonly directory?: string
  /** Clock for expiry and refreshes. Default: the system clock. */
  readonly clock?: Pick<Clock, 'now' | 'after'>
  /**
   * Receives a warning when a refresh fails, or when collateral without a source expires within a week, and then at most
   * hourly. Default: warnings go to stderr.
   */
  readonly logger?: ApplicationLogger
  /** Registry in which fetches are counted, as `mosaik.tee.collateral.fetches{result}`. */
  readonly metrics?: Metrics
}
