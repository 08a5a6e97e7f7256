/**
 * Serves a database of `openSql` over HTTP, to libSQL's clients in any language.
 *
 * ```ts
 * import { createServer } from 'node:http'
 * import { sqlHandler } from '@mosaik/sqlite/http'
 * import { openTestSql } from '@mosaik/sqlite/testing'
 *
 * const server = createServer(sqlHandler(openTestSql(), { token: 'a long random text' }))
 * console.log(server.listening)
 * ```
 *
 * @module
 */
export { sqlHandler, type SqlHandlerOptions } from './handler.ts'
