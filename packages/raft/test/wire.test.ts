import { canonical, decodeCanonical, generateSecretKey, MosaikError, peerIdOf, uniqueId } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import type { EntryData } from '../src/logic/entry.ts'
import type { Message } from '../src/logic/messages.ts'
import { Log } from '../src/logic/log.ts'
import { DEFAULT_LIMITS } from '../src/logic/options.ts'
import { MAX_BULK_BYTES } from '../src/bond/wire/protocol.ts'
import { decodeEntryData, encodeEntryData, MAX_COMMAND_BYTES, MAX_COMMANDS } from '../src/wire/entry-codec.ts'
import { decodeMessage, encodeMessage, readMessage } from '../src/wire/message-codec.ts'
import { decodeSnapshotFrame, encodeSnapshotFrame } from '../src/wire/snapshot-frames.ts'
import { bare, data, messages } from './arbitraries.ts'

const refusals = (decode: () => unknown): void => {
  try {
    decode()
  } catch (error) {
    expect(MosaikError.is(error, 'ERR_PROTOCOL'), String(error)).toBe(true)
  }
}

describe('entries on the wire', () => {
  it('come back as they were, and are encoded once', async () => {
    await fc.assert(
      fc.property(data, (one) => {
        const bytes = encodeEntryData(one)
        expect(encodeEntryData(one)).toBe(bytes)
        expect(bare(decodeEntryData(bytes))).toEqual(bare(one))
        expect(encodeEntryData(decodeEntryData(bytes))).toEqual(bytes)
      }),
    )
  })
})

describe('the largest that a member may propose', () => {
  const session = 'x'.repeat(64)
  const say = { lineage: uniqueId('a'), term: 1, incarnation: '0123456789abcdef' }
  const forwarded = (payload: Uint8Array): Message => {
    const proposed = { kind: 'commands' as const, session, number: 1, lowWater: 1, payloads: [payload] }
    return { ...say, type: 'forward', proposals: [{ id: 1, data: proposed }] }
  }

  it('fits into each frame that carries it', () => {
    const frame = encodeMessage(forwarded(new Uint8Array(MAX_COMMAND_BYTES)))
    const { proposals } = decodeMessage(frame) as Message & { type: 'forward' }
    const entries = [{ index: 1, term: 1, data: proposals[0]!.data as EntryData }]
    const previous = { term: 0, index: 0 }
    const frames = [{ type: 'append', previous, entries, commit: 0 } as const, { type: 'fetched', previous, entries } as const]
    for (const { length } of [frame, ...frames.map((content) => encodeMessage({ ...say, ...content }))]) {
      expect(length).toBeLessThan(MAX_BULK_BYTES)
    }
  })

  it('is the most that a leader accepts, since more might not fit into an append', () => {
    const frame = encodeMessage(forwarded(new Uint8Array(MAX_COMMAND_BYTES + 1)))
    expect(frame.length).toBeLessThan(MAX_BULK_BYTES)
    expect(() => decodeMessage(frame)).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }))
  })

  it('has a limited number of commands', { tags: ['slow'] }, () => {
    const batch = (count: number): EntryData => {
      const payloads = new Array<Uint8Array>(count).fill(new Uint8Array())
      return { kind: 'commands', session, number: 1, lowWater: 1, payloads }
    }
    expect(decodeEntryData(encodeEntryData(batch(MAX_COMMANDS)))).toMatchObject({ kind: 'commands' })
    expect(() => decodeEntryData(encodeEntryData(batch(MAX_COMMANDS + 1)))).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }))
  })
})

