// @module-tag slow
import { canonical, cbor, MAX_MESSAGE_BYTES } from '@mosaik/core'
import { ABANDONED_BYTES, BOUNDED_CBOR, canonicalBounded } from '@mosaik/core/internal'
import { describe, expect, test, vi } from 'vitest'
import { caught } from './support/caught.ts'

const KIB = 'x'.repeat(1_024)

describe.each([
  ['canonicalBounded', canonicalBounded],
  ['BOUNDED_CBOR', BOUNDED_CBOR.encode],
])('%s', (_, encode) => {
  const doubled = (part, pair, levels = 25) => (levels === 0 ? part : doubled(pair(part), pair, levels - 1))
  function* endless(part) {
    for (;;) yield part
  }

  test.each([
    ['arrays', (part) => doubled(part, (each) => [each, each])],
    ['objects', (part) => doubled(part, (each) => ({ left: each, right: each }))],
    ['Maps', (part) => doubled(part, (each) => new Map([1, 2].map((key) => [key, each])))],
    ['Sets', (part) => doubled(part, (each) => new Set([[each], [each, 1]]), 15)],
    ['a list after a bigint', (part) => [1n, Array(1e6).fill(part)]],
    ['an endless iterator', (part) => ({ rows: endless(part) })],
  ])('abandons a part that %s repeat, soon after the limit', (_, expand) => {
    let reads = 0
    const value = expand({
      get text() {
        if (++reads * KIB.length > 1.1 * ABANDONED_BYTES) throw new Error('read too far')
        return KIB
      },
    })
    const error = caught(() => encode(value))
    expect(error.code).toBe('ERR_TOO_LARGE')
    expect(error.message).toContain(`value has more than ${MAX_MESSAGE_BYTES} encoded bytes`)
    expect(error.datum === value).toBe(true)
    expect([...encode([1])]).toEqual([0x81, 1])
  })

  test('takes no memory for one huge part', () => {
    const parts = ['x'.repeat(2 ** 27), new Uint8Array(2 ** 27), new Float64Array(2 ** 24)]
    using allocate = vi.spyOn(Buffer, 'allocUnsafeSlow')
    for (const part of parts) expect(caught(() => encode(part)).code).toBe('ERR_TOO_LARGE')
    expect(allocate.mock.calls.filter(([size]) => size > 2 ** 20)).toEqual([])
  })

  test('accepts all that fits into a message', () => {
    const text = 'x'.repeat(MAX_MESSAGE_BYTES - 16)
    for (const value of [text, [1n, text], Array(16_000).fill(KIB)]) expect(encode(value).length).toBeLessThan(MAX_MESSAGE_BYTES)
  })
})

test('canonicalBounded takes another limit, and names it', () => {
  const pages = (mib) => Array(1_024 * mib).fill(KIB)
  const limits = { bytes: 2 * MAX_MESSAGE_BYTES }
  expect(canonicalBounded(pages(31), limits).length).toBeLessThan(limits.bytes)
  expect(caught(() => canonicalBounded(pages(50), limits)).message).toContain(`more than ${limits.bytes} encoded bytes`)
})

test('an array with one huge index is refused without a copy of its holes', () => {
  const sparse = []
  sparse[4e9] = 1
  expect(caught(() => canonical({ sparse })).message).toBe('cannot be stored: value.sparse[0] is undefined')
  expect(caught(() => BOUNDED_CBOR.encode(sparse)).code).toBe('ERR_TOO_LARGE')
})

test('the public encoders have no limit, because they also serve for snapshots and hashes', () => {
  const list = Array(2 * (MAX_MESSAGE_BYTES / KIB.length)).fill(KIB)
  for (const encode of [canonical, cbor().encode, cbor({ compatible: true }).encode])
    for (const value of [list, [1n, list]]) expect(encode(value).length).toBeGreaterThan(2 * MAX_MESSAGE_BYTES)
})

test('canonical reads each part once, however many levels have undefined fields', () => {
  let reads = 0
  let value = {
    get text() {
      return `read ${++reads}`
    },
  }
  for (let level = 0; level < 12; level++) value = { reply: value, deletedAt: undefined }
  canonical(value)
  expect(reads).toBe(1)
})

test('the refusal of an iterator that is used up still names the cause', () => {
  for (const encode of [canonical, cbor().encode]) expect(caught(() => encode([() => 1].values())).message).toContain('is a function')
})
