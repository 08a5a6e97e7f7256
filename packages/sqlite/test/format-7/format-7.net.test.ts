import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as node from '@mosaik/node'
import { expect, it } from 'vitest'
import * as sqlite from '../../src/index.ts'
import { asReplayed, unpackStores } from '../stores.ts'
import { contents, fileIn, temporary } from '../support.ts'
import { startMembers, STORES } from './program.ts'

const current = { ...node, ...sqlite }
const NEEDS_LEVEL = { work: 'INSERT INTO stamped DEFAULT VALUES' }

function unpack() {
  const directory = temporary()
  unpackStores(STORES, directory)
  return { directory, ...JSON.parse(readFileSync(join(directory, 'rows.json'), 'utf8')) }
}

it('the logs of 0.9.0 replay to the rows that it had, and the group rises only when it is asked to', async () => {
  const { directory, id, rows: frozen } = unpack()
  const rows = asReplayed(frozen)
  expect(contents(fileIn(join(directory, 'a'))).outcomes).toHaveLength(1) // the other commands are only in the log
  await using members = await startMembers(current, directory)
  const [group] = members.groups
  expect([group.id, ...(await members.rows())]).toEqual([id, rows, rows, rows])
  for (const command of [NEEDS_LEVEL, { work: 'DROP TABLE parents' }, { work: 'BEGIN' }])
    await expect(group.execute(command)).rejects.toThrow('call group.upgrade()')
  await group.upgrade()
  expect(await members.rows()).toEqual([rows, rows, rows])
  await group.execute(NEEDS_LEVEL)
})

it('a group starts from a backup of 0.9.0, with its rules and at the newest level', async () => {
  const { directory, backedUp } = unpack()
  await using members = await startMembers(current, temporary(), { from: join(directory, 'backup.db') })
  const [group] = members.groups
  expect([...(await members.rows()), group.rulesVersion]).toEqual([backedUp, backedUp, backedUp, 1])
  await group.execute(NEEDS_LEVEL)
})
