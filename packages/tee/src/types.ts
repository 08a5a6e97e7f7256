import type { Clock, Logger, Metrics, NetworkId, PeerId, Ticket, UniqueId, WaitOptions } from '@mosaik/core'

/** Kinds of trusted execution environments: Intel TDX, AMD SEV-SNP, Arm CCA. */
export type Platform = 'tdx' | 'snp' | 'cca'

/** Evidence about a guest, exactly as its platform produced it: a TDX quote (version 4 or 5), an SNP report (1184 bytes), or a CCA token. */
export interface Evidence {
  readonly platform: Platform
  readonly report: Uint8Array
  /** DER certificates that came with an SNP report. */
  readonly certificates?: readonly Uint8Array[]
}

/** Registers of a TDX guest, 96 lower-case hex digits each. */
export interface TdxMeasurements {
  /** Measurement of the guest's initial memory, which contains only the firmware. */
  readonly mrtd: string
  /** Configuration of firmware and virtual machine, which depends on the number of CPUs and the amount of memory. */
  readonly rtmr0: string
  /** Measurement of the kernel. */
  readonly rtmr1: string
  /** Measurement of the kernel command line and the initrd. */
  readonly rtmr2: string
  /** Register for use by the guest; zeros unless the guest extends it. */
  readonly rtmr3: string
  /** Measurement of the TDX module. */
  readonly mrSeam: string
  /** A value that the host sets at launch, as are the next two fields. */
  readonly mrConfigId: string
  readonly mrOwner: string
  readonly mrOwnerConfig: string
}

/** Registers of an SNP guest as lower-case hex: 96 digits, but 64 for `hostData` and 32 for `familyId` and `imageId`. */
export interface SnpMeasurements {
  /** Measurement of the guest's initial memory: the firmware, and anything that the launcher adds to it. */
  readonly measurement: string
  /** A value that the host sets at launch. */
  readonly hostData: string
  /**
   * A value from the identity block that the guest's owner has signed, as are the next three fields. All are zero
   * without such a block.
   */
  readonly familyId: string
  readonly imageId: string
  readonly idKeyDigest: string
  readonly authorKeyDigest: string
}

/** Registers of a CCA realm as lower-case hex; their length depends on the realm's hash algorithm. */
export interface CcaMeasurements {
  /** Measurement of the realm's initial contents. */
  readonly rim: string
  /** A register that the realm can extend, as are the next three fields. */
  readonly rem0: string
  readonly rem1: string
  readonly rem2: string
  readonly rem3: string
  /** A value that the host sets at launch. */
  readonly personalization: string
}

/** Expected registers: every register named must be equal. In a list, one item must match. `'any'` accepts every guest. */
export type Criteria<M> = Partial<M> | readonly Partial<M>[] | 'any'

