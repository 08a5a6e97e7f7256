/**
 * A database for the tests of an application that uses `openSql`.
 *
 * ```ts
 * import { openTestSql } from '@mosaik/sqlite/testing'
 *
 * const client = openTestSql()
 * console.log((await client.execute('SELECT 1 AS one')).rows)
 * ```
 *
 * @module
 */
export { openTestSql } from './open-test-sql.ts'
