import { datumCodec } from '@mosaik/core'
import { expect, it } from 'vitest'
import { Backlog } from '../src/logic/backlog.ts'

it('a backlog keeps little more memory than its items, although each came in a large buffer', () => {
  const backlog = new Backlog(true)
  const sizes = Array.from({ length: 500 }, (_, i) => (i * 37) % 3_000)
  sizes.forEach((size, i) => backlog.push(new Uint8Array(8_192).fill(i).subarray(1, 1 + size), i))
  const items = sizes.map(() => backlog.shift())
  expect(items.map((item, i) => (item.every((byte) => byte === i % 256) ? item.length : -1))).toEqual(sizes)
  const held = [...new Set(items.map(({ buffer }) => buffer))].reduce((sum, { byteLength }) => sum + byteLength, 0)
  expect(held).toBeLessThan(1.2 * backlog.bytes)
})

it('subscriptions share small items that fill their blocks, and copy them again when other items fill the blocks', () => {
  const backlog = new Backlog(true)
  const sharedOf = (count: number): number => {
    const block = new Uint8Array(8_192)
    const items = Array.from({ length: count }, (_, i) => block.subarray(256 * i, 256 * (i + 1)))
    for (const item of items) backlog.push(item, 0)
    return items.filter((item) => backlog.shift() === item).length
  }
  expect([32, 32, 16, 15, 15, 1].map(sharedOf)).toEqual([0, 32, 16, 15, 0, 0])
})

it('subscriptions share a large item', () => {
  const backlog = new Backlog(true)
  const item = new Uint8Array(100_000)
  backlog.push(item, 0)
  expect(backlog.shift()).toBe(item)
})

it('an item that a codec decodes as a view does not keep the chunk that it arrived in', () => {
  const codec = datumCodec<Uint8Array>({ encode: (bytes) => bytes, decode: (bytes) => bytes })
  expect(codec.decode(Buffer.alloc(65_536).subarray(0, 10)).buffer.byteLength).toBeLessThanOrEqual(16_384)
})
