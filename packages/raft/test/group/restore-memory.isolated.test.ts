// Counting objects takes long in a process that other files have filled.
import { queryObjects } from 'node:v8'
import { expect, it } from 'vitest'
import { groupKey } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'

function cell(value = '') {
  const set = (next) => void (value = next)
  return { name: 'cell', apply: set, query: () => value, snapshot: () => value, install: set }
}

it('a restored group releases its file', { tags: ['slow'] }, async () => {
  class Backup extends Uint8Array {}
  await using cluster = await simGroup({ machine: () => cell(), seed: 1, members: 1 })
  const { group, groups } = await cluster.settled()
  await cluster.run(group.execute('a'))
  const restore = (file) => groups.join({ key: groupKey('new'), machine: cell(), restore: new Backup(file) })
  const restored = restore(await cluster.run(group.backup()))
  await cluster.pass('10s')
  expect(queryObjects(Backup)).toBe(0)
  expect((await cluster.run(restored.query(null))).result).toBe('a')
})
