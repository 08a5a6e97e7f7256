import { expect, it } from 'vitest'
import { keyText } from '../../src/logic/keys/key-text.ts'
import { EntryLog } from '../../src/kinds/topic/logic/entry-log.ts'
import { entrySource } from '../../src/kinds/topic/snapshot.ts'

it.each([
  [70, 100],
  [4_096, 3],
])('a topic packs the bytes of its items, in %i bytes and at most %i at a time', (bytes, maxItems) => {
  const log = new EntryLog(2 ** 32 - 5)
  for (let i = 0; i < 24; i++)
    log.push('x'.repeat(i), [undefined, keyText(`é${i}`), keyText(`\0${i}`)][i % 3], 0, i % 2 ? 1.8e12 + i : undefined)
  const source = entrySource(log)
  const unpacked = []
  for (let from = new Uint8Array(); from !== undefined;) {
    const target = Buffer.alloc(bytes, 0xff)
    const { length, next } = source.packItems(from, target, maxItems)
    const before = unpacked.length
    for (let at = 0; at < length;) {
      const valueAt = at + 8 + target.readUInt32BE(at)
      const end = valueAt + target.readUInt32BE(at + 4)
      unpacked.push([target.toString('hex', at + 8, valueAt), target.toString('hex', valueAt, end)])
      at = end
    }
    expect(unpacked.length - before).toSatisfy((count) => count > 0 && count <= maxItems)
    from = next
  }
  expect(unpacked).toEqual(Array.from(source.items(), (item) => item.map((part) => Buffer.from(part).toString('hex'))))
})

it('a short topic keeps a small buffer', () => {
  const log = new EntryLog()
  for (let i = 0; i < 2_000; i++) {
    log.push('x'.repeat(100), undefined, 0)
    expect(log.valueAt(i).buffer.byteLength).toBeLessThanOrEqual(Math.max(1_024, log.bytes))
  }
})

it.each([1, 60])('a topic that loses its %i large entries keeps the others in a small buffer, and its clone stays whole', (count) => {
  const log = new EntryLog()
  for (let i = 0; i < count; i++) log.push('x'.repeat(60_000 / count), undefined, 0)
  for (let i = 0; i < 3; i++) log.push(i, keyText(`id ${i}`), 10 + i, 20 + i)
  const clone = log.clone()
  for (let i = 0; i < count; i++) log.shift()
  log.push(3, keyText('id 3'), 13, 23)
  for (let i = 0; i < 4; i++) {
    const at = count + i
    expect(log.valueAt(at).buffer.byteLength).toBeLessThanOrEqual(4_096)
    expect([[...log.valueAt(at)], log.positionOf(log.idAt(at)), log.timeAt(at), log.shift()]).toEqual([[i], at, 20 + i, 10 + i])
  }
  expect([clone.size, clone.valueAt(0).length > 60_000 / count, [...clone.valueAt(count + 2)]]).toEqual([count + 3, true, [2]])
})
