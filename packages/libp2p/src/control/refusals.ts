import { CloseReasons } from '@mosaik/core'
import type { CloseReason } from '@mosaik/core'
import type { Refusal } from './greeting.ts'

export const CLOSING: Refusal = { reason: CloseReasons.GracefulShutdown, label: 'closing', detail: CloseReasons.GracefulShutdown.name }
/** Two nodes use one secret key. Both are told by whoever they connect to. */
export const TWIN: CloseReason = { code: 409, name: 'SecretKeyInUse' }
export const TWIN_REFUSAL: Refusal = { reason: TWIN, label: 'twin', detail: 'another node uses the same secret key' }
