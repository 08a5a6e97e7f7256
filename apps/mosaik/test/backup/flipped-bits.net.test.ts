/** A backup that has been damaged since it was written is refused, or has the same data. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gunzipSync } from 'node:zlib'
import { createNetwork, defineMap, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { loadRestoring } from '@mosaik/sqlite/internal'
import { expect, it } from 'vitest'
import { AT_ONCE, seeded } from '../../../../packages/sqlite/test/level-6/files.ts'
import { contents, temporary } from '../../../../packages/sqlite/test/support.ts'
import { readBackup } from '../../src/data/backup/file.ts'
import { Scratch } from '../../src/data/backup/scratch.ts'
import { typed } from '../typed.ts'

const FLIPS = 200
const LOCAL = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }
/** What `--only` must select for each format, and how that file begins. */
const FORMATS = {
  'mosaik-backup 1': ['prices'],
  'mosaik-backup 2': ['prices', 'jobs'],
  'mosaik-backup 3': ['prices', 'counter'],
  'mosaik-backup 4': ['prices', 'sql'],
  'SQLite format 3': ['sql'],
}

async function backupsOfEachFormat() {
  const directory = temporary()
  await using network = await createNetwork('shop', { ...LOCAL, dataDir: join(directory, 'data'), replicas: 1 })
  const key = groupKey('sesame')
  const sql = openSql(network, { key })
  const counter = { name: 'counter', apply: () => {}, query: () => 0, snapshot: () => 5, install: () => {} }
  await network.groups.join({ key, machine: counter }).execute(1)
  await network.database('shop').writer(defineMap('prices')).set('hat', 7)
  await network.database('shop').writer(defineWorkQueue('jobs')).add('hat')
  await sql.executeMultiple(`CREATE TABLE orders (item); INSERT INTO orders VALUES (hex(randomblob(9000))), (hex(randomblob(3000))), ('hat');
    CREATE INDEX by_item ON orders (item); DELETE FROM orders WHERE rowid = 2`)
  const files = {}
  for (const [format, names] of Object.entries(FORMATS)) {
    await using started = new AsyncDisposableStack()
    const bootstrap = [...network.local.addresses]
    const me = async ({ discovery }) => started.use(await createNetwork('shop', { ...LOCAL, bootstrap, client: true, discovery }))
    const path = join(directory, format)
    await typed(['backup', path, '--group-secret', 'sesame', ...names.flatMap((name) => ['--only', name])], { me, network: 'shop' })
    files[format] = readFileSync(path)
  }
  return files
}

/** Returns what a restore would write. */
async function dataIn(stored) {
  using scratch = new Scratch()
  async function rowsIn(path) {
    const prepared = scratch.newPath()
    await (await loadRestoring()).prepareRestore(path, prepared, AT_ONCE)
    return contents(prepared)
  }
  const backup = await readBackup(Readable.from([stored]), 'the file', { scratch, wants: () => true })
  if ('path' in backup) return await rowsIn(backup.path)
  const files = await Promise.all((backup.files ?? []).map(async ({ path, ...facts }) => [facts, await rowsIn(path)]))
  return { ...backup, files }
}

it(`${FLIPS} flipped bits in each format, compressed and not`, async () => {
  const draw = seeded(1)
  for (const [format, written] of Object.entries(await backupsOfEachFormat())) {
    const forms = format.startsWith('SQLite') ? [written] : [written, gunzipSync(written)]
    expect(forms.at(-1).toString('latin1', 0, format.length)).toBe(format)
    const expected = await dataIn(written)
    for (const stored of forms) {
      let refused = 0
      for (let flip = 0; flip < FLIPS; flip++) {
        const damaged = Buffer.from(stored)
        // A header decides how the rest is read, so it gets a quarter of the flips.
        const at = draw(flip % 4 === 0 ? 100 : stored.length)
        damaged[at] ^= 1 << draw(8)
        const outcome = await dataIn(damaged).catch((error) => error.code ?? error)
        if (outcome === 'ERR_INVALID_DATUM') refused++
        else expect(outcome, `${format}, byte ${at}`).toEqual(expected)
      }
      expect(refused).toBeGreaterThan(FLIPS / 2)
    }
  }
})
