import type { CloseReason } from '@mosaik/core'

export const INSPECT_PROTOCOL = '/mosaik/inspect/1.0'

/** Maximum size of an encoded report. A larger report is truncated to fit. */
export const MAX_REPORT_BYTES: number = 1024 * 1024
export const MAX_INSPECT_REQUEST_BYTES = 1024
/**
 * Maximum number of reports that a caller may request on one link. A caller that measures rates needs two, because it
 * computes the rates from the difference between them. No caller needs more.
 */
export const MAX_REQUESTS = 2

/** Close reason: the node requires a ticket that the caller lacks. */
export const NotAllowed: CloseReason = Object.freeze({ code: 40_403, name: 'NotAllowed' })
