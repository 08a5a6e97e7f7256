import { canonical } from '@mosaik/core'
import { expect, it } from 'vitest'
import { MapHistory } from '../../src/kinds/map/logic/history.ts'
import { RecordTree } from '../../src/kinds/map/logic/record-tree.ts'
import { StoredBytes } from '../../src/logic/values/stored.ts'

function stored(value) {
  const bytes = Buffer.from(canonical(value))
  return typeof value === 'number' ? value : new StoredBytes(bytes, 0, bytes.length)
}
const plain = (value) => (value instanceof StoredBytes ? value.decode() : value)

it('a history of batches keeps the last 8 MiB of changes, although the tree has moved their records', { tags: ['slow'] }, () => {
  const [tree, history, model, made] = [new RecordTree(), new MapHistory(), new Map(), []]
  for (let n = 0; n < 30_000; n++) {
    const [index, key, cause] = [1 + Math.floor(n / 100), `key ${(n * n) % 997}`, n % 100 < 90 ? 'write' : 'limit']
    const given = cause === 'limit' ? undefined : n % 7 === 0 ? n : `${n}`.padEnd(1_000)
    const value = given === undefined ? undefined : stored(given)
    history.addChange(index, cause, key, value, value === undefined ? tree.delete(key) : tree.set(key, value, 1))
    made.push([index, cause, key, given, model.get(key)])
    model.set(key, given)
  }
  const kept = history.after(230).map(({ index, cause, text, value, previous }) => [index, cause, text, plain(value), plain(previous)])
  expect(kept.findIndex((change, at) => change.some((field, i) => field !== made[23_000 + at][i]))).toBe(-1)
  expect([kept.length, history.after(210)]).toEqual([7_000, undefined])
})
