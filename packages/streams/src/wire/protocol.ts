import type { CloseReason, InboundLimits } from '@mosaik/core'

export const STREAMS_PROTOCOL = '/mosaik/streams/1.0'

/** Largest encoded datum. */
export const MAX_DATUM_BYTES: number = 16 * 1024 * 1024
/** Largest message that a consumer may send: a subscribe with the largest criteria. */
export const MAX_SUBSCRIBE_BYTES: number = 17 * 1024
export const MAX_CRITERIA_BYTES: number = 16 * 1024
/** Most credit that a producer may hold, in items. Granting more is a protocol violation. */
export const MAX_CREDIT_ITEMS: number = 2 ** 20
/**
 * Most encoded bytes that a producer may have sent and the consumer's application has not yet read. It is twice the
 * largest datum, so half a window always fits one.
 */
export const WINDOW_BYTES: number = 2 * MAX_DATUM_BYTES

/**
 * Time within which a producer must reply to a subscribe, ms. It may first sync catalogs and measure the round-trip
 * time.
 */
export const HANDSHAKE_TIMEOUT_MS = 20_000
/**
 * Time for which a `wait` producer keeps a subscription after a lost connection, and the consumer node tries to resume
 * it, ms.
 */
export const KEEP_MS = 30_000
/** Most handshakes being checked at a time, in total and per peer. Further ones are refused with `TooManyRequests`. */
export const PENDING_HANDSHAKES: InboundLimits = { total: 1024, perPeer: 64 }
/** Most subscriptions of one peer to one stream, each with different criteria. */
export const MAX_SUBSCRIPTIONS_PER_PEER = 64

/** The reasons for refusing or ending a subscription, in addition to those that all protocols share. */
export const StreamCloseReasons: Readonly<Record<'NotAllowed' | 'StreamNotFound' | 'NotKept' | 'TooSlow' | 'NoCapacity', CloseReason>> =
  Object.freeze({
    /** The peer does not satisfy a `require` rule or a ticket validator, or no longer does. */
    NotAllowed: Object.freeze({ code: 10403, name: 'NotAllowed' }),
    /** The node has no producer of this stream. */
    StreamNotFound: Object.freeze({ code: 10404, name: 'StreamNotFound' }),
    /** The producer no longer has the subscription that the consumer tried to resume. */
    NotKept: Object.freeze({ code: 10410, name: 'NotKept' }),
    /** The consumer's queues were full, and the producer does not wait for it. */
    TooSlow: Object.freeze({ code: 10413, name: 'TooSlow' }),
    /** The producer already serves `maxConsumers` subscriptions. */
    NoCapacity: Object.freeze({ code: 10509, name: 'NoCapacity' }),
  })
