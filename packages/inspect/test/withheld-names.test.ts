import { randomId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { withoutGroupNames } from '../src/logic/withheld-names.ts'

it("withholds the whole name of a collection that begins with its database's", () => {
  const [{ text }] = withoutGroupNames([{ text: 'collection shop-acme: it is full' }], [{ id: randomId(), name: 'shop' }])
  expect(text).toBe('collection …: it is full')
})

it.each([
  ['the collection acme has no set(); use insert', /^the collection … has no set/],
  ['collection acme has a value that is not valid. Cause: x', /^collection … has a value/],
  ['the collection acme was read after it was closed', /^the collection … was read/],
  ['collection tenant: acme: it is full', /^collection \w+: it is full/],
])('withholds only the name in "%s"', (text, expected) => {
  expect(withoutGroupNames([{ text }], [{ id: randomId(), name: 'tenant: acme' }])[0].text).toMatch(expected)
})
