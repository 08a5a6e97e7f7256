import type { CloseReason } from '@mosaik/core'
import type { InboundLimits } from '@mosaik/core/internal'
import type { Lagging } from '../types.ts'

export const STREAMS_PROTOCOL = '/mosaik/streams/1.1'
/** The same protocol with two further messages, in which a consumer node reports its filters and that it is reading. */
export const REPORTS_PROTOCOL = '/mosaik/streams/1.2'

/** Maximum size of an encoded datum, in bytes. Sending a larger one fails with `ERR_TOO_LARGE`. */
export const MAX_DATUM_BYTES: number = 16 * 1024 * 1024
/**
 * Maximum size of a message from a consumer, in bytes. It is large enough for a Subscribe message with the largest
 * allowed filter.
 */
export const MAX_SUBSCRIBE_BYTES: number = 17 * 1024
export const MAX_CRITERIA_BYTES: number = 16 * 1024
/** Maximum number of items for which a producer may hold flow-control credit. Granting more is a protocol violation. */
export const MAX_CREDIT_ITEMS: number = 2 ** 20
/**
 * The flow-control window, in encoded bytes. It limits how much data a producer may send ahead of what the consumer's
 * application has read. It is twice the maximum datum size, so any datum fits in half a window.
 */
export const WINDOW_BYTES: number = 2 * MAX_DATUM_BYTES

/**
 * Time in ms within which a producer must reply to a Subscribe message. Before replying, it may have to sync catalogs
 * and measure the round-trip time.
 */
export const HANDSHAKE_TIMEOUT_MS = 20_000
/**
 * Time in ms for which a subscription can be resumed after a lost connection. Applies only to producers with
 * `lagging: 'backpressure'` or `'wait'`.
 */
export const KEEP_MS = 30_000
/**
 * Maximum number of subscribe requests being checked at a time, in total and per peer. Further ones are refused with
 * `TooManyRequests`.
 */
export const PENDING_HANDSHAKES: InboundLimits = { total: 1024, perPeer: 64 }
/**
 * Maximum number of subscriptions of one peer to one stream, each with a different filter. Further ones are refused
 * with `TooManyRequests`.
 */
export const MAX_SUBSCRIPTIONS_PER_PEER = 64
/** The detail of that refusal. */
export const TOO_MANY_FILTERS = 'the peer already has the maximum number of subscriptions to this stream'
export const hasTooManyFilters = ({ detail }: CloseReason): boolean => detail === TOO_MANY_FILTERS
/** The detail with which a node ends a subscription while another of its consumers waits to subscribe again. */
export const WILL_RETURN = 'another consumer of the node will subscribe again'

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

/** A producer opens a stream of this protocol to ask a node to retry the subscriptions that it has refused. */
export const INVITE_PROTOCOL = '/mosaik/streams/invite/1.0'

/** Time after which received items are confirmed, ms. A producer that keeps unconfirmed items needs that to close. */
export const CONFIRM_MS: Readonly<Record<Lagging, number>> = { backpressure: 20, wait: 20, disconnect: 1_000, drop: 1_000 }

/** Interval at which a consumer that keeps reading reports that to its producers, ms. */
export const READING_REPORT_MS = 2_000
