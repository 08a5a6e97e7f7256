import { canonical, decodeCanonical } from '@mosaik/core'
import { defineCell, defineMap, definePriorityQueue, defineVec } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { draftOf, jsonOf } from '../../page/draft.ts'
import { KIND_ADAPTERS } from '../../src/data/collections/kinds.ts'
import { parseJson, toJson } from '../../src/data/values.ts'
import { displayOf } from '../../src/ui/display.ts'
import { writeEdit } from '../../src/ui/edit.ts'
import { rankingFor } from '../../src/ui/search.ts'

const PIECES = [
  '\r\n',
  '\r',
  '\n',
  '\t',
  '\0',
  ' ',
  '"',
  '\\',
  '1.10',
  '12',
  'n',
  'true',
  'null',
  'NaN',
  '{"a":1}',
  '[',
  '…',
  'é',
  '😀',
  '\u2028',
]
const text = fc.oneof(
  fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 4 }),
  fc.string({ unit: 'binary' }),
  fc.json({ maxDepth: 1 }),
)
const name = fc.oneof(fc.constantFrom('$bigint', '$number', '$date', '$object', '$set', '1'), text).filter((each) => each !== '__proto__')
const scalar = fc.oneof(
  { arbitrary: text, weight: 5 },
  fc.double(),
  fc.maxSafeInteger(),
  fc.bigInt(),
  fc.constantFrom(true, false, null, Number.NaN, -Infinity, 1e21, 2 ** 64),
  fc.date({ noInvalidDate: true, min: new Date(-1e14), max: new Date(1e14) }),
  fc.uint8Array(),
  fc.int16Array(),
  fc.bigInt64Array(),
  fc.float32Array({ noNaN: true }),
  fc.float64Array({ noNaN: true }),
)
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    { arbitrary: scalar, weight: 5 },
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(name, tie('value'), { maxKeys: 3 }),
    fc.uniqueArray(text, { maxLength: 3 }).map((items) => new Set(items)),
    fc.tuple(scalar, tie('value')).map((entry) => new Map([entry])),
  ),
}))
/** A value as a replica returns it. */
const stored = value.map((each) => decodeCanonical(canonical(each)))

const shown = (each) => JSON.stringify(toJson(each))
/** Opens an editor and saves it. The HTML standard makes a text area turn each line end into LF. */
function reopened(json) {
  const draft = draftOf(json)
  return jsonOf({ ...draft, text: draft.text.replaceAll(/\r\n?/g, '\n') }, 'value')
}

it('opening and saving any value gives the same bytes', async () => {
  await fc.assert(
    fc.property(stored, (each) => {
      expect(canonical(parseJson(reopened(shown(each))))).toEqual(canonical(each))
    }),
    { numRuns: 1_000 },
  )
})

it.each([
  ['map', defineMap, (map, each) => map.insert('k', each), { ttl: '1h' }],
  ['vec', defineVec, (vec, each) => (vec.length === 0 ? vec.pushBack(each) : vec.set(0, each)), {}],
  ['cell', defineCell, (cell, each) => cell.write(each), {}],
  ['priority-queue', definePriorityQueue, (queue, each) => queue.insert(1, 'k', each), { priority: '2' }],
])('a %s stores the same bytes after its entry was opened and saved', { tags: ['slow'] }, async (kind, define, store, others) => {
  await using world = simWorld({ seed: 1 })
  const handle = (await world.node('net')).collections.writer(define('values', undefined, { consensus: 'fast' }))
  const adapter = KIND_ADAPTERS[kind]
  const entry = () => [...adapter.entries(handle)][0]
  const savesTheSame = async (each) => {
    await store(handle, each)
    const old = Object.fromEntries(Object.entries(entry()).map(([field, part]) => [field, shown(part)]))
    await writeEdit({ kind, handle, adapter }, { old: [old], put: { value: reopened(old.value), ...others } })
    expect(canonical(entry().value)).toEqual(canonical(each))
  }
  await fc.assert(
    fc.property(stored, (each) => world.run(() => savesTheSame(each))),
    { numRuns: 200 },
  )
})

it('no value is displayed like the text that spells it', async () => {
  await fc.assert(
    fc.property(stored, (each) => {
      const display = displayOf(toJson(each))
      if (display !== each) expect(displayOf(display)).not.toBe(display)
    }),
    { numRuns: 500 },
  )
})

it('a key as it is displayed ranks before every other key', async () => {
  await fc.assert(
    fc.property(stored.map(toJson), stored.map(toJson), (key, other) => {
      fc.pre(displayOf(key) !== displayOf(other))
      const rankOf = rankingFor(displayOf(key))
      expect(rankOf(key, [key])).toBeLessThan(rankOf(other, [other, key]))
    }),
    { numRuns: 300 },
  )
})

it.each([
  ['number', ''],
  ['number', '0x10'],
  ['bigint', '1.5'],
  ['boolean', 'yes'],
  ['JSON', ' '],
])('refuses the %s %j', (type, typed) => {
  expect(() => jsonOf({ type, text: typed }, 'key')).toThrow(`is not of the type ${type}`)
})
