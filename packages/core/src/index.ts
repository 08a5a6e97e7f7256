/**
 * The lowest layer of Mosaik: ids and keys, codecs, watches and queues, links, tickets, errors, and the interfaces
 * (`Endpoint`, `Clock`, `Prng`, `Logger`, `Metrics`) that the other packages are written against.
 *
 * ```ts
 * import { createWatch, deriveId, generateSecretKey, peerIdOf, uniqueId } from '@mosaik/core'
 *
 * const me = peerIdOf(generateSecretKey())
 * const room = deriveId(uniqueId('my-app'), 'lobby')
 * const online = createWatch(false)
 * online.until((is) => is).then(() => console.log(`${me} is in ${room}`))
 * online.set(true)
 * ```
 *
 * @module
 */
export type { Lagged } from './async/broadcast.ts'
export { sleep } from './async/wait.ts'
export { createWatch, mapWatch } from './async/watch.ts'
export type { WaitOptions, Watch, WatchSource } from './async/watch.ts'
export { MosaikError } from './check/error.ts'
export type { ErrorCode, ErrorDetail } from './check/error.ts'
export { decodeCanonical } from './codec/canonical-decode.ts'
export { canonical } from './codec/canonical-encode.ts'
export type { CanonicalLimits, CanonicalValue } from './codec/canonical-encode.ts'
export { cbor } from './codec/cbor.ts'
export type { CborOptions } from './codec/cbor.ts'
export type { Codec, Datum, DatumWithInput, ExtraInput, StandardIssue, StandardResult, StandardSchemaV1 } from './codec/codec.ts'
export { datumCodec } from './codec/datum.ts'
export type { FunctionId, GroupId, NetworkId, PeerId, SecretKey, StoreId, StreamId, Tag, UniqueId } from './id/types.ts'
export { deriveId, ID_BYTES, idFromBytes, isUniqueId, randomId, shortId, toBytes, uniqueId } from './id/unique-id.ts'
export { isPeerId, peerIdFromPublicKey, publicKeyOf } from './identity/peer-id.ts'
export { generateSecretKey, peerIdOf, secretKey, seedOf, signWith } from './identity/secret-key.ts'
export { verify } from './identity/sign.ts'
export type { Disk, DiskFile, DiskLock, DiskSpace } from './io/disk.ts'
export type { Http, HttpAnswer, HttpOptions } from './io/http.ts'
export { CloseReasons } from './link/close-reason.ts'
export type { CloseReason } from './link/close-reason.ts'
export { createLink } from './link/create-link.ts'
export { MAX_MESSAGE_BYTES } from './link/link.ts'
export type { Link, LinkOptions } from './link/link.ts'
export { silentLogger } from './log/logger.ts'
export type { ApplicationLogger, Logger } from './log/logger.ts'
export { rememberWarnings } from './log/recent-warnings.ts'
export type { LoggedWarning } from './log/recent-warnings.ts'
export { builtInMetrics } from './metrics/built-in.ts'
export type { MetricDescription } from './metrics/built-in.ts'
export type { Counter, Gauge, Histogram, Labels, Metrics, MetricsScope, MetricsTextOptions } from './metrics/metrics.ts'
export { createMetrics, noMetrics } from './metrics/registry.ts'
export type { MetricsOptions } from './metrics/registry.ts'
export { isAddress, joinAddress, MAX_ADDRESS_LENGTH, readAddress, splitAddress } from './net/address.ts'
export type { ReadAddress } from './net/address.ts'
export type { ByteSink, ByteStream, ConnectionInfo, Endpoint, LocalProcesses, ProgramInfo } from './net/endpoint.ts'
export { MAX_GOSSIP_BYTES } from './net/gossip.ts'
export type { Gossip, GossipTopic, GossipVerdict } from './net/gossip.ts'
export { networkProof } from './net/network-proof.ts'
export { createNetworkSecrets } from './net/network-secret.ts'
export type { NetworkSecret, NetworkSecrets, SecretMismatch } from './net/network-secret.ts'
export type { Rendezvous, RendezvousSession, RendezvousTable } from './net/rendezvous.ts'
export { webFaces } from './net/web-streams.ts'
export type { ByteStreamCalls, WebFaces } from './net/web-streams.ts'
export type { Prng } from './random/prng.ts'
export { seededPrng } from './random/seeded.ts'
export { createTicket } from './ticket/ticket.ts'
export type { Expiration, Ticket, TicketHolder, TicketValidator, UpdatableValidator } from './ticket/ticket.ts'
export { validateTickets } from './ticket/validate.ts'
export type { Clock } from './time/clock.ts'
export { toMs } from './time/duration.ts'
export type { Duration } from './time/duration.ts'

