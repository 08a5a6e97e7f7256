import fc from 'fast-check'
import { expect, it } from 'vitest'
import { bare, data, messages } from '../arbitraries.ts'
import { current, previous, unpromising } from './mixed.ts'

it('release 0.12.0 reads the messages of this version, and writes them the same', () => {
  fc.assert(
    fc.property(messages, (message) => {
      const bytes = current.messages.encodeMessage(message)
      const read = previous.messages.decodeMessage(bytes)
      expect(bare(read)).toEqual(bare(message))
      expect(previous.messages.encodeMessage(read)).toEqual(bytes)
    }),
  )
})

it('release 0.12.0 reads the entries of this version, and writes them the same', () => {
  fc.assert(
    fc.property(data, (one) => {
      const bytes = current.entries.encodeEntryData(one)
      const { encoded: _, ...read } = previous.entries.decodeEntryData(bytes)
      expect(bare(read)).toEqual(bare(one))
      expect(previous.entries.encodeEntryData(read as typeof one)).toEqual(bytes)
    }),
  )
})

it.each([undefined, 7])("release 0.10.0 ignores a heartbeat's promise, which this version reads (hash: %s)", (hash) => {
  const envelope = { lineage: undefined, term: 3, incarnation: '0011223344556677' }
  const heartbeat = { ...envelope, type: 'heartbeat', commit: 4, round: 0, answer: false, hash, leading: true, idle: false }
  const bytes = current.messages.encodeMessage({ ...heartbeat, stored: 5 })
  expect(unpromising.messages.decodeMessage(bytes)).toEqual(heartbeat)
  expect(current.messages.decodeMessage(bytes)).toEqual({ ...heartbeat, stored: 5 })
})
