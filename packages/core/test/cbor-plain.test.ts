import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unicodeText } from '../../../tools/test/unicode-text.ts'
import { sized } from '../../../tools/test/time.ts'
import { cbor } from '@mosaik/core'
import { decodeCbor, encodeCbor } from '../src/codec/cbor-vendor.ts'
import { decodePlain, OTHER } from '../src/codec/plain-decode.ts'
import { encodePlain } from '../src/codec/plain-encode.ts'
import { scanCbor } from '../src/codec/scan.ts'

const anyNumber = fc.oneof(
  fc.integer(),
  fc.integer({ min: -(2 ** 33), max: 2 ** 33 }),
  fc.double(),
  fc.constantFrom(23, 24, 255, 256, 65_535, 65_536),
)
const anyText = fc.oneof(
  fc.string(),
  unicodeText({ maxLength: 40 }),
  fc.string({ maxLength: 600 }),
  fc.constantFrom('é', 'constructor', '€'.repeat(11), '€'.repeat(90)),
)
const plain = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 5, withCrossShrink: true },
    fc.oneof(anyNumber, anyText, fc.boolean(), fc.constantFrom(null, undefined), fc.date(), fc.uint8Array({ maxLength: 300 })),
    fc.array(tie('value'), { maxLength: 6 }),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 2 }).map((entries) => new Map(entries)),
    fc.dictionary(
      anyText.filter((name) => name !== '__proto__'),
      tie('value'),
      { maxKeys: 6 },
    ),
  ),
})).value
const hex = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString('hex')
/** Decodes bytes with the general decoder instead of the fast path. */
const general = (bytes: Uint8Array): unknown => (scanCbor(bytes, { depth: 64 }) === undefined ? decodeCbor(bytes) : OTHER)

test('states that members of different versions compare have the bytes of the first release (property)', { tags: ['slow'] }, async () => {
  class Order {
    readonly id = 2n ** 40n
  }
  const codec = cbor<unknown>({ compatible: true })
  const judge = (value: unknown): void => {
    expect(hex(codec.encode(value))).toBe(hex(encodeCbor(value)))
  }
  const some = fc.anything({ withBigInt: true, withDate: true, withMap: true, withSet: true, withTypedArray: true, maxDepth: 3 })
  await fc.assert(fc.property(some, judge), { numRuns: 1000 })
  const list = class List extends Array<unknown> {}.from([1, new Order()] as unknown[])
  const lossy = [
    new (class Done {})(),
    { total: Promise.resolve(1) },
    JSON.parse('{"__proto__": 1}'),
    new (class Prices extends Map<number, number> {})([[1, 2]]),
  ]
  for (const value of [new Order(), list, new ArrayBuffer(2), new Map([['a', new Set([Buffer.from('b')])]]), ...lossy]) judge(value)
  expect(() => codec.encode({ a: [() => 1] })).toThrow('cannot be sent: value.a[0] is a function')
})

