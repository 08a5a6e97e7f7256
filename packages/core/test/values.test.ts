import { canonical, cbor, decodeCanonical, MosaikError } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { caught } from './support/caught.ts'

const keyed = () => new Map([['tea', 1]]).entries()

/** The encodings of streams and of collections, which must accept and reject the same values. */
const codecs: readonly (readonly [string, (value: unknown) => unknown])[] = [
  ['cbor', (value) => cbor<unknown>().decode(cbor<unknown>().encode(value))],
  ['canonical', (value) => decodeCanonical(canonical(value as CanonicalValue))],
]

class Trade {
  readonly symbol = 'ETH'
  readonly lots = [1, 2]
  readonly #secret = 5
  get total(): number {
    return this.#secret
  }
}
class Prices extends Map<string, number> {}
class List extends Array<number> {}
class Range {
  readonly to = 2;
  *[Symbol.iterator](): Generator<number> {
    yield this.to
  }
}
class Hidden {
  readonly #state = 5
  get state(): number {
    return this.#state
  }
}

/** A thenable that is not a Promise, like the query builders of database libraries. */
const thenable = Object.fromEntries(['then', 'catch'].map((name) => [name, () => 1]))

describe.each(codecs)('%s', (_, there) => {
  test.each<[string, unknown, unknown]>([
    ['an object of a class is its own properties', new Trade(), { symbol: 'ETH', lots: [1, 2] }],
    ['a subclass is what it extends', [new Prices([['ETH', 5]]), List.of(1, 2)], [new Map([['ETH', 5]]), [1, 2]]],
    ['a sequence is an array', { keys: new Map([['a', 1]]).keys(), range: new Range() }, { keys: ['a'], range: [2] }],
    ['whole characters stay', { '😀': ['\ufffd', 'ü😀'.repeat(9)] }, { '😀': ['\ufffd', 'ü😀'.repeat(9)] }],
    ['bytes are a Uint8Array', [Buffer.from('a'), new ArrayBuffer(1), new Date(5)], [Uint8Array.of(97), Uint8Array.of(0), new Date(5)]],
  ])('%s', (__, value, expected) => {
    const got = there(value)
    expect(got).toStrictEqual(expected)
  })

  test('an undefined property counts as absent', () =>
    expect(there({ a: 1, b: undefined, c: [{ d: undefined }] })).toEqual({ a: 1, c: [{}] }))

  test('values from another realm are accepted', () => {
    const make = `({
      object: { a: [1, { b: null }] }, bare: Object.assign(Object.create(null), { a: 1 }), date: new Date(5), bytes: new Uint8Array([1, 2]),
      floats: new Float32Array([1.5]), map: new Map([['a', new Set([1])]]), buffer: new ArrayBuffer(2),
    })`
    const own = {
      object: { a: [1, { b: null }] },
      bare: { a: 1 },
      date: new Date(5),
      bytes: Uint8Array.of(1, 2),
      floats: Float32Array.of(1.5),
      map: new Map([['a', new Set([1])]]),
      buffer: new Uint8Array(2),
    }
    const foreign = runInNewContext(make) as typeof own
    expect(there(foreign)).toStrictEqual(own)
    for (const [name, value] of Object.entries(foreign)) expect(there(value), name).toStrictEqual(own[name as keyof typeof own])
  })

  test.each<[string, unknown, string]>([
    ['a forgotten await', { total: Promise.resolve(5) }, 'value.total is a Promise'],
    ['another thenable', { rows: [thenable] }, 'value.rows[0].then is a function'],
    ['an address as an object', { page: new URL('http://localhost') }, 'value.page is a URL'],
    [
      'a view',
      { parts: [1, new DataView(new ArrayBuffer(2))] },
      'value.parts[1] is a DataView; convert it with new Uint8Array(value.buffer',
    ],
    ['an object that hides its content', [new Hidden()], 'value[0] is a Hidden'],
    ['an error', { failed: new TypeError('x') }, 'value.failed is a TypeError'],
    ['a boxed value', { name: Object('ann') }, 'value.name is a String'],
    ['a regular expression', { find: /x/ }, 'value.find is a RegExp'],
    ['a weak map', new WeakMap(), 'value is a WeakMap'],
    ['a method', { order: { 'call-back': () => 1 } }, 'value.order["call-back"] is a function'],
    ['a symbol in a Map', new Map([['a', Symbol('x')]]), 'value.get("a") is a symbol'],
    ['half floats', new Float16Array(1), 'value is a Float16Array; convert it with Float32Array.from(value)'],
    ['a name that would not arrive', { input: JSON.parse('{"__proto__": 1}') }, 'value.input has a property __proto__'],
    ['a promise of another realm', { total: runInNewContext('Promise.resolve(5)') }, 'value.total is a Promise'],
    ['headers', { request: { headers: new Headers({ a: 'b' }) } }, 'value.request.headers is a Headers; convert it with new Map(value)'],
    [
      "a library's class named Map",
      Object.assign(Object.create({ constructor: { name: 'Map' } }), { entries: keyed, [Symbol.iterator]: keyed }),
      'value is a Map, but not the built-in one; convert it with new Map(value)',
    ],
    ['search parameters', [new URLSearchParams('a=b')], 'value[0] is a URLSearchParams'],
    ['a form', new Map([['form', new FormData()]]), 'value.get("form") is a FormData'],
    ['a short text that was cut', { name: '😀'.slice(1) }, 'value.name has half a surrogate pair'],
    ['a long text that was cut', [1, `${'a'.repeat(300)}😀`.slice(0, -1)], 'value[1] has half a surrogate pair'],
    ['a property name that was cut', { by: { 'a\ud83d': 1 } }, 'value.by has the property "a\\ud83d", whose name has half'],
    ['a key of a Map that was cut', { by: new Map([['\ud83d', 1]]) }, 'value.by.keys() has half a surrogate pair'],
    ['an element of a Set that was cut', new Set(['\ud83d']), 'value.values() has half a surrogate pair'],
    ['a cut text beside a Date', { at: new Date(5), text: '\ud83d' }, 'value.text has half a surrogate pair'],
    ['a bigint without end', { n: 2n ** 513n }, 'value.n is a bigint of more than 64 bytes'],
  ])('%s is refused with its path', (__, value, reason) => {
    const error = caught(() => there(value))
    expect(error.code).toBe('ERR_INVALID_DATUM')
    expect(error.message).toMatch(/^cannot be (sent|stored): /)
    expect(error.message).toContain(reason)
    expect(error.datum).toBe(value)
  })

  test('a value that contains itself is refused as a whole', () => {
    const team: Record<string, unknown> = { name: 'red' }
    team['members'] = [{ team }]
    expect(caught(() => there(team)).message).toMatch(/value is nested deeper than \d+ levels, or contains itself/)
  })

  test('what a getter throws is the cause', () => {
    const fault = new Error('not loaded')
    const lazy = { get rows() { throw fault } } // prettier-ignore
    const error = caught(() => there({ lazy }))
    expect([error.message.endsWith('value.lazy: not loaded'), error.cause]).toEqual([true, fault])
  })
})

test('the compatible codec, which encodes the snapshots of machines, still takes URLSearchParams and lone surrogates', () => {
  const { encode, decode } = cbor<unknown>({ compatible: true })
  expect([decode(encode(['\ud83d'])), decode(encode(new URLSearchParams('a=b')))]).toEqual([['\ufffd'], [['a', 'b']]])
})

test('an error of another realm is known by its code', () => {
  const foreign = runInNewContext(`Object.assign(new Error('x'), { name: 'MosaikError', code: 'ERR_CLOSED' })`)
  expect([MosaikError.is(foreign, 'ERR_CLOSED'), MosaikError.is({ name: 'MosaikError', code: 'ERR_CLOSED' })]).toEqual([true, false])
})
