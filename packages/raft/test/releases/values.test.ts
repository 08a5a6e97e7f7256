// @module-tag slow
import { runInNewContext } from 'node:vm'
import { canonical, cbor } from '@mosaik/core'
import { BOUNDED_CBOR, canonicalBounded } from '@mosaik/core/internal'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import * as compare from '../../../collections/src/logic/values/compare.ts'
import { loadPrevious } from './released.ts'

const previous = loadPrevious()
const RUNS = { numRuns: sized(1_000, 20_000) }

class Order {
  constructor(fields) {
    Object.assign(this, fields)
  }
}
class Day extends Date {}
/** An iterable that is not an array, and that can be read again. */
class Bag {
  #items
  constructor(items) {
    this.#items = items
  }
  [Symbol.iterator]() {
    return this.#items.values()
  }
}

// UTF-16 and UTF-8 order the characters beyond U+D7FF differently.
const name = fc.oneof(
  fc.string({ maxLength: 3 }),
  fc.string({ unit: fc.constantFrom('a', 'z', 'é', '€', '\uffee', '😀'), maxLength: 14 }),
  fc.constantFrom('constructor', 'x'.repeat(30)),
)
const nearPowerOfTwo = fc
  .tuple(fc.constantFrom(0n, 8n, 32n, 53n, 64n, 72n, 511n), fc.bigInt({ min: -2n, max: 2n }), fc.constantFrom(1n, -1n))
  .map(([bits, offset, sign]) => sign * (2n ** bits + offset))
const date = fc.oneof(
  fc.date({ noInvalidDate: true }),
  fc.integer({ min: -2, max: 2 ** 31 }).map((seconds) => new Date(2_000 * seconds)),
  fc.constantFrom(new Date(0), new Date(1), new Date(2 ** 32 * 1_000), new Date(2 ** 32 * 1_000 - 1_000), new Day(5_000)),
)
const scalar = fc.oneof(
  fc.constantFrom(null, true, false, -0, NaN),
  fc.integer(),
  fc.double(),
  nearPowerOfTwo,
  nearPowerOfTwo.map(Number),
  name,
  fc.string({ maxLength: 300, size: 'max' }),
  date,
  fc.oneof(fc.uint8Array(), fc.int16Array(), fc.float64Array(), fc.bigInt64Array(), fc.uint8ClampedArray()),
  fc.uint32Array({ minLength: 2 }).map((array) => array.subarray(1)),
  fc.uint8Array({ minLength: 2 }).map((bytes) => Buffer.from(bytes).subarray(1)),
  fc.constantFrom(new ArrayBuffer(3), runInNewContext('[new Date(7), new Map([[2, 1], [1, 2]]), Int16Array.of(1), { a: new Set("ba") }]')),
)
const notData = fc.constantFrom(undefined, () => 1, Symbol('x'), '\ud800', new Date(NaN), /x/, 2n ** 512n, { '\ud800': 1 })

function valuesOf(leaf) {
  return fc.letrec((tie) => {
    const items = fc.array(tie('value'), { maxLength: 5 })
    const fields = fc.dictionary(name, fc.option(tie('value'), { nil: undefined, freq: 3 }), { maxKeys: 5 })
    const value = fc.oneof(
      { maxDepth: 4, depthSize: 'max' },
      leaf,
      items,
      fields,
      fields.map((each) => new Order({ ...each, id: 1 })),
      items.map((each) => new Set(each)),
      items.map((each) => new Bag(each)),
      fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((entries) => new Map(entries)),
    )
    return { value }
  }).value
}
const anyValue = fc.oneof(valuesOf(scalar), valuesOf(fc.oneof({ arbitrary: scalar, weight: 10 }, notData)))

/** Returns the bytes in hex, or the error's code. */
function outcome(encode, value) {
  try {
    return Buffer.from(encode(value)).toString('hex')
  } catch (error) {
    return error.code
  }
}

const ENCODERS = [
  ['canonical', canonical, previous.canonical],
  ['canonicalBounded', canonicalBounded, previous.canonical],
  ['cbor', cbor().encode, previous.cbor().encode],
  ['the bounded cbor', BOUNDED_CBOR.encode, previous.cbor().encode],
  ['the compatible cbor', cbor({ compatible: true }).encode, previous.cbor({ compatible: true }).encode],
]

