/**
 * FTS3 and FTS4 look for segments to merge at COMMIT, in each index to which the transaction has added some. That fails if the table
 * has since been dropped or renamed, or its creation undone, and a failed checkpoint stops every member. An index whose `automerge`
 * is known to be 0 does not look. Ordinary writes read that setting, but special commands such as 'optimize' do not.
 */
import type { DatabaseSync } from 'node:sqlite'
import { quotedName, withoutLayout } from '../logic/sql-text.ts'

const SPECIAL_COMMAND = /^INSERTINTO(?:main\.)?([^()]+)\(\1\)VALUES\([^()]*\)$/i
/** Only FTS4 has the table with the setting, and FTS3 after a command about merging. */
const HAS_SETTING = "SELECT 1 FROM pragma_table_list(:table || '_stat') WHERE schema = 'main' AND type = 'shadow'"

/** Whether a write to a virtual table has the form `INSERT INTO t (t) VALUES (…)`. */
export const isSpecialCommand = (statement: string): boolean => SPECIAL_COMMAND.test(withoutLayout(statement))

/** Must follow a special command. It leaves `changes()` and `last_insert_rowid()` as that command has set them. */
export function stopAutomerge(db: DatabaseSync, table: string): void {
  if (db.prepare(HAS_SETTING).get({ table }) === undefined) return
  db.exec(`INSERT INTO main.${quotedName(table)} (${quotedName(table)}) VALUES ('automerge=0')`)
}
