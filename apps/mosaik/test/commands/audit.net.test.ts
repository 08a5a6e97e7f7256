import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as current from '@mosaik/node'
import { expect, it } from 'vitest'
import { unpackPrevious } from '../../../../tools/test/upgrade/previous.ts'
import { typed } from '../typed.ts'

it('writes and backs up beside a leader of the previous release, and declares to a member of this one', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'audit-'))
  const previous = createRequire(import.meta.url)(unpackPrevious(directory.path))
  const [lines, warnings] = [[], []]
  const silent = { debug() {}, info() {}, warn() {}, error() {} }
  const options = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: silent }
  await using older = await previous.createNetwork('shop', options)
  const stock = older.database('shop').writer(previous.defineMap('stock'))
  await stock.set('bolts', 1)
  const joining = { ...options, bootstrap: older.local.addresses }
  const mosaik = async (...argv: string[]) => {
    await using started = new AsyncDisposableStack()
    const me = async ({ discovery }) => started.use(await current.createNetwork('shop', { ...joining, discovery }))
    return await typed(argv, { me, network: 'shop', logger: { ...silent, warn: (...args) => warnings.push(args) } })
  }
  await mosaik('map', 'stock', 'set', 'nuts', '2')
  await mosaik('backup', join(directory.path, 'shop.backup'))
  expect(await stock.fetch('nuts')).toBe(2)

  await using newer = await current.createNetwork('shop', { ...joining, logger: { ...silent, info: (line) => lines.push(line) } })
  await newer.database('shop').ready()
  expect(stock.group.leader).toBe(older.local.id)
  await mosaik('map', 'stock', 'clear')
  expect(lines.filter((line) => line.startsWith('audit='))).toEqual([expect.stringContaining('audit="map clear"')])
  expect(warnings).toEqual([])
})
