import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as node from '@mosaik/node'
import { expect, it } from 'vitest'
import * as sqlite from '../../src/index.ts'
import { unpackStores } from '../stores.ts'
import { contents, temporary } from '../support.ts'
import { startMembers, STORES } from './program.ts'

const current = { ...node, ...sqlite }

function unpack() {
  const directory = temporary()
  unpackStores(STORES, directory)
  return { directory, ...JSON.parse(readFileSync(join(directory, 'data.json'), 'utf8')) }
}

async function expectWritesWithTime({ machine, sql, diary, groups }, levels) {
  await machine.execute({ work: 'INSERT INTO stamped DEFAULT VALUES' })
  await sql.execute("INSERT INTO notes (text) VALUES ('later')")
  await diary.execute('later')
  expect((await diary.query(null)).result.at(-1)).toMatch(/^later \d+ [\da-f]{64}$/)
  expect(groups.map(({ level }) => level)).toEqual(levels)
}

it('the stores of 0.10.0 open with the ids, data, times and random values that it had', async () => {
  const { directory, ids, last } = unpack()
  const files = globSync(join(directory, 'a/**/state/*.db')).map(contents)
  expect(files.map(({ outcomes, notes }) => (outcomes ?? notes).length)).toEqual([1, 1]) // the other writes are only in the logs
  await using members = await startMembers(current, directory)
  expect([members.groups.map(({ id }) => id), ...(await members.dataOfAll())]).toEqual([ids, last, last, last])
  await expectWritesWithTime(members, [3, 3, 3])
})

it('groups start from the backups of 0.10.0', async () => {
  const { directory, backedUp } = unpack()
  await using members = await startMembers(current, temporary(), directory)
  expect([...(await members.dataOfAll()), members.machine.rulesVersion]).toEqual([backedUp, backedUp, backedUp, 1])
  await expectWritesWithTime(members, [4, 4, 3])
})