describe('the fast path', () => {
  test('writes what cbor-x writes, and reads what cbor-x reads (property)', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(plain, (value) => {
        const bytes = encodePlain(value)
        expect(hex(bytes)).toBe(hex(encodeCbor(value)))
        expect(decodePlain(bytes as Uint8Array)).toEqual(decodeCbor(bytes as Uint8Array))
      }),
      { numRuns: 2000 },
    )
  })

  test('agrees with the general decoder on invalid and mutated bytes (property)', { tags: ['slow'] }, async () => {
    const judge = (bytes: Uint8Array): void => {
      const value = decodePlain(bytes)
      if (value !== OTHER) expect(value).toEqual(general(bytes))
    }
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 60 }), judge), { numRuns: sized(5_000, 20_000) })
    const change = fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 }))
    await fc.assert(
      fc.property(plain, fc.array(change, { minLength: 1, maxLength: 3 }), (value, changes) => {
        const bytes = Uint8Array.from(encodePlain(value) ?? [])
        for (const [at, to] of changes) if (bytes.length > 0) bytes[at % bytes.length] = to
        // The two decoders replace invalid UTF-8 differently, so non-ASCII input is skipped.
        if (!hex(bytes).match(/[89a-f]./)) judge(bytes)
        else if (decodePlain(bytes) !== OTHER) expect(general(bytes)).not.toBe(OTHER)
      }),
      { numRuns: sized(2_000, 5_000) },
    )
  })

  test.each([[1n], [new (class Day extends Date {})(0)], [new Map([[1n, 1]])], [new Set([1n])], [new Float32Array(1)], [() => 1], [Symbol('x')], [/x/], [new (class Mine {})()], [[1, [2n]]], [{ a: { toJSON: () => 1 } }]])(
    'leaves what is not plain to others: %#', (value) => expect(encodePlain(value)).toBeUndefined()) // prettier-ignore

  test.each([['f93c00'], ['fa3fc00000'], ['1b0000000000000001'], ['c249010000000000000000'], ['9f01ff'], ['a10102'], ['a1695f5f70726f746f5f5f01'], ['d90102' + 'a0'], ['81'.repeat(65) + '01']])(
    'and these bytes: %s', (text) => expect(decodePlain(Uint8Array.from(Buffer.from(text, 'hex')))).toBe(OTHER)) // prettier-ignore

  test('64 levels, and blocks that end in the middle of a value', () => {
    const deep = (depth: number): unknown => (depth === 0 ? 1 : depth % 2 === 0 ? [deep(depth - 1)] : { d: deep(depth - 1) })
    expect(decodePlain(encodePlain(deep(64)) as Uint8Array)).toEqual(deep(64))
    expect(encodePlain(deep(65))).toBeUndefined()
    const codec = cbor<unknown>()
    const values = Array.from({ length: 300 }, (_, i) => ({
      i,
      note: '✓x'.repeat((i * 37) % 700),
      bytes: new Uint8Array((i * 101) % 5000).fill(i),
    }))
    const encoded = values.map((value) => codec.encode(value))
    expect(encoded.map((bytes) => codec.decode(bytes))).toEqual(values)
  })

  test.each([23, 24, 255, 256, 3_000, 65_536])('an object of %i fields, within another and across blocks', (count) => {
    const fields = Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, i]))
    const value = { before: 'x', fields, after: 1 }
    expect(Buffer.compare(encodePlain(value) as Uint8Array, encodeCbor(value))).toBe(0)
  })

  test('an enumerable property of Object.prototype is not a field', () => {
    const prototype = Object.prototype as { inherited?: number }
    prototype.inherited = 1
    let bytes: Uint8Array | undefined
    try {
      bytes = encodePlain({ a: 1 })
    } finally {
      delete prototype.inherited
    }
    expect(hex(bytes)).toBe('a1616101')
  })

  test('a getter that throws leaves nothing behind', () => {
    const fault = new Error('mine')
    const value = { a: 1, get b() { throw fault } } // prettier-ignore
    expect(() => encodePlain(value)).toThrow(fault)
    expect(hex(encodePlain([1]))).toBe('8101')
  })

  test('a getter that extends its array leaves the bytes well-formed', () => {
    const value = [{ get a() { return value.push(7) } }] // prettier-ignore
    expect(hex(encodePlain(value))).toBe('81a1616102')
  })

  test('names and short values are looked up, never mixed up', { tags: ['slow'] }, () => {
    const names = Array.from({ length: 5000 }, (_, i) => `k${i.toString(36)}`)
    const bytes = names.map((name) => Uint8Array.from(encodePlain({ [name]: name }) as Uint8Array))
    for (const round of [1, 2])
      expect(
        bytes.map((one) => decodePlain(one)),
        `${round}`,
      ).toEqual(names.map((name) => ({ [name]: name })))
    expect(decodePlain(Uint8Array.of(0x62, 0xc3, 0xa9))).toBe('é')
    expect(decodePlain(Uint8Array.of(0x61, 0xe9))).toBe('\ufffd')
  })

  test('a cached string is distinguished from all that differ in two letters, also in the same slot', { tags: ['slow'] }, () => {
    const decoded = (text: string): unknown => decodePlain(Uint8Array.of(0x60 + text.length, ...Buffer.from(text)))
    const wrong: string[] = []
    for (let length = 1; length <= 13; length++) {
      const usual = 'a'.repeat(length)
      // There are many more variants than cache slots, so some of them collide.
      for (let n = 0; n < 9_000; n++) {
        const at = n % length
        const letters = String.fromCharCode(32 + (Math.floor(n / length) % 95), 32 + (Math.floor(n / length / 95) % 95))
        const other = (usual.slice(0, at) + letters + usual.slice(at + 2)).slice(0, length)
        wrong.push(...[usual, other].filter((text) => decoded(text) !== text))
      }
    }
    expect(wrong).toEqual([])
  })

  test('a cached name is distinguished from all that differ in one letter, and from a truncated one', () => {
    const encoded = (value: unknown): Uint8Array => Uint8Array.from(encodePlain(value) as Uint8Array)
    for (let length = 1; length <= 13; length++) {
      const name = 'abcdefghijklm'.slice(0, length)
      const usual = encoded({ [name]: 1, '-': 2 })
      const others = Array.from(name, (_, i) => ({ [`${name.slice(0, i)}#${name.slice(i + 1)}`]: 1 }))
      for (const other of others) {
        for (let i = 0; i < 3; i++) expect(decodePlain(usual)).toEqual({ [name]: 1, '-': 2 })
        expect(decodePlain(encoded(other))).toEqual(other)
      }
      for (let i = 0; i < 3; i++) decodePlain(usual)
      for (let end = 1; end < usual.length; end++) expect(decodePlain(usual.subarray(0, end))).toBe(OTHER)
    }
  })
})

test('field names have the same bytes whatever the previous value had in their place (property)', { tags: ['slow'] }, async () => {
  const name = fc.constantFrom('', 'a', 'b', 'bé', 'é', '0', 'elevenchars', 'twelve chars', '€€€', 'elevenchar€')
  const row = fc.array(fc.tuple(name, fc.oneof(fc.nat(), fc.string({ maxLength: 900, size: 'max' }))), { maxLength: 5 })
  await fc.assert(
    fc.property(fc.array(row, { minLength: 20, maxLength: 40 }), (rows) => {
      const values = rows.flatMap((fields) => [Object.fromEntries(fields), Object.fromEntries(fields)])
      expect(values.map((value) => encodePlain(value)).map(hex)).toEqual(values.map((value) => hex(encodeCbor(value))))
    }),
    { numRuns: 30 },
  )
})
