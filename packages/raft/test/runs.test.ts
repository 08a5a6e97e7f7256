import * as fc from 'fast-check'
import { uniqueId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { type CommandsData, entriesOf, type Entry, isRun, type Span } from '../src/logic/entry.ts'
import { Log } from '../src/logic/log.ts'
import type { AppendRequest, ForwardRequest, Message } from '../src/logic/messages.ts'
import { appendAtOnce, memoryLog } from '../src/storage/memory-log.ts'
import { encodeEntryData } from '../src/wire/entry-codec.ts'
import { decodeMessage, encodeMessage } from '../src/wire/message-codec.ts'
import { CommandSealer, gatherRuns } from '../src/wire/run-codec.ts'
import { bare } from './arbitraries.ts'
import { previous } from './releases/mixed.ts'

// The first release knows no runs, so its codec is the oracle for the bytes. A log of single entries is the oracle for a log of runs.

const envelope = { lineage: uniqueId('runs'), term: 9, incarnation: '0123456789abcdef' }
const rarely = fc.nat(11).map((n) => (n === 0 ? 1 : 0))

/** Generates logs in which most entries continue the previous one. Each field that ends a run changes occasionally. */
const logs: fc.Arbitrary<Entry[]> = fc
  .array(fc.tuple(fc.uint8Array({ maxLength: 11 }), rarely, rarely, rarely, rarely, rarely), { minLength: 1, maxLength: 40, size: 'max' })
  .map((steps) => {
    let [term, session, number, lowWater] = [1, 0, 2 ** 32 - 9, 1]
    return steps.map(([payload, newTerm, newSession, gap, newLowWater, isBatch], i) => {
      const name = { session: `é${(session += newSession)}`, number: (number += 1 + gap), lowWater: (lowWater += newLowWater) }
      const payloads = isBatch === 1 ? [payload, payload] : [payload]
      return { index: i + 1, term: (term += newTerm), data: { kind: 'commands', ...name, payloads } }
    })
  })

const appendOf = (entries: readonly Span[]): Message => ({
  ...envelope,
  type: 'append',
  previous: { term: 0, index: (entries[0]?.index ?? 1) - 1 },
  commit: 0,
  entries,
})
const received = (entries: readonly Entry[]): readonly Span[] =>
  (decodeMessage(previous.messages.encodeMessage(appendOf(entries))) as AppendRequest).entries

function logOf(spans: readonly Span[]): Log {
  const log = new Log()
  for (const span of spans) log.append(span)
  return log
}

function factsOf(log: Log): unknown {
  const each = log.slice(log.first, log.lastIndex)
  return [bare(each), each.map(({ index }) => [log.describe(index), log.bytesBetween(0, index)])]
}

it('an append decodes into runs that stand for the same entries and the same bytes', { tags: ['slow'] }, async () => {
  let gathered = 0
  await fc.assert(
    fc.property(logs, (entries) => {
      const spans = received(entries)
      gathered += entries.length - spans.length
      expect(bare(spans.flatMap(entriesOf))).toEqual(bare(entries))
      expect(encodeMessage(appendOf(spans))).toEqual(previous.messages.encodeMessage(appendOf(entries)))
    }),
  )
  expect(gathered).toBeGreaterThan(500)
})

it('a forward keeps the id and the flag of each proposal', async () => {
  await fc.assert(
    fc.property(logs, fc.nat(40), fc.nat(40), (entries, again, jump) => {
      const proposals = entries.map(({ data }, i) => ({ id: i < jump ? i : i + 1, data, ...(i === again && { again: true }) }))
      const bytes = previous.messages.encodeMessage({ ...envelope, type: 'forward', proposals } as Message)
      expect(encodeMessage(decodeMessage(bytes))).toEqual(bytes)
    }),
  )
})

it('a damaged frame is refused exactly if the previous release refuses it', { tags: ['slow'] }, async () => {
  const read = (decode: typeof decodeMessage, bytes: Uint8Array): unknown => {
    try {
      return bare((decode(bytes) as AppendRequest).entries.flatMap(entriesOf))
    } catch (error) {
      return (error as { code: string }).code
    }
  }
  await fc.assert(
    fc.property(logs, fc.nat(), fc.constantFrom(0, 1, 2, 4), (entries, at, value) => {
      const bytes = Uint8Array.from(encodeMessage(appendOf(entries)))
      bytes[bytes.length - 1 - (at % Math.min(90, bytes.length - 80))] = value
      expect(read(decodeMessage, bytes)).toEqual(read(previous.messages.decodeMessage, bytes))
    }),
    { numRuns: 300 },
  )
})

it('the calls of a member become runs that stand for the same proposals', async () => {
  await fc.assert(
    fc.property(logs, (entries) => {
      const sealer = new CommandSealer()
      const batches = entries.map(({ data }) => ({ ...(data as CommandsData), session: 'é' }))
      const gathered = gatherRuns(
        batches.map(({ session, number, lowWater, payloads }) => sealer.seal(session, number, lowWater, payloads)),
      )
      const forward = (list: readonly ForwardRequest['proposals'][number]['data'][]): Message => ({
        ...envelope,
        type: 'forward',
        proposals: list.map((data) => ({ id: (data as CommandsData).number, data })),
      })
      expect(encodeMessage(forward(gathered))).toEqual(previous.messages.encodeMessage(forward(batches)))
      const append = (list: readonly Span['data'][]): Message =>
        appendOf(list.map((data) => ({ index: 1, term: 2 ** 33 + 1, data }) as Span))
      expect(encodeMessage(append(gathered))).toEqual(previous.messages.encodeMessage(append(batches)))
    }),
  )
})

it('a log of runs equals a log of single entries, wherever it is pruned, truncated and read', async () => {
  await fc.assert(
    fc.property(logs, logs, fc.nat(), fc.nat(), fc.nat(), (entries, others, a, b, c) => {
      const [pruned, kept] = [a % entries.length, b % entries.length].sort((x, y) => x - y) as [number, number]
      const later = others.map((entry) => ({ ...entry, index: kept + entry.index, term: 50 + entry.term }))
      const [runs, singles] = [logOf(received(entries)), logOf(entries)]
      for (const log of [runs, singles]) {
        log.prune(pruned)
        log.truncate(kept + 1)
        for (const span of log === runs ? received(later) : later) log.append(span)
      }
      expect(factsOf(runs)).toEqual(factsOf(singles))
      const from = runs.first + (c % (runs.lastIndex - pruned))
      expect(encodeMessage(appendOf(runs.spans(from, from + 3)))).toEqual(encodeMessage(appendOf(singles.slice(from, from + 3))))
    }),
  )
})

it('a memory log returns and counts the entries of runs one by one', async () => {
  await fc.assert(
    fc.property(logs, fc.nat(), async (entries, n) => {
      await using store = memoryLog()
      await store.open()
      const packed = received(entries).map((span) =>
        isRun(span) ? { ...span.data, index: span.index, term: span.term } : { ...span, bytes: encodeEntryData(span.data) },
      )
      expect(appendAtOnce(store, packed)).toBe(true)
      const pruned = n % entries.length
      await store.prune(pruned)
      await store.truncate(Math.max(pruned + 1, entries.length - 2))
      const expected = entries.slice(pruned, Math.max(pruned, entries.length - 3))
      const stored = await store.entries(store.first, store.last.index)
      expect(stored.map(({ index, term, bytes }) => [index, term, [...bytes]])).toEqual(
        expected.map(({ index, term, data }) => [index, term, [...encodeEntryData(data)]]),
      )
      expect(store.bytes).toBe(stored.reduce((sum, { bytes }) => sum + bytes.length, 0))
    }),
    { numRuns: 50 },
  )
})