/** Contents of evidence that has not been verified. */
export type Inspection = {
  /** Version of the format. For CCA: 1 for tokens of earlier drafts, 2 for current ones. */
  readonly version: number
  /** 64 bytes that the guest chose. */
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
      /** Undefined for version 2 reports, which do not contain it. */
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

/** Reason of a refusal, for programs, logs and metric labels. */
export type TeeRefusalReason =
  // Format and collateral.
  | 'malformed'
  | 'unsupported'
  | 'no-collateral'
  | 'bad-collateral'
  | 'stale-collateral'
  | 'wrong-collateral'
  // Certificates and revocation lists.
  | 'untrusted-root'
  | 'bad-certificate'
  | 'expired-certificate'
  | 'bad-crl'
  | 'revoked'
  // Signatures, and the software that made them.
  | 'bad-signature'
  | 'wrong-enclave'
  | 'wrong-module'
  // Firmware status.
  | 'no-tcb-level'
  | 'tcb-status'
  | 'open-advisory'
  | 'old-evaluation'
  | 'old-tcb'
  // The guest.
  | 'debug'
  | 'attributes'
  | 'wrong-measurement'
  // The ticket.
  | 'wrong-platform'
  | 'wrong-report-data'
  | 'wrong-peer'
  | 'wrong-network'
  | 'quoted-in-future'
  | 'too-old'
  | 'expired'
  | 'lifetime-too-long'

/** `error.value` of an `ERR_ATTESTATION`, and of the `ERR_INVALID_TICKET` of a refused ticket. */
export interface TeeRefusal {
  /** Undefined if the platform could not be read. */
  readonly platform: Platform | undefined
  readonly reason: TeeRefusalReason
  /** The platform's status. Set for `tcb-status` and `open-advisory`. */
  readonly status?: TcbStatus
  /** Open advisories of the platform, like `INTEL-SA-01036`; with `tcb-status` and `open-advisory`. */
  readonly advisories?: readonly string[]
}

/** Intel's status of a platform's firmware. `TDRelaunch…`: the platform was updated after the guest had started. */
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
 * Responses of Intel's service, unchanged because signatures cover their bytes: `tcbInfo` and `qeIdentity` are complete bodies
 * (`{"tcbInfo":{…},"signature":"…"}`), chains are PEM, revocation lists DER.
 */
export interface TdxCollateral {
  readonly tcbInfo: string
  readonly tcbInfoChain: string
  readonly qeIdentity: string
  readonly qeIdentityChain: string
  readonly pckCrl: Uint8Array
  /** Unused: the list is checked with the CA certificate in the quote. Kept for other verifiers. */
  readonly pckCrlChain: string
  readonly rootCrl: Uint8Array
}

/** Data signed by a vendor about its machines: certificates, revocation lists, firmware status. */
export type Collateral = TdxCollateral | SnpCollateral

/** A TCB status or a property of the guest that is refused unless a policy allows it. */
export type TdxAllowance = Exclude<TcbStatus, 'UpToDate' | 'Revoked'> | 'debug' | 'sept-ve' | 'service-td' | 'perfmon'

/** Which TDX guests are trusted. */
export interface TdxPolicy {
  /** To identify a program, set `mrtd`, `rtmr1` and `rtmr2`; `mrtd` alone covers only the firmware. */
  readonly measurements: Criteria<TdxMeasurements>
  /**
   * Exceptions from the default. Statuses other than `UpToDate`; `debug`: the host can read the guest's memory; `sept-ve`: the host can unmap the
   * guest's pages unnoticed; `service-td`: a service guest can migrate this guest or act for it; `perfmon`: the guest can use performance counters.
   * Default: none. `Revoked` cannot be allowed.
   */
  readonly allow?: readonly TdxAllowance[]
  /** Advisories that may be open under a status in `allow`. Default: any. */
  readonly advisories?: readonly string[]
  /** Minimum `tcbEvaluationDataNumber` of TCB info and QE identity. Default: any. */
  readonly minEvaluation?: number
  /** DER certificates to trust in place of Intel's root, for use with mocks. */
  readonly roots?: readonly Uint8Array[]
}

/** Result of verifying a TDX quote. */
export interface TdxVerdict {
  readonly platform: 'tdx'
  readonly measurements: TdxMeasurements
  /** 64 bytes that the guest chose. */
  readonly reportData: Uint8Array
  readonly status: TcbStatus
  /** Date of the platform's TCB level, ms since the epoch. */
  readonly tcbDate: number
  /** Open advisories, sorted. */
  readonly advisories: readonly string[]
  /** The lower `tcbEvaluationDataNumber` of TCB info and QE identity. */
  readonly evaluation: number
  /** Machine type, 12 hex digits. */
  readonly fmspc: string
  /** Earliest expiry of certificates, revocation lists, TCB info and QE identity, ms since the epoch. */
  readonly validUntil: number
}

/** Security versions of an SNP platform. Only Turin and later processors have `fmc`. */
export interface SnpTcb {
  readonly bootloader: number
  readonly tee: number
  readonly snp: number
  readonly microcode: number
  readonly fmc?: number
}

/** Responses of AMD's service. */
export interface SnpCollateral {
  /** Certificate of the key that signs reports, VCEK or VLEK, DER. */
  readonly key: Uint8Array
  /** PEM of the issuing key (ASK or ASVK) and the root key (ARK), in any order. */
  readonly chain: string
  /** Revocation list of the root key, DER. */
  readonly crl?: Uint8Array
}

/** Which SNP guests are trusted. */
export interface SnpPolicy {
  readonly measurements: Criteria<SnpMeasurements>
  /**
   * Exceptions from the default. `debug`: the host can read the guest's memory; `migration`: a migration agent can move the guest; `no-crl`: the
   * revocation list may be missing. Default: none.
   */
  readonly allow?: readonly ('debug' | 'migration' | 'no-crl')[]
  /** Highest VMPL at which the report may have been requested. Default 0. */
  readonly vmpl?: number
  /** Minimum for the reported and the committed versions, field by field. Default: any. */
  readonly minTcb?: Partial<SnpTcb>
  /** DER certificates (ARK) to trust in place of AMD's roots, for use with mocks. */
  readonly roots?: readonly Uint8Array[]
}

/** Result of verifying an SNP report. */
export interface SnpVerdict {
  readonly platform: 'snp'
  readonly measurements: SnpMeasurements
  /** 64 bytes that the guest chose. */
  readonly reportData: Uint8Array
  /** Security versions that the platform reports. */
  readonly tcb: SnpTcb
  readonly product: string
  readonly signer: 'vcek' | 'vlek'
  /** Id of the chip, as hex. All zeros if the platform masks it. */
  readonly chipId: string
  readonly vmpl: number
  /** Earliest expiry of certificates and revocation list, ms since the epoch. */
  readonly validUntil: number
}

/** Attestation key of a CCA platform. CCA has no common root; obtain the key from the platform's manufacturer. */
export interface CcaKey {
  /** Public key, PEM or JWK as text. */
  readonly key: string
  /**
   * Restricts the key to the platform instance with this id (hex). `implementationId` restricts it to an
   * implementation. Default: no restriction.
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
  /** `debug`: accepts a platform that is not in the secured lifecycle state. Default: none. */
  readonly allow?: readonly 'debug'[]
}

/** Result of verifying a CCA token. */
export interface CcaVerdict {
  readonly platform: 'cca'
  readonly measurements: CcaMeasurements
  /** 64 bytes that the realm chose. */
  readonly reportData: Uint8Array
  /** Id of the platform instance, as hex. */
  readonly instanceId: string
  readonly implementationId: string
  /** Measurements of the platform's components, hex. */
  readonly software: readonly string[]
}

/** Claims of a ticket, bound by the evidence. Times are integers, in ms since the epoch. */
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
  replaceTicket(ticket: Ticket): void
  removeTicket(id: UniqueId): void
}

