import { canonical, seededPrng } from '@mosaik/core'
import { expect, it } from 'vitest'
import { RecordTree } from '../../src/kinds/map/logic/record-tree.ts'
import { StoredBytes } from '../../src/logic/values/stored.ts'

function stored(value) {
  const bytes = Buffer.from(canonical(value))
  return typeof value === 'number' ? value : new StoredBytes(bytes, 0, bytes.length)
}
const plain = (value) => (value instanceof StoredBytes ? value.decode() : value)
const listed = (entries) => Array.from(entries, ([key, value]) => `${key}=${plain(value)}`).join()
const sorted = (model) => [...model].sort(([a], [b]) => (a < b ? -1 : 1))

const KEYS = {
  ascending: (_, step) => `order-${String(step).padStart(8, '0')}`,
  scattered: (below) => `session:${below(20_000).toString(36)}`,
  'prefixes of each other': (below) => 'a' + Array.from({ length: below(12) }, () => '\0a\xfe'[below(3)]).join(''),
  'in families': (below) => `${'tenant/'.repeat(below(4))}${below(3)}/${below(1_500)}`,
}

it.each(Object.entries(KEYS))(
  'a tree and its clones agree with a Map while it grows and shrinks: keys %s',
  { tags: ['slow'] },
  (seed, keyOf) => {
    const prng = seededPrng(seed)
    const below = (count) => Math.floor(prng.float() * count)
    let tree = new RecordTree()
    const model = new Map()
    const used = []
    const clones = []
    const wrong = []
    for (let step = 0; step < 40_000; step++) {
      const isSet = below(10) < (step < 15_000 ? 9 : 1)
      const key = used.length === 0 || (isSet && below(4) > 0) ? keyOf(below, step) : used[below(used.length)]
      const value = below(3) === 0 ? step : String(step).padEnd(below(2_000) === 0 ? 40_000 : below(100))
      const answers = [tree.get(key), isSet ? tree.set(key, stored(value), step + 1) : tree.delete(key)].map(plain)
      if (answers.some((answer) => answer !== model.get(key))) wrong.push(step)
      if (model.has(key) && tree.droppedStamp !== Number(model.get(key)) + 1) wrong.push(step)
      if (isSet) used.push(key)
      if (isSet) model.set(key, value)
      else model.delete(key)
      if (step % 5_000 !== 4_999) continue
      clones.push({ clone: tree, entries: sorted(model), key })
      tree.clone().set(key, stored('of a discarded clone'), 1)
      tree = tree.clone()
    }
    expect(wrong).toEqual([])
    for (const { clone, entries, key } of clones) {
      expect(clone.size).toBe(entries.length)
      expect(listed(clone.entries(key))).toBe(listed(entries.filter(([each]) => each >= key)))
      expect(listed(clone.entriesDown(key))).toBe(listed(entries.filter(([each]) => each < key).reverse()))
    }
  },
)

it('entries that stay do not keep the buffers of removed entries', { tags: ['slow'] }, () => {
  const tree = new RecordTree()
  for (let n = 0; n < 20_000; n++) tree.set(`key ${n}`, stored('x'.repeat(1_000)), 1)
  for (let n = 0; n < 20_000; n++) if (n % 10 > 0) tree.delete(`key ${n}`)
  const buffers = new Set(tree.values().map(({ bytes }) => bytes.buffer))
  expect(tree.bytes / 2e6).toBeCloseTo(1, 1)
  expect(buffers.values().reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(4.5e6)
})

it('a tree moves no record while its entries are overwritten in the order of their writes', { tags: ['slow'] }, () => {
  const tree = new RecordTree()
  const buffers = new Map()
  let moved = 0
  for (let n = 0; n < 30_000; n++) {
    const [key, value] = [`key ${(n * 7_919) % 10_000}`, stored('x'.repeat(200))]
    const previous = tree.set(key, value, 1)
    if (n >= 20_000 && previous.bytes !== buffers.get(key)) moved++
    buffers.set(key, value.bytes)
  }
  expect(moved).toBe(0)
})

it.each([200, 8_000, 30_000])(
  'a tree with one value of %i bytes keeps a buffer of about that size, and a small one when it shrinks',
  (length) => {
    const tree = new RecordTree()
    for (let i = 0; i < 9; i++) tree.set('document', stored('x'.repeat(length)), 0)
    expect(tree.get('document').bytes.length).toBeLessThanOrEqual(Math.max(4_096, 2 * length))
    for (let i = 0; i < 2_000; i++) tree.set(`${i}`, stored('x'.repeat(500)), 0)
    tree.set('last', stored('small'), 0)
    for (const key of [...tree.keys()]) if (key !== 'last') tree.delete(key)
    expect([plain(tree.get('last')), tree.get('last').bytes.length <= 4_096]).toEqual(['small', true])
  },
)
