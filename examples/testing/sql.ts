import assert from 'node:assert/strict'
import { test } from 'node:test' // vitest and Jest work too
import { openTestSql } from 'mosaik/sqlite/testing'

test('a name is taken once', async () => {
  const client = openTestSql()
  await client.migrate(['CREATE TABLE users (name TEXT UNIQUE)', "INSERT INTO users VALUES ('Ann')"])
  await assert.rejects(client.execute("INSERT INTO users VALUES ('Ann')"), { code: 'SQLITE_CONSTRAINT' })
})
