/**
 * What the command line needs for databases. It is not a public API, and may change in any release.
 *
 * ```ts
 * import { RemoteDatabase } from '@mosaik/collections/internal'
 * ```
 *
 * @module
 */
export { holdDatabase, storedCollection } from '../database/database.ts'
export { databaseKeyOf } from '../database/options.ts'
export { type CopiedCollection, RemoteDatabase } from '../database/remote.ts'
export { CHARGED_BYTES } from '../kinds/map/logic/bounds.ts'
