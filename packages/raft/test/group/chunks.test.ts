import * as fc from 'fast-check'
import { readFileSync } from 'node:fs'
import { systemClock } from '@mosaik/core/system'
import { describe, expect, it } from 'vitest'
import { chunkState } from '../../src/driver/state/chunked-state.ts'
import { GuardedMachine } from '../../src/driver/machine/guarded-machine.ts'
import { GuardedMemory } from '../../src/driver/snapshot/guarded-memory.ts'
import { SessionReceiver, sessionSource } from '../../src/driver/apply/applier.ts'
import { BackgroundQueue } from '../../src/driver/node/background-queue.ts'
import type { StoredSession } from '../../src/logic/client-sessions.ts'
import type { SnapshotItem, SnapshotSource } from '../../src/types.ts'
import { type Chunk, SNAPSHOT_CHUNK_BYTES, Chunker, hashOf, Unchunker } from '../../src/wire/chunks.ts'

type Plain = readonly (readonly [number, number])[]

/** Returns items with ascending four-byte keys and values of the given sizes. */
function sectionOf(sizes: readonly number[], step = 1): SnapshotSource {
  const items = sizes.map((size, i): SnapshotItem => {
    const key = Buffer.alloc(4)
    key.writeUInt32BE(i * step)
    return [key, Buffer.alloc(size, i + 1)]
  })
  return listed(items)
}

function listed(items: readonly SnapshotItem[]): SnapshotSource {
  return { count: items.length, items: (from) => items.filter(([key]) => from === undefined || Buffer.compare(key, from) >= 0) }
}

