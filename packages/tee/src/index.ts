/**
 * Attestation tickets: streams, groups and collections accept only peers whose hardware proves which program they run.
 *
 * ```ts
 * import { attest, teeValidator, tsmProvider } from '@mosaik/tee'
 *
 * // In the guest: adds a ticket with evidence to the node's entry, and renews it.
 * await using attestation = await attest(network.discovery, { provider: await tsmProvider() })
 *
 * // On any node: only guests that booted this image may consume.
 * const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements: { mrtd: '91eb…', rtmr1: '87e5…', rtmr2: '0241…' } }, collateral })
 * network.streams.produce(Secrets, { requireTicket: onlyOurs })
 * ```
 *
 * @module
 */
export { attest } from './attest.ts'
export type { Attestation, AttestOptions } from './attest.ts'
export { verifyCcaToken } from './cca.ts'
export { createCollateralStore } from './collateral.ts'
export { amdKds } from './driver/kds.ts'
export type { AmdKdsOptions } from './driver/kds.ts'
export { intelPcs } from './driver/pcs.ts'
export type { IntelPcsOptions } from './driver/pcs.ts'
export { tsmProvider } from './driver/tsm.ts'
export type { TsmFiles, TsmOptions } from './driver/tsm.ts'
export { replayEventLog } from './event-log.ts'
export type { LoggedEvent, ReplayedLog } from './event-log.ts'
export { inspectEvidence } from './inspect.ts'
export { ownPolicy } from './own-policy.ts'
export type { OwnPolicy, OwnPolicyOptions } from './own-policy.ts'
export { verifySnpReport } from './snp.ts'
export { verifyTdxQuote } from './tdx.ts'
export { readTeeTicket } from './ticket.ts'
export type {
  CcaKey,
  CcaMeasurements,
  CcaPolicy,
  CcaVerdict,
  Collateral,
  CollateralLookup,
  CollateralSource,
  CollateralStore,
  CollateralStoreOptions,
  Criteria,
  Evidence,
  Inspection,
  Platform,
  QuoteProvider,
  SnpCollateral,
  SnpMeasurements,
  SnpPolicy,
  SnpTcb,
  SnpVerdict,
  TcbStatus,
  TdxAllowance,
  TdxCollateral,
  TdxMeasurements,
  TdxPolicy,
  TdxVerdict,
  TeeClaims,
  TeeRefusal,
  TeeRefusalReason,
  TicketBoard,
} from './types.ts'
export { teeValidator } from './validator.ts'
export type { TeeValidatorOptions } from './validator.ts'