/** Synchronous lookup of collateral. */
export interface CollateralLookup {
  /** Returns the collateral for this evidence, or undefined if none is known. */
  find(evidence: Evidence): Collateral | undefined
}

/** Fetches collateral for one platform: `intelPcs()`, `amdKds()`, or your own implementation. */
export interface CollateralSource {
  readonly platform: Platform
  /** Fetches the collateral for this evidence. Rejects with `ERR_UNREACHABLE`, naming the service and the cause. */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
}

/** Collateral in memory, by machine type. Fetches what is missing, and refreshes an entry after half of its validity. */
export interface CollateralStore extends CollateralLookup, AsyncDisposable {
  /**
   * Returns the collateral in memory for this evidence. If there is none, returns undefined, and starts a background
   * fetch if the store has a source.
   */
  find(evidence: Evidence): Collateral | undefined
  /**
   * Returns the entry in memory, after fetching it if it is missing or due for a refresh. If all sources fail and no valid entry exists, rejects with
   * `ERR_UNREACHABLE`, naming the service and the cause.
   */
  fetch(evidence: Evidence, options?: WaitOptions): Promise<Collateral>
  /** Returns all entries as one file, for the `bundle` option on a machine without a network. */
  export(): Uint8Array
  /** Cancels running fetches. `find` continues to return entries in memory. Idempotent. */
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
  /** Directory that keeps the entries across restarts. Default: memory only. */
  readonly directory?: string
  /** Clock for expiry and refreshes. Default: the system clock. */
  readonly clock?: Pick<Clock, 'now' | 'after'>
  readonly logger?: Logger
  /** Counts `mosaik.tee.collateral.fetches{result}`. */
  readonly metrics?: Metrics
}
