/**
 * What Mosaik's programs need of this package. It may change in any release, and the package `mosaik` does not export it.
 *
 * @module
 */
import type * as Machine from '../sql/driver/machine.ts'
import type * as Restoring from '../sql/restore.ts'

export { hasChecksum } from '../driver/backup-checksum.ts'
export { backupOfFile, groupOfBackup } from '../driver/backup-file.ts'
export { checkedTokenLists } from '../http/driver/tokens.ts'
export { masked, scriptStepOf, splitStatements, statementKind } from '../logic/sql-text.ts'
export { QUERY } from '../logic/traits.ts'
export { exceedsCall } from '../sql/logic/call-size.ts'
export { messageFor } from '../sql/logic/explanations.ts'
export { SQL_MACHINE_NAME } from '../sql/machine-name.ts'
export { decodeCommand } from '../sql/wire/tuples.ts'
export type { SqlRestore } from '../sql/restore.ts'

/** Loads the functions of a restore. Unlike the rest of this module, they need `node:sqlite`. */
export function loadRestoring(): Promise<typeof Restoring> {
  return import('../sql/restore.ts')
}

/** Loads the state machine of `openSql`, for a replay. It needs `node:sqlite` too. */
export function loadSqlMachine(): Promise<typeof Machine> {
  return import('../sql/driver/machine.ts')
}
