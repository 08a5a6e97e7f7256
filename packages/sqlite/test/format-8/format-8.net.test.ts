import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as node from '@mosaik/node'
import { expect, it } from 'vitest'
import * as sqlite from '../../src/index.ts'
import { asReplayed, unpackStores } from '../stores.ts'
import { contents, temporary } from '../support.ts'
import { startMembers } from './program.ts'

const current = { ...node, ...sqlite }

const RELEASES = [
  { version: '0.10.0', format: 8, levels: [3, 3, 3] },
  { version: '0.11.0', format: 9, levels: [4, 4, 3] },
  { version: '0.12.0', format: 10, levels: [5, 5, 3] },
  { version: '0.13.0', format: 10, levels: [5, 5, 3] },
  { version: '0.14.0', format: 11, levels: [6, 6, 3] },
  { version: '0.15.0', format: 12, levels: [7, 7, 3] },
]

function unpack({ version, format }) {
  const directory = temporary()
  unpackStores(join(import.meta.dirname, `../format-${format}/${version}.json`), directory)
  return { directory, ...JSON.parse(readFileSync(join(directory, 'data.json'), 'utf8')) }
}

async function expectWritesWithTime({ machine, sql, diary, groups }, levels) {
  await machine.execute({ work: 'INSERT INTO stamped DEFAULT VALUES' })
  await sql.execute("INSERT INTO notes (text) VALUES ('later')")
  await diary.execute('later')
  expect((await diary.query(null)).result.at(-1)).toMatch(/^later \d+ [\da-f]{64}$/)
  expect(groups.map(({ level }) => level)).toEqual(levels)
}

it.each(RELEASES)('the stores of $version open with the ids, data, times and random values that it had', async (release) => {
  const { directory, ids, last: frozen } = unpack(release)
  const last = asReplayed(frozen)
  const files = globSync(join(directory, 'a/**/state/*.db')).map(contents)
  expect(files.map(({ outcomes, notes }) => (outcomes ?? notes).length)).toEqual([1, 1]) // the other writes are only in the logs
  await using members = await startMembers(current, directory)
  expect([members.groups.map(({ id }) => id), ...(await members.dataOfAll())]).toEqual([ids, last, last, last])
  await expectWritesWithTime(members, release.levels)
})

it.each(RELEASES)('groups start from the backups of $version', async (release) => {
  const { directory, backedUp } = unpack(release)
  await using members = await startMembers(current, temporary(), directory)
  expect([...(await members.dataOfAll()), members.machine.rulesVersion]).toEqual([backedUp, backedUp, backedUp, 1])
  await expectWritesWithTime(members, [7, 7, 3])
})