describe.each(ENCODERS)('%s has the bytes and refusals of the previous release', (_, ours, theirs) => {
  const judge = (value) => {
    expect(outcome(ours, value)).toBe(outcome(theirs, value))
  }

  test('for any value (property)', () => fc.assert(fc.property(anyValue, judge), RUNS))

  test.each([23, 24, 25, 255, 256, 257, ...sized([], [65_536])])('where %i parts decide the size of a header', (count) => {
    const numbers = Array.from({ length: count }, (_, i) => (i * 7_919) % count)
    for (const omitted of [1, 2, count]) judge([0, Object.fromEntries(numbers.map((i) => [`ü${i}`, i < omitted ? undefined : i])), 1])
    judge([0, new Bag(numbers), new Set(numbers), new Map(numbers.map((i) => [`k${i}`, [i]])), 1])
  })

  test('for headers that change at each place of a growing buffer', () => {
    const fields = Object.fromEntries(Array.from({ length: 24 }, (_, i) => [i, i === 0 ? undefined : i]))
    const large = [1n, new Uint8Array(2 ** 20)]
    for (let length = 400; length < 1_100; length++) {
      ours(large) // after a large value, a writer starts small again
      judge([new Uint8Array(length), length % 2 === 0 ? fields : new Bag(Object.keys(fields))])
    }
  })

  test('for a tag at the deepest levels', () => {
    for (let value of [new Date(1_000), new Set([[]]), new Map([[1, new Date(1)]]), new Map()])
      for (let depth = 0; depth < 66; depth++) judge((value = [value]))
  })

  test('for an iterator that calls the encoder', () => {
    const encoded = (encode) => outcome(encode, { parts: [1n, { a: 2n }].values().map((part) => encode(part)) })
    expect(encoded(ours)).toBe(encoded(theirs))
  })
})

test.each([false, true])('cbor({ compatible: %s }) decodes what the previous release decodes (property)', async (compatible) => {
  const decoded = (codec, bytes) => {
    try {
      return codec({ compatible }).decode(bytes)
    } catch (error) {
      return error.code
    }
  }
  const judge = (bytes) => {
    expect(decoded(cbor, bytes)).toEqual(decoded(previous.cbor, bytes))
  }
  const dated = valuesOf(fc.oneof(date, fc.date(), fc.integer()))
  await fc.assert(
    fc.property(dated, (value) => judge(cbor().encode(value))),
    RUNS,
  )
  const tag = fc.constantFrom([0xc1], [0xd9, 1, 2], [0xd9, 1, 3])
  const byte = fc.constantFrom(0, 1, 0x1a, 0x3a, 0x61, 0x80, 0x81, 0x82, 0xa0, 0xa1, 0xf7, 0xfb)
  const content = fc.oneof(
    fc.array(byte, { maxLength: 5 }),
    fc.constantFrom([0x80], [0xa0], [0x81, 0x80], [0xa1, 1, 0xa0], [0x1a, 0, 0, 0, 1], [0xa2, 1, 1, 1, 2]),
  )
  const nested = (depth, head, rest) => judge(Uint8Array.of(...Array(depth).fill(0x81), ...head, ...rest))
  await fc.assert(fc.property(fc.constantFrom(0, 61, 62, 63, 64), tag, content, nested), RUNS)
})

test('stored data is completed and compared as in the previous release (property)', async () => {
  // Few names and shapes, so that the two values often have parts in common.
  const { data } = fc.letrec((tie) => ({
    data: fc.oneof(
      { maxDepth: 3, depthSize: 'max' },
      fc.constantFrom(1, 2, 'a', null, undefined, NaN, new Date(0), new Date(0).toJSON(), Uint8Array.of(1), new Set([2, 1])),
      { arbitrary: fc.dictionary(fc.constantFrom('a', 'b', '1', 'constructor'), tie('data'), { noNullPrototype: true }), weight: 4 },
      fc.tuple(tie('data'), tie('data')),
      tie('data').map((part) => new Map([['a', part]])),
    ),
  }))
  const judge = (stored, other) => {
    const ours = compare.completed(stored, other)
    const theirs = previous.compare.completed(stored, other)
    expect(ours).toEqual(theirs)
    expect(JSON.stringify(ours)).toBe(JSON.stringify(theirs)) // the order of the fields
    expect(Object.is(ours, stored)).toBe(Object.is(theirs, stored))
    for (const given of [other, ours, structuredClone(stored)]) {
      expect(compare.isSameData(stored, given)).toBe(previous.compare.isSameData(stored, given))
      expect(compare.isCopyOf(stored, given)).toBe(previous.compare.isCopyOf(stored, given))
    }
  }
  await fc.assert(fc.property(data, data, judge), RUNS)
})
