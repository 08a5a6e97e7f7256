/**
 * Writes the stores of formats 8 to 12. DIST is the directory `dist` of an installed release from 0.10.0 on.
 * Run it on an idle host: the last writes must end within 1.5 s, or a checkpoint takes them, and the test refuses the stores.
 *
 *     node make.ts DIST FILE.json
 */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { COMMANDS, type Release } from '../format-7/program.ts'
import { packStores } from '../stores.ts'
import { BACKUPS, startMembers } from './program.ts'

const SCHEMA = 'CREATE TABLE notes (id INTEGER PRIMARY KEY, text UNIQUE, at DEFAULT CURRENT_TIMESTAMP, token DEFAULT (hex(randomblob(4))))'
const note = (text: string) => ({ sql: 'INSERT INTO notes (text) VALUES (?)', args: [text] })

async function runUntilKilled(dist: string, directory: string): Promise<void> {
  const release = { ...(await import(join(dist, 'index.js'))), ...(await import(join(dist, 'sqlite.js'))) } as Release
  const { machine, sql, diary, groups, data, dataOfAll } = await startMembers(release, directory)
  await machine.execute({ work: 'INSERT INTO stamped DEFAULT VALUES' })
  await machine.backup({ to: join(directory, BACKUPS.machine) })
  await diary.execute('snapshot')
  for (let i = 0; i < 20; i++) await diary.execute('')
  writeFileSync(join(directory, BACKUPS.diary), await diary.backup())
  await sql.migrate([SCHEMA])
  await sql.execute(note('checkpoint'))
  const transaction = await sql.transaction('write')
  await transaction.execute(note('commit'))
  await sql.group.backup({ to: join(directory, BACKUPS.sql) })
  const backedUp = await data()
  if ((sql.group.level ?? 0) >= 6) await delay(3_000) // a further checkpoint stores the first page sum

  await Promise.allSettled(COMMANDS.map((command) => machine.execute(command)))
  await diary.execute('tail')
  await Promise.all([sql.execute(note('queued')), transaction.commit()])
  await sql.batch([note('undone'), note('commit')]).catch(() => {})
  await sql.executeMultiple("INSERT INTO notes (text) VALUES ('script')")
  await sql.migrate(['ALTER TABLE notes ADD COLUMN score DEFAULT 0.5'])
  if (sql.group.level === 4) {
    await sql.migrate(['ALTER TABLE notes ALTER COLUMN score TO score DEFAULT 1.5'])
    await sql.execute(note('level 4'))
  }
  await (await sql.transaction('write')).execute(note('never committed'))
  const [last] = await dataOfAll()
  writeFileSync(join(directory, 'data.json'), JSON.stringify({ ids: groups.map(({ id }) => id), backedUp, last }))
  process.kill(process.pid, 'SIGKILL')
}

const [dist, file, ofChild] = process.argv.slice(2)
if (dist === undefined || file === undefined) throw new Error('name the directory dist of the release, and the file to write')
if (ofChild !== undefined) await runUntilKilled(dist, ofChild)
using directory = mkdtempDisposableSync(join(tmpdir(), 'format-8-'))
spawnSync(process.execPath, [import.meta.filename, dist, file, directory.path], { stdio: 'inherit' })
packStores(directory.path, file)