it('an append of configurations is cut by what they take on the wire', { tags: ['slow'] }, () => {
  const voters = Array.from({ length: 255 }, () => ({
    peerId: peerIdOf(generateSecretKey()),
    incarnation: '0123456789abcdef',
    durable: false,
  }))
  const log = new Log()
  for (let index = 1; index <= 1_024; index++) log.append({ index, term: 1, data: { kind: 'configuration', configuration: { voters } } })
  const { frameEntries, frameBytes } = DEFAULT_LIMITS
  const entries = log.slice(1, log.frameEnd(1, frameEntries, frameBytes))
  const say = { lineage: uniqueId('a'), term: 1, incarnation: '0123456789abcdef', previous: { term: 0, index: 0 }, commit: 0 }
  expect(encodeMessage({ ...say, type: 'append', entries }).length).toBeLessThan(1.25 * frameBytes)
})

describe('messages on the wire', () => {
  it('come back as they were', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        expect(bare(decodeMessage(encodeMessage(message)))).toEqual(bare(message))
      }),
    )
  })

  it('keep nothing of their frame, whose buffer the bond reuses', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const frame = Buffer.from(encodeMessage(message))
        const decoded = decodeMessage(frame)
        frame.fill(0xff)
        expect(bare(decoded)).toEqual(bare(message))
      }),
    )
    const frame = encodeSnapshotFrame({ type: 'part', index: 1, part: 1, bytes: Uint8Array.of(1, 2) })
    const decoded = decodeSnapshotFrame(frame)
    frame.fill(0xff)
    expect(decoded).toMatchObject({ bytes: Buffer.of(1, 2) })
  })

  it('are refused with ERR_PROTOCOL when they are cut or changed, if they are refused', async () => {
    await fc.assert(
      fc.property(messages, fc.nat(), fc.nat(255), fc.boolean(), (message, at, value, cut) => {
        const bytes = encodeMessage(message).slice()
        if (cut) return refusals(() => decodeMessage(bytes.subarray(0, at % bytes.length)))
        bytes[at % bytes.length] = value
        refusals(() => decodeMessage(bytes))
      }),
      { numRuns: sized(300, 1_000) },
    )
  })

  it('random bytes are refused with ERR_PROTOCOL, if they are refused', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(20), (noise, kind) =>
        refusals(() => decodeMessage(Uint8Array.of(kind, ...noise))),
      ),
    )
    expect(() => decodeMessage(new Uint8Array(0))).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }))
  })

  it('members cannot forward what only a leader writes', () => {
    const forged = {
      type: 'forward',
      lineage: undefined,
      term: 1,
      incarnation: '0123456789abcdef',
      proposals: [{ id: 1, data: { kind: 'no-op' } }],
    }
    expect(() => decodeMessage(encodeMessage(forged as unknown as Message))).toThrow('only a leader may append an entry of kind no-op')
  })
})

it.each(['session-open', 'session-expire'] as const)('%s names a session that a snapshot can name', (kind) => {
  const named = (session: string): Uint8Array => encodeEntryData({ kind, session })
  expect(decodeEntryData(named('é'.repeat(32)))).toMatchObject({ kind, session: 'é'.repeat(32) })
  expect(() => decodeEntryData(named('é'.repeat(33)))).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }))
})

