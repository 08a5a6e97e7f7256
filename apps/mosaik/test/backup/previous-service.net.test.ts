import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@mosaik/core'
import { createNetwork } from '@mosaik/node'
import { expect, it } from 'vitest'
import { unpackPrevious } from '../../../../tools/test/upgrade/previous.ts'
import { createScene } from '../commands/scene.ts'

it('backs up, changes and restores a service of the previous release whose groups have secrets', async () => {
  await using stack = new AsyncDisposableStack()
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'previous-service-')))
  const previous = createRequire(import.meta.url)(unpackPrevious(path))
  const settings = { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, replicas: 1 }
  const scene = createScene(async (name, discovery) => {
    if (discovery.about?.label !== 'old') return stack.use(await createNetwork(name, { ...settings, discovery }))
    return stack.use(await previous.createNetwork(name, { ...settings, discovery, dataDir: join(path, 'data') }))
  })
  const old = await scene.node('old')
  const sql = previous.openSql(old, { key: previous.groupKey('sql key') })
  const stock = old.database('shop', { secret: 'sesame' }).writer(previous.defineMap('stock'))
  const prices = old.collections.writer(previous.defineMap('prices', undefined, { secret: 'sesame' }))
  await Promise.all([sql.execute('CREATE TABLE t (v)'), stock.insert('nails', 5), prices.insert('nails', 2)])

  const warnings: unknown[] = []
  const logger = { ...silentLogger, warn: (...words: unknown[]) => void warnings.push(words) }
  const mosaik = (...words: string[]) => scene.mosaik([...words, '--collection-secret', 'sesame'], { logger })
  const file = join(path, 'all.gz')
  const saved = await mosaik('backup', file, '--group-secret', 'sql key')
  expect(saved.map(({ kind }) => kind)).toEqual(['map', 'map', 'group'])
  for (const name of ['stock', 'prices']) await mosaik('map', name, 'clear')
  await mosaik('restore', file, '--only', 'stock', '--only', 'prices')
  expect([await stock.fetch('nails'), await prices.fetch('nails'), warnings]).toEqual([5, 2, []])
})
