import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { defineMap, defineWorkQueue, groupKey, type Network } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { key, order, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { inFlight } from '../work.ts'
import { ORDERS_TABLE, SQL_SECRET } from './sql.ts'

export const PROGRAM_SUITES: readonly Suite[] = [
  { name: 'command', n: 3_000, of: 'entries; figures per entry, with the start', isCold: true, run: commands },
  { name: 'start', n: 2, of: 'nodes', isCold: true, run: starts },
]

export const PROGRAM: string = 'bin/mosaik.js'

/** Returns the flags with which the command finds `network`. */
export function flagsFor(rig: Rig, network: Network): string[] {
  return ['--network-id', rig.networkName, '--peers', String(network.local.addresses[0]), '--zero-config', 'off']
}

async function commands(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network, db } = await rig.replica({ dataDir: rig.directory() })
  const map = db.writer(defineMap<string, number>('orders'))
  const queue = db.writer(defineWorkQueue<unknown>('mails', undefined, { capacity: 1e6 }))
  const sql = openSql(network, { key: groupKey(SQL_SECRET) })
  await Promise.all([map.set('a', 1), sql.execute(ORDERS_TABLE), inFlight(n, (i) => queue.add(order(i)), 1_000)])

  const directory = rig.directory()
  const lines = join(directory, 'in.jsonl')
  const dump = join(directory, 'dump.sql')
  const backup = join(directory, 'shop.backup')
  const inserts = times(n, (i) => `INSERT INTO orders VALUES(${i},'Zoë Müller ${i}','Zürich',${i * 0.37},1700000000000,1,NULL,3);`)
  writeFileSync(lines, times(n, (i) => JSON.stringify({ key: key(i), value: order(i) })).join('\n'))
  writeFileSync(dump, `BEGIN;\n${inserts.join('\n')}\nCOMMIT;\n`)

  const flags = flagsFor(rig, network)
  const run = (name: string, units: number, args: readonly string[], stdin?: string): Promise<void> =>
    sheet.program(name, [join(rig.dist, PROGRAM), ...args, ...flags], { directory, units, stdin })
  await run('map import of JSON lines', n, ['map', 'orders', 'import', lines])
  await run('map export', n, ['map', 'orders', 'export', join(directory, 'out.jsonl')])
  await run('map ls', n, ['map', 'orders', 'ls'])
  await run('map get, whole command', 1, ['map', 'orders', 'get', key(1)])
  await run('jobs ls --limit 20, whole command', 1, ['jobs', 'mails', 'ls', '--limit', '20'])
  await run('jobs ls', n, ['jobs', 'mails', 'ls'])
  await run('ls, whole command', 1, ['ls'])
  await run('backup', 2 * n, ['backup', backup, '--group-secret', SQL_SECRET])
  await map.clear()
  await run('restore', 2 * n, ['restore', backup, '--replace', '--group-secret', SQL_SECRET])
  await run('sql < dump', n, ['sql', '--write', '--group-secret', SQL_SECRET], dump)
  await run('sql SELECT as a table', n, ['sql', 'SELECT * FROM orders', '--group-secret', SQL_SECRET])
}

async function starts(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const options = { directory: rig.directory(), hasBaseline: true }
  const library = pathToFileURL(join(rig.dist, 'index.js')).href
  await sheet.program('import of mosaik', ['--input-type=module', '-e', `import '${library}'`], options)
  await sheet.program('mosaik --version', [join(rig.dist, PROGRAM), '--version'], options)

  const startAndClose = async (): Promise<void> => await (await rig.node()).close()
  const withDatabase = async (): Promise<void> => await (await rig.replica({ dataDir: rig.directory() })).network.close()
  await (await rig.replica()).network.close() // loads the code that the first start needs
  await sheet.calls('createNetwork and close', n, startAndClose, { width: 1 })
  await sheet.calls('the same with a database on disk', n, withDatabase, { width: 1 })
}
