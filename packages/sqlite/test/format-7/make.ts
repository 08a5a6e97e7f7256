/** Writes `0.9.0.json`. The argument is the directory `dist` of an installed release 0.9.0. */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packStores } from '../stores.ts'
import { COMMANDS, type Release, startMembers, STORES } from './program.ts'

async function runUntilKilled(dist: string, directory: string): Promise<void> {
  const release = { ...(await import(join(dist, 'index.js'))), ...(await import(join(dist, 'sqlite.js'))) } as Release
  const { groups, rows } = await startMembers(release, directory)
  const [group] = groups
  await group.execute({ work: "INSERT INTO t VALUES ('checkpoint', 1)" })
  await group.backup({ to: join(directory, 'backup.db') })
  const [backedUp] = await rows()
  await Promise.allSettled(COMMANDS.map((command) => group.execute(command)))
  writeFileSync(join(directory, 'rows.json'), JSON.stringify({ id: group.id, backedUp, rows: (await rows())[0] }))
  process.kill(process.pid, 'SIGKILL')
}

const [dist, ofChild] = process.argv.slice(2)
if (dist === undefined) throw new Error('name the directory dist of release 0.9.0')
if (ofChild !== undefined) await runUntilKilled(dist, ofChild)
using directory = mkdtempDisposableSync(join(tmpdir(), 'format-7-'))
spawnSync(process.execPath, [import.meta.filename, dist, directory.path], { stdio: 'inherit' })
packStores(directory.path, STORES)
