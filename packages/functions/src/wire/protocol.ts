import type { CloseReason } from '@mosaik/core'
import type { InboundLimits } from '@mosaik/core/internal'

export const FUNCTIONS_PROTOCOL = '/mosaik/functions/1.0'

/** Maximum size of an encoded input, result or error, in bytes. */
export const MAX_VALUE_BYTES: number = 16 * 1024 * 1024
/** Size of the pieces in which a larger value travels, in bytes. */
export const VALUE_PIECE_BYTES: number = 64 * 1024
/** Maximum total size of the names and values in a call's metadata, in bytes of UTF-8. */
export const MAX_METADATA_BYTES: number = 8 * 1024
/** Maximum length of the text in a refusal or failure, in UTF-16 code units. A longer text is truncated. */
export const MAX_PROBLEM_TEXT = 4096
export const MAX_TIMEOUT_MS: number = 24 * 60 * 60 * 1000
/** A streaming call sends no further result while this many results, or bytes, are unread at its caller. */
export const STREAMING_WINDOW: { readonly items: number; readonly bytes: number } = { items: 1024, bytes: MAX_VALUE_BYTES }
/** Maximum number of links from callers, in total and per peer. Further links are closed with `TooManyRequests`. */
export const CALLER_LINKS: InboundLimits = { total: 16_384, perPeer: 4 }

/** The reasons why a handler refuses or fails a call. */
export const FunctionCloseReasons: Readonly<Record<'NotAllowed' | 'FunctionNotFound' | 'HandlerFailure' | 'NoCapacity', CloseReason>> =
  Object.freeze({
    /** The caller does not satisfy a `require` rule or a ticket validator. */
    NotAllowed: Object.freeze({ code: 11403, name: 'NotAllowed' }),
    /** The node does not serve the function. */
    FunctionNotFound: Object.freeze({ code: 11404, name: 'FunctionNotFound' }),
    /** The implementation threw, or produced a value that cannot be sent. */
    HandlerFailure: Object.freeze({ code: 11500, name: 'HandlerFailure' }),
    /** The handler already runs `concurrency` calls. */
    NoCapacity: Object.freeze({ code: 11509, name: 'NoCapacity' }),
  })

/** The reason for refusing a call whose input does not fit the handler's type. */
export const INVALID_INPUT: CloseReason = Object.freeze({ code: 11400, name: 'InvalidInput' })
