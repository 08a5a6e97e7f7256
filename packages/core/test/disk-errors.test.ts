import { constants } from 'node:os'
import { expect, it } from 'vitest'
import { diskTroubleOf } from '../src/io/disk-errors.ts'

it.each([
  ['EDQUOT', 'full'],
  ['ESTALE', 'failing'],
  ['EDOM', undefined],
])('%s is recognized by its number alone, as Node reports it', (name, trouble) => {
  const cause = Object.assign(new Error('UNKNOWN: unknown error, write'), { code: 'UNKNOWN', errno: -constants.errno[name] })
  expect(diskTroubleOf(new Error('the log cannot be written', { cause }))).toBe(trouble)
})