function allOf(chunker: Chunker): Chunk[] {
  const chunks: Chunk[] = []
  for (let chunk = chunker.next(); chunk !== undefined; chunk = chunker.next()) chunks.push(chunk)
  return chunks
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const textOf = ([key, value]: SnapshotItem): string => `${hex(key)} ${value.length} ${hex(value.subarray(0, 4))}`
const sizes = fc.array(fc.oneof({ weight: 8, arbitrary: fc.nat(3_000) }, { weight: 1, arbitrary: fc.nat(3 * SNAPSHOT_CHUNK_BYTES) }), {
  maxLength: 60,
})

/** Wraps a source with `packItems`. `calls` collects the key at which each call starts. */
function packing(source: SnapshotSource, calls: Uint8Array[]): SnapshotSource {
  const packItems: SnapshotSource['packItems'] = (from, target, maxItems) => {
    calls.push(from)
    let [length, count] = [0, 0]
    for (const [key, value] of source.items(from)) {
      const record = Buffer.concat([new Uint8Array(8), key, value])
      if (count++ === maxItems || length + record.length > target.length) return { length, next: key }
      record.writeUInt32BE(key.length, 0)
      record.writeUInt32BE(value.length, 4)
      target.set(record, length)
      length += record.length
    }
    return { length, next: undefined }
  }
  return { ...source, packItems }
}

describe('a state in chunks', () => {
  it('has the same chunks when its sources pack their items', { tags: ['slow'] }, async () => {
    const calls: Uint8Array[] = []
    const described = (chunker: Chunker): unknown[] => allOf(chunker).map(({ start, bytes }) => [start, hex(hashOf(bytes))])
    const same = (all: number[][], maxItems: number): void => {
      const sections = all.map((each) => sectionOf(each))
      const packed = sections.map((each) => packing(each, calls))
      expect(described(new Chunker(packed, maxItems))).toEqual(described(new Chunker(sections, maxItems)))
    }
    await fc.assert(fc.property(fc.array(sizes, { minLength: 1, maxLength: 3 }), fc.integer({ min: 1, max: 40 }), same), { numRuns: 30 })
    for (const spare of [0, 1]) same([[0, SNAPSHOT_CHUNK_BYTES - 25 + spare, 0]], 40) // two items that fill a chunk exactly, or exceed it
    expect(calls.length).toBeGreaterThan(30)
  })

  it('decodes to the same items, section by section', async () => {
    await fc.assert(
      fc.property(fc.array(sizes, { minLength: 1, maxLength: 3 }), fc.integer({ min: 1, max: 40 }), (all, maxItems) => {
        const sections = all.map((each) => sectionOf(each))
        const unchunker = new Unchunker()
        const found: SnapshotItem[][] = sections.map(() => [])
        for (const { bytes } of allOf(new Chunker(sections, maxItems))) {
          expect(bytes.length).toBeLessThanOrEqual(SNAPSHOT_CHUNK_BYTES)
          const { section, items } = unchunker.read(bytes)
          expect(items.length).toBeLessThanOrEqual(maxItems)
          found[section]!.push(...items)
        }
        unchunker.end()
        expect(found.map((items) => items.map(textOf))).toEqual(sections.map((section) => [...section.items()].map(textOf)))
      }),
      { numRuns: 40 },
    )
  })

  it('can be encoded again from the start of any chunk, as recorded by a reader', async () => {
    await fc.assert(
      fc.property(sizes, sizes, fc.integer({ min: 1, max: 40 }), (one, other, maxItems) => {
        const sections = [sectionOf(one), sectionOf(other, 7)]
        const chunks = allOf(new Chunker(sections, maxItems))
        const unchunker = new Unchunker()
        for (const { bytes } of chunks) unchunker.read(bytes)
        expect(unchunker.starts).toHaveLength(chunks.length)
        for (const [i, { start, bytes }] of chunks.entries()) {
          for (const from of [start, unchunker.starts[i]!]) {
            expect(Buffer.compare(new Chunker(sections, maxItems, from).next()!.bytes, bytes)).toBe(0)
          }
        }
      }),
      { numRuns: 20 },
    )
  })

  it('depends only on its items', () => {
    const items = [...sectionOf([5, 0, 70_000, 300_000, 1]).items()]
    const copied = items.map(([key, value]): SnapshotItem => [new Uint8Array(key), new Uint8Array(value)])
    const bytesOf = (all: readonly SnapshotItem[]): string[] =>
      allOf(new Chunker([listed([]), listed(all)], 2)).map(({ bytes }) => hex(bytes))
    expect(bytesOf(copied)).toEqual(bytesOf(items))
  })

  it('has the bytes that the protocol page shows', async () => {
    const items = listed([[Buffer.of(1), Buffer.of(0x0a)], [Buffer.of(2), Buffer.of(0x0b, 0x0c)]]) // prettier-ignore
    const { signal } = new AbortController()
    const state = await chunkState([listed([]), items], 2_000, { background: new BackgroundQueue(systemClock), signal })
    expect(state.count).toBe(1)
    const page = readFileSync(new URL('../../../../docs/protocol/groups.md', import.meta.url), 'utf8').replaceAll(' ', '')
    expect(page).toContain(`\nchunk${hex(state.chunk(0)!)}\npart0${hex(state.hashes)}\nroot${state.root}\n`)
  })

  it('refuses items that are out of order', () => {
    const items: Plain = [[1, 1], [3, 1], [3, 1]] // prettier-ignore
    const source: SnapshotSource = { count: 3, items: () => items.map(([key, value]) => [Buffer.of(key), Buffer.of(value)]) }
    expect(() => allOf(new Chunker([source], 10))).toThrowError(/out of order/)
  })

  it('refuses malformed chunks', () => {
    const good = allOf(new Chunker([sectionOf([10, 600_000])], 10)).map(({ bytes }) => bytes)
    const read = (...chunks: Uint8Array[]): void => {
      const unchunker = new Unchunker()
      for (const chunk of chunks) unchunker.read(chunk)
      unchunker.end()
    }
    read(...good)
    expect(() => read(new Uint8Array())).toThrowError(/malformed chunk/)
    expect(() => read(good[0]!.subarray(0, 15))).toThrowError(/malformed chunk/)
    expect(() => read(...good.slice(0, -1))).toThrowError(/ends in the middle of an item/)
    expect(() => read(...good.slice(0, 2), good[0]!)).toThrowError(/before the previous, split item is complete/)
    expect(() => read(...good, good[1]!, good[1]!, good[1]!)).toThrowError(/exceed its declared length/)
  })
})

describe('a machine with items', () => {
  const hostOf = (source: SnapshotSource): GuardedMemory => {
    const receiver = (): never => {
      throw new Error('no room')
    }
    return new GuardedMemory(new GuardedMachine({ name: 'broken', apply: () => {}, query: () => {}, source: () => source, receiver }))
  }
  const codeOf = (work: () => unknown): unknown => {
    try {
      return work()
    } catch (error) {
      return (error as { code?: unknown }).code
    }
  }

  it('whose view changes, or that throws, ends the group and not the process', () => {
    const items = [...sectionOf([1, 2, 3]).items()]
    const changed = hostOf({ count: 4, items: () => items }).source()
    expect(codeOf(() => allOf(new Chunker([changed], 10)))).toBe('ERR_GROUP_FAILED')
    const throwing = hostOf({
      count: 4,
      items: () => {
        throw new Error('no')
      },
    })
    expect(codeOf(() => allOf(new Chunker([throwing.source()], 10)))).toBe('ERR_GROUP_FAILED')
    expect(codeOf(() => throwing.receiver())).toBe('ERR_GROUP_FAILED')
    const whole = hostOf(listed(items)).source()
    expect(allOf(new Chunker([whole], 2))).toHaveLength(2)
    expect(new Chunker([whole], 2, { section: 0, key: items[2]![0], offset: 0 }).next()?.bytes).toHaveLength(1 + 8 + 4 + 3)
  })
})

describe('sessions as items', () => {
  const replies = { encodeReply: (reply: unknown) => Buffer.of(reply as number), decodeReply: (bytes: Uint8Array) => bytes[0] }
  const stored: StoredSession[] = ['bb', 'é', 'a', 'zz.12', 'b'].map((session, i) => ({
    session,
    lastUsed: 100 + i,
    lowWater: i,
    outcomes: Array.from({ length: i * 3 }, (_, j) => ({ number: i + j, outcome: { index: 50 + j, replies: [i, j] } })),
  }))

  it('are restored, and listed in key order from any key', () => {
    const source = sessionSource(stored, replies)
    const items = [...source.items()]
    expect(items).toHaveLength(source.count)
    for (const [i, [key]] of items.entries()) {
      if (i > 0) expect(Buffer.compare(items[i - 1]![0], key)).toBe(-1)
      expect([...source.items(key)].map(textOf)).toEqual(items.slice(i).map(textOf))
    }
    const receiver = new SessionReceiver(replies)
    for (const item of items) receiver.add([item])
    const byName = (a: StoredSession, b: StoredSession): number => (a.session < b.session ? -1 : 1)
    expect([...receiver.sessions].sort(byName)).toEqual([...stored].sort(byName))
  })

  it('refuse malformed items', () => {
    const receiver = new SessionReceiver(replies)
    expect(() => receiver.add([[Buffer.of(1, 97, 0, 0, 0, 0, 0, 0, 0, 1), Buffer.of(0x82, 0, 0x80)]])).toThrowError(
      /a command result is not preceded by the client session/,
    )
    expect(() => receiver.add([[Buffer.of(1, 97), Buffer.of(0x80)]])).toThrowError(/malformed session/)
  })
})