describe('input from a later version', () => {
  const extras = fc.dictionary(
    fc.string({ maxLength: 8 }).map((name) => `later ${name}`),
    fc.oneof(fc.nat(), fc.string(), fc.constant([{ a: null }])),
    {
      minKeys: 1,
      maxKeys: 3,
    },
  )

  /** Returns a value with extra fields added to each of its maps. */
  function extended(value: CanonicalValue, extra: Record<string, CanonicalValue>): CanonicalValue {
    if (Array.isArray(value)) return value.map((item) => extended(item as CanonicalValue, extra))
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
    const fields = Object.entries(value as Record<string, CanonicalValue>).map(([name, field]) => [name, extended(field, extra)])
    return { ...Object.fromEntries(fields), ...extra } as CanonicalValue
  }

  const extendBody = (bytes: Uint8Array, extra: Record<string, CanonicalValue>): Uint8Array =>
    Uint8Array.of(bytes[0]!, ...canonical(extended(decodeCanonical(bytes.subarray(1)), extra)))

  it('more fields in a message change nothing', async () => {
    await fc.assert(
      fc.property(messages, extras, fc.uint8Array({ minLength: 1, maxLength: 20 }), (message, extra, behind) => {
        const bytes = encodeMessage(message)
        const more = bytes[0] === 1 ? extendBody(bytes, extra) : Uint8Array.of(...bytes, ...behind)
        expect(bare(decodeMessage(more))).toEqual(bare(message))
      }),
    )
    for (const type of ['ask', 'gone'] as const) {
      const frame = { type, index: 3, part: 4 }
      expect(decodeSnapshotFrame(Uint8Array.of(...encodeSnapshotFrame(frame), 1, 2))).toEqual(frame)
    }
  })

  it('more fields in an entry change nothing, and stay in it', async () => {
    await fc.assert(
      fc.property(
        data.filter(({ kind }) => kind !== 'commands'),
        extras,
        (one, extra) => {
          const bytes = extendBody(encodeEntryData(one), extra)
          const decoded = decodeEntryData(bytes)
          expect(bare(decoded)).toEqual(bare(one))
          expect([...encodeEntryData(decoded)]).toEqual([...bytes])
        },
      ),
    )
  })

  it('an unknown message is distinguished from a malformed one', () => {
    const message = { type: 'departure', lineage: undefined, term: 1, incarnation: '0123456789abcdef', isLeaving: true } as const
    expect(readMessage(encodeMessage(message))).toEqual(message)
    expect(readMessage(encodeMessage({ ...message, type: 'later' } as unknown as Message))).toBeUndefined()
    expect(readMessage(Uint8Array.of(13))).toBeUndefined()
    for (const bytes of [[], [0], [1], [2, 3]]) {
      expect(() => readMessage(Uint8Array.from(bytes))).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }))
    }
  })

  it('entries of an append end before the first of another kind', () => {
    const known = [1, 2].map((index) => ({ index, term: 1, data: { kind: 'no-op' } as EntryData }))
    const later = { index: 3, term: 1, data: { kind: 'no-op', encoded: Uint8Array.of(77, 1) } as EntryData }
    const say = { type: 'append', lineage: uniqueId('a'), term: 1, incarnation: '0123456789abcdef' } as const
    const append = { ...say, previous: { term: 0, index: 0 }, commit: 4 }
    const read = readMessage(encodeMessage({ ...append, entries: [...known, later, { ...known[0]!, index: 4 }] }))
    expect(bare(read)).toEqual(bare({ ...append, entries: known, unknown: 77 }))
  })
})

describe('a frame of a megabyte', () => {
  const MIB = 2 ** 20
  const bytesOf = (count: number, byte: number): Uint8Array => new Uint8Array(count).fill(byte)
  const fields = Object.fromEntries(Array.from({ length: MIB / 16 }, (_, i) => [`field ${i}`, i]))

  it.each<[string, Uint8Array]>([
    ['of fields that nobody knows', canonical(fields)],
    ['of lists in each other', bytesOf(MIB, 0x81)],
    ['of a list without end', Uint8Array.of(0x9a, 0x7f, 255, 255, 255, ...bytesOf(1_000, 0))],
    ['of nulls', canonical(new Array<null>(MIB).fill(null))],
    ['of zeros', bytesOf(MIB, 0)],
    ['of ones', bytesOf(MIB, 1)],
    ['of 255', bytesOf(MIB, 255)],
  ])('%s is refused, whatever its kind', { tags: ['slow'] }, (_, body) => {
    for (let kind = 0; kind <= 12; kind++) {
      const frame = new Uint8Array(body.length + 1)
      frame.set(body, 1)
      frame[0] = kind
      refusals(() => decodeMessage(frame))
      refusals(() => decodeSnapshotFrame(frame))
      refusals(() => decodeEntryData(frame))
    }
  })
})
