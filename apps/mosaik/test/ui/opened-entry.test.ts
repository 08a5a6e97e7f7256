import { expect, it } from 'vitest'
import { followEntry } from '../../page/details/opened-entry.ts'

/** Returns the rows of a list with one letter per item: the first 100, and those around the open index. */
function rowsOf(letters, version, opened) {
  const all = Array.from(letters, (letter, index) => [String(index), JSON.stringify(letter)])
  const list = { length: all.length, around: all.slice(Math.max(0, opened - 50), opened + 51) }
  return {
    fields: ['index', 'value'],
    rows: all.slice(0, 100),
    expiresAt: [],
    found: all.length,
    opened: undefined,
    list,
    version,
    isOnline: true,
  }
}

const MANY = 'x'.repeat(200)

it.each([
  ['an equal item is removed', 'ttz', 0, 'tz', undefined],
  ['an equal item is added beside it', 'tz', 0, 'ttz', undefined],
  ['a repeated part is removed', 'ababz', 0, 'abz', undefined],
  ['a run of equal items shrinks beyond the rows', MANY, 0, MANY.slice(1), undefined],
  ['another item is appended', 'ttz', 0, 'ttzy', 0],
  ['an equal item is appended elsewhere', 'tz', 0, 'tzt', 0],
  ['only another collection changes', MANY, 0, MANY, 0],
  ['it is unlisted, and an item is appended', `${MANY}ab`, 200, `${MANY}abc`, 200],
  ['it is unlisted, and moves', `${MANY}ab`, 200, `c${MANY}ab`, 201],
  ['it is unlisted, and changes', `${MANY}ab`, 200, `${MANY}cb`, undefined],
  ['it is unlisted, and an equal item is removed', `${MANY}aab`, 200, `${MANY}ab`, undefined],
])('follows a list item only without a doubt: %s', (_, before, index, after, expected) => {
  const rows = rowsOf(before, 1, index)
  const opened = followEntry('vec', String(index), undefined, rows, [String(index), JSON.stringify(before[index])])
  const followed = followEntry('vec', String(index), opened, rowsOf(after, 2, index), undefined)
  expect(followed.current === null ? undefined : Number(followed.key)).toBe(expected)
})
