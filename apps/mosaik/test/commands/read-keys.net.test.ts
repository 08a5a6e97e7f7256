import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it } from 'vitest'
import { requireTicket, start } from '../backup/setup.ts'
import { createScene } from './scene.ts'

const SETUP = ['--setup', join(import.meta.dirname, '../backup/setup.ts')]

it('read keys are enough for the commands that read, and for no other', async () => {
  await using stack = new AsyncDisposableStack()
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'mosaik-read-keys-')))
  const settings = { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, replicas: 1 }
  const { node, mosaik } = createScene(async (name, discovery) => {
    const own = discovery.about?.label === 'ann' && { dataDir: join(path, 'data') }
    return stack.use(await createNetwork(name, { ...settings, ...own, discovery }))
  })
  const ann = await node('ann')
  start(ann)
  const sql = openSql(ann, { key: groupKey('sql key') })
  const stock = ann.database('shop', { secret: 'sesame', requireTicket }).writer(defineMap('stock'))
  const mails = ann.database('post', { secret: 'sesame' }).writer(defineMap('mails'))
  const prices = ann.collections.writer(defineMap('prices', undefined, { secret: 'sesame', version: 2 }))
  await sql.executeMultiple('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
  await Promise.all([stock, mails, prices].map((map) => map.insert('nails', 5)))
  const flagsOf = async (flag: string, secret: string, ...words: string[]) => {
    const [{ readKey }] = await mosaik(['read-key', ...words, flag, secret])
    return [flag, readKey as string]
  }
  const ofSql = await flagsOf('--group-secret', 'sql key')
  const ofShop = await flagsOf('--collection-secret', 'sesame', 'shop')
  const ofPost = await flagsOf('--collection-secret', 'sesame', 'post')
  const ofPrices = await flagsOf('--collection-secret', 'sesame', 'prices', '--standalone', '--collection-version', '2')
  const run = (words: string, ...flags: string[][]) => mosaik([...words.split(' '), ...flags.flat(), ...SETUP])
  const file = join(path, 'all.gz')

  expect(await run('sql', ['SELECT v FROM t'], ofSql)).toEqual([{ v: 1 }])
  expect(await run('map stock get nails --database shop', ofShop)).toEqual([5])
  expect(await run('map mails get nails', ofPost)).toEqual([5])
  expect(await run('map mails ls', ofPost)).toHaveLength(1)
  await run('map mails export', [join(path, 'mails.jsonl')], ofPost)
  expect(await run('backup', [file], ofSql, ofPrices, ofShop, ofPost)).toHaveLength(4)
  await expect(mosaik(['map', 'stock', 'get', 'nails', '--database', 'shop', ...ofShop])).rejects.toThrow('ticket')

  const refusal = { code: 'ERR_NOT_ALLOWED', message: expect.stringMatching(/^(?![^]*ticket)[^]*the key is read-only/) }
  await expect(run('sql --write', ['DELETE FROM t'], ofSql)).rejects.toMatchObject(refusal)
  await expect(run('map mails clear', ofPost)).rejects.toMatchObject(refusal)
  await expect(run('map prices get nails', ofPrices)).rejects.toMatchObject(refusal)
  await expect(run('group sql recover', ofSql)).rejects.toMatchObject(refusal)
  await expect(run('group post transfer', ofPost)).rejects.toMatchObject(refusal)
  await expect(run('restore --replace --only sql', [file], ofSql)).rejects.toThrow('the key is read-only')
  await mails.insert('bolts', 1)
  await expect(run('restore --replace --only mails', [file], ofPost)).rejects.toThrow('the key is read-only')
  await expect(run('sql', ['SELECT 1', ofSql[0], ofSql[1].slice(0, -1)])).rejects.toThrow('incomplete')
  expect([(await sql.execute('SELECT v FROM t')).rows.length, stock.size, mails.size]).toEqual([1, 1, 2])
})
