import { join } from 'node:path'
import { defineMap, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { caughtUp } from '../../archiver.ts'
import { entry, fill, key, order } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { inFlight } from '../work.ts'
import { flagsFor, PROGRAM } from './programs.ts'
import { ORDERS_TABLE, SQL_SECRET } from './sql.ts'

export const HISTORY_SUITES: readonly Suite[] = [
  { name: 'history of data', n: 3_000, of: 'entries, and as many writes; figures with the start', isCold: true, run: ofData },
  { name: 'history of collections', n: 200, of: 'collections; figures with the start', isCold: true, run: ofCollections },
]

const INSERT = 'INSERT INTO orders (id, customer) VALUES (?, ?)'

async function ofData(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network, db } = await rig.replica({ dataDir: rig.directory() })
  const map = db.writer(defineMap<string, unknown>('orders'))
  const sql = openSql(network, { key: groupKey(SQL_SECRET) })
  await Promise.all([fill(n, entry, (entries) => map.extend(entries)), sql.execute(ORDERS_TABLE)])
  const write = (i: number): Promise<unknown> => (i % 2 === 0 ? map.set(key(i), order(i + 1)) : sql.execute(INSERT, [i, `Zoë Müller ${i}`]))
  await archiveAndRead(sheet, rig, n, [...flagsFor(rig, network), '--group-secret', SQL_SECRET], write)
}

async function ofCollections(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network, db } = await rig.replica({ dataDir: rig.directory() })
  const maps = Array.from({ length: n }, (_, i) => db.writer(defineMap<string, number>(`settings/${i}`)))
  await Promise.all(maps.map((map) => map.set('a', 0)))
  await archiveAndRead(sheet, rig, n, flagsFor(rig, network), (i) => maps[i]?.set('a', i))
}

/** Times an archiver that takes only its first base, one that also follows `n` writes, and the commands that read its directory. */
async function archiveAndRead(sheet: Sheet, rig: Rig, n: number, flags: readonly string[], write: (i: number) => unknown): Promise<void> {
  const directory = rig.directory()
  const program = join(rig.dist, PROGRAM)
  const archive = join(directory, 'archive')
  const follow = (name: string, target: string, meanwhile: () => Promise<void>): Promise<void> =>
    sheet.program(name, [program, 'backup', target, '--follow', '--json', ...flags], { directory, units: n, meanwhile })
  await follow('archiver: the first base', join(directory, 'base'), () => Promise.resolve())
  await follow('archiver: the first base and N writes', archive, async () => {
    await inFlight(n, write)
    await caughtUp(archive)
  })

  const history = (name: string, ...args: string[]): Promise<void> =>
    sheet.program(name, [program, 'history', archive, ...args], { directory, units: n })
  await history('history: the list')
  await history('history --find', '--find', 'set')
  await history('history --at latest', '--at', 'latest', '--out', join(directory, 'latest.backup'))
}
