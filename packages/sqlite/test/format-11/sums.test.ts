import { join } from 'node:path'
import { expect, it } from 'vitest'
import { AT_ONCE, started, sumsIn } from '../level-6/files.ts'
import { unpackStores } from '../stores.ts'
import { temporary } from '../support.ts'

it('a stored file fits its page sum, and its rows add up to its row sum', async () => {
  const directory = temporary()
  unpackStores(join(import.meta.dirname, 'sums.json'), directory)
  const member = await started(directory)
  expect(sumsIn(member.path())).toEqual({ rows: 504395933, pages: -2019641269 })
  await member.verifyFiles('checkpoint', AT_ONCE)
  member.run('DELETE FROM keyed; DELETE FROM plain; DELETE FROM bare')
  member.save()
  expect(member.hooks.rowSum()).toBe(0)
  await member.verifyFiles('checkpoint', AT_ONCE)
})
