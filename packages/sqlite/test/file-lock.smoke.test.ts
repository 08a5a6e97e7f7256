import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { manyRows, opened } from './support.ts'

const { signal } = new AbortController()

// SQLite 3.51 survives the loss of that lock, so this can fail only with an older one.
it("the check of the member's own file keeps SQLite's lock on it", async () => {
  const machine = opened('CREATE TABLE t (v)')
  machine.run(manyRows(10_000))
  machine.save()
  const file = join(
    machine.directory,
    readdirSync(machine.directory).find((name) => name.endsWith('.db')),
  )
  await machine.verifyFiles('checkpoint', { signal })
  const program = `new (require('node:sqlite').DatabaseSync)(process.argv[1]).exec('PRAGMA journal_mode = DELETE')`
  expect(spawnSync(process.execPath, ['--eval', program, file], { encoding: 'utf8' }).stderr).toContain('database is locked')
})
