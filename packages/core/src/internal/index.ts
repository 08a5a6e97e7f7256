/**
 * Helpers that Mosaik's packages share. They may change in any release, and the package `mosaik` does not export them.
 *
 * ```ts
 * import { renderError } from '@mosaik/core/internal'
 *
 * console.log(renderError(new Error('fetch failed', { cause: 'no route' })).message)
 * ```
 *
 * @module
 */
export { allPending } from '../async/closing.ts'
export { bindContext, withoutContext } from '../async/context.ts'
export { finished, inSteps, Unfinished } from '../async/unfinished.ts'
export { scalarOptions } from '../check/scalar-options.ts'
export { strayCharacters } from '../check/stray-characters.ts'
export { decodeCanonicalAt, decodePartly } from '../codec/canonical-decode.ts'
export { Encoded, isScalarHead } from '../codec/encoded.ts'
export { MAX_SHORT_TEXT, shortText } from '../codec/short-text.ts'
export type { Layout } from '../codec/encoded.ts'
export { diskTroubleOf, isFileBusy, retryingBusyFiles } from '../io/disk-errors.ts'
export type { DiskTrouble } from '../io/disk-errors.ts'
export { loggerFor } from '../log/application-logger.ts'
export { callUser, warnOnce } from '../log/logger.ts'
export { renderError } from '../log/render-error.ts'
export type { RenderedError } from '../log/render-error.ts'
export { perProcess } from '../per-process.ts'
export { renewTickets } from '../ticket/renew.ts'
export { identified, onPolicyChange, policyRevision, shareValidators } from '../ticket/updatable.ts'
export type { FixedValidator } from '../ticket/updatable.ts'
export { Alarm } from '../time/alarm.ts'
export { MAX_UNMEASURED, ReaderPace, timeSlice } from '../time/time-slice.ts'
export type { TimeSlice } from '../time/time-slice.ts'
export { EXPOSURE_IS_KNOWN } from '../net/network-secret.ts'
export { TRANSIENT_TAG, VISITOR_TAG } from '../net/visitor.ts'
export { MOSAIK_VERSION } from '../version.ts'
export { BACKUP_LINE_BYTES, beginsAsBackup, damagedBackup, frameBackup, parseBackup } from './backup-file.ts'
