/** The statements of common tools that the client leaves out, because a member would refuse them and nothing depends on them. */
const OWN_TABLE = /(?:(?:main|["`[]main["`\]])\s*\.\s*)?(?:_mosaik|["'`[]_mosaik["'`\]])/
const CLEARS_OWN_TABLE = new RegExp(String.raw`^(?:DELETE\s+FROM|DROP\s+TABLE(?:\s+IF\s+EXISTS)?)\b\s*${OWN_TABLE.source}$`, 'i')
const DUMP_STEPS = [
  /^PRAGMA\s+writable_schema\s*=\s*(?:ON|OFF)$/i,
  /^CREATE TABLE IF NOT EXISTS sqlite_sequence\(name,seq\)$/i,
  // Only some builds of SQLite have these statistics.
  /^INSERT INTO "?sqlite_stat4\b/i,
]

/** A script that clears every listed table also finds `_mosaik`. */
export const clearsOwnTable = (sql: string): boolean => CLEARS_OWN_TABLE.test(sql)

/** Whether `sqlite3 .dump` writes the statement only for SQLite's own tables. */
export const isDumpStep = (sql: string): boolean => DUMP_STEPS.some((step) => step.test(sql))
