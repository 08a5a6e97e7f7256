import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { EntryData, RunData } from '../../src/logic/entry.ts'
import type { Message } from '../../src/logic/messages.ts'
import { bare, data, messages } from '../arbitraries.ts'
import { current, levelOne } from './mixed.ts'

/** These have a field `level` only in this version. `levels.test.ts` compares their bytes. */
const isNewEntry = (one: EntryData | RunData): boolean => one.kind === 'upgrade'
const isNew = (message: Message): boolean =>
  message.type === 'forward'
    ? message.proposals.some((proposal) => isNewEntry(proposal.data))
    : (message.type === 'append' || message.type === 'fetched') && message.entries.some((entry) => isNewEntry(entry.data))

it('release 0.5.1 reads the messages of this version, and writes them the same', () => {
  fc.assert(
    fc.property(
      messages.filter((message) => !isNew(message)),
      (message) => {
        const bytes = current.messages.encodeMessage(message)
        const read = levelOne.messages.decodeMessage(bytes)
        expect(bare(read)).toEqual(bare(message))
        expect(levelOne.messages.encodeMessage(read)).toEqual(bytes)
      },
    ),
  )
})

it('release 0.5.1 reads the entries of this version, and writes them the same', () => {
  fc.assert(
    fc.property(
      data.filter((one) => !isNewEntry(one)),
      (one) => {
        const bytes = current.entries.encodeEntryData(one)
        const { encoded: _, ...read } = levelOne.entries.decodeEntryData(bytes)
        expect(bare(read)).toEqual(bare(one))
        expect(levelOne.entries.encodeEntryData(read as typeof one)).toEqual(bytes)
      },
    ),
  )
})