// Internals that releases have exported. They keep working, but programs should not use them.
export { /** @deprecated */ AbortTracker } from './async/abort-tracker.ts'
export type { /** @deprecated */ Waiter } from './async/abort-tracker.ts'
export { /** @deprecated */ createBroadcast } from './async/broadcast.ts'
export type { /** @deprecated */ Broadcast, /** @deprecated */ BroadcastOptions } from './async/broadcast.ts'
export { /** @deprecated */ callSite, /** @deprecated */ located, /** @deprecated */ traced } from './async/call-site.ts'
export type { /** @deprecated */ CallSite } from './async/call-site.ts'
export { /** @deprecated */ createClosing } from './async/closing.ts'
export type { /** @deprecated */ Closing } from './async/closing.ts'
export { /** @deprecated */ createFifo } from './async/fifo.ts'
export type { /** @deprecated */ Fifo } from './async/fifo.ts'
export { /** @deprecated */ createMailbox } from './async/mailbox.ts'
export type { /** @deprecated */ Mailbox, /** @deprecated */ MailboxOptions } from './async/mailbox.ts'
export { /** @deprecated */ mustAwait } from './async/must-await.ts'
export { /** @deprecated */ createScope } from './async/scope.ts'
export type { /** @deprecated */ Scope, /** @deprecated */ ScopeOptions } from './async/scope.ts'
export { /** @deprecated */ abortable, /** @deprecated */ deadline, /** @deprecated */ explained } from './async/wait.ts'
export { /** @deprecated */ lazyWatch } from './async/watch.ts'
export { /** @deprecated */ YoungMap } from './async/young-map.ts'
export { /** @deprecated */ isBytes } from './check/bytes.ts'
export { /** @deprecated */ editDistance } from './check/edit-distance.ts'
export { /** @deprecated */ assert, /** @deprecated */ closedError, /** @deprecated */ otherCopyError } from './check/error.ts'
export {
  /** @deprecated */ optionNames,
  /** @deprecated */ waitNames,
  /** @deprecated */ warnUnknownOptions,
} from './check/option-names.ts'
export type { /** @deprecated */ OptionNames } from './check/option-names.ts'
export { /** @deprecated */ check, /** @deprecated */ layered } from './check/options.ts'
export { /** @deprecated */ withBuffers } from './codec/buffers.ts'
export { /** @deprecated */ canonicalInto, /** @deprecated */ canonicalPooled } from './codec/canonical-encode.ts'
export { /** @deprecated */ validateDatum, /** @deprecated */ validateDecoded, /** @deprecated */ withoutCopies } from './codec/datum.ts'
export { /** @deprecated */ createSlabAllocator } from './codec/slab.ts'
export type { /** @deprecated */ SlabAllocator } from './codec/slab.ts'
export { /** @deprecated */ compareBytes } from './id/unique-id.ts'
export { /** @deprecated */ CHUNK_BYTES } from './link/link.ts'
export { /** @deprecated */ componentLogger, /** @deprecated */ warnWhenLate } from './log/logger.ts'
export { /** @deprecated */ showAs } from './log/show-as.ts'
export { /** @deprecated */ singleLine } from './log/single-line.ts'
export { /** @deprecated */ metricsScope } from './metrics/metrics.ts'
export {
  /** @deprecated */ dialAddresses,
  /** @deprecated */ listenAddresses,
  /** @deprecated */ readPeerId,
  /** @deprecated */ readTarget,
} from './net/address.ts'
export { /** @deprecated */ createInboundGate } from './net/inbound-gate.ts'
export type { /** @deprecated */ InboundGate, /** @deprecated */ InboundLimits } from './net/inbound-gate.ts'
export { /** @deprecated */ localPair } from './net/local-pair.ts'
export { /** @deprecated */ isSecretMismatch, /** @deprecated */ secretOfTexts } from './net/network-secret.ts'
export { /** @deprecated */ createTicketCache } from './ticket/validate.ts'
export type { /** @deprecated */ TicketCache, /** @deprecated */ TicketCacheOptions } from './ticket/validate.ts'
export { /** @deprecated */ createAllowance } from './time/allowance.ts'
export type { /** @deprecated */ Allowance } from './time/allowance.ts'
export { /** @deprecated */ backoff } from './time/backoff.ts'
export type { /** @deprecated */ BackoffPolicy } from './time/backoff.ts'
