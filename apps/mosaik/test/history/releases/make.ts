/** Writes the directory of the present version. See README.md. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { defineMap, defineSet, groupKey, type Network } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { createLedger } from '../machines.ts'
import { inShop, KEY } from '../shop.ts'

const directory = join(import.meta.dirname, process.argv[2] as string)

const open = (network: Network) => ({
  prices: network.database('shop').writer(defineMap<string, number>('prices')),
  tags: network.collections.writer(defineSet<string>('tags')),
  sql: openSql(network, { key: groupKey(KEY) }),
  ledger: network.groups.join({ key: groupKey('books'), machine: createLedger() }),
})

await inShop(open, async (shop) => {
  const { prices, tags, sql, ledger } = shop.pods[0] as unknown as ReturnType<typeof open>
  const sell = (item: string): Promise<unknown> =>
    Promise.all([
      prices.set(item, item.length),
      tags.insert(item),
      sql.execute({ sql: 'INSERT INTO orders VALUES (?)', args: [item] }),
      ledger.execute(item.length),
    ])
  await sql.execute('CREATE TABLE orders (item)')
  await sell('hat')
  const archiver = await shop.follow({ groupSecrets: [KEY, 'books'] })
  await archiver.saved()
  await sell('scarf')
  // The rest goes into a second log.
  await shop.wait(61_000)
  await Promise.all([prices.clear(), tags.clear(), sql.execute('DELETE FROM orders'), ledger.execute(-8)])
  await shop.wait(4_000)
  await archiver.stop()
  mkdirSync(directory)
  for (const path of shop.files()) writeFileSync(join(directory, basename(path)), shop.volume.read(path))
})
