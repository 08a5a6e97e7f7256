import { expect, test } from 'vitest'
import { completed } from '../../src/logic/values/compare.ts'

test('a dictionary whose parts all gain a default is copied once', () => {
  const names = Array.from({ length: 100 }, (_, i) => `sku-${i}`)
  const output = Object.fromEntries(names.map((name) => [name, { count: 1, isReserved: false }]))
  // A copy that comes before the last part has been read would be repeated for each part.
  const stored = Object.fromEntries(names.map((name) => [name, { count: 1 }]))
  const order = []
  const watched = new Proxy(stored, {
    ownKeys: (target) => (order.push('copy'), Reflect.ownKeys(target)),
    get: (target, name) => (name === names.at(-1) && order.push('last part'), target[name]),
  })
  expect(completed(watched, output)).toEqual(output)
  expect(order.slice(0, 2)).toEqual(['last part', 'copy'])
})

test('a default under the name __proto__ becomes a field', () => {
  const result = completed({}, JSON.parse('{"__proto__": {"isAdmin": true}}'))
  expect(Object.keys(result)).toEqual(['__proto__'])
  expect(result.isAdmin).toBeUndefined()
})
