import { uniqueId } from '@mosaik/core'
import { expect, test } from 'vitest'
import { ClientSessions } from '../../src/logic/client-sessions.ts'
import type { Caller, CommandsData, Entry } from '../../src/logic/entry.ts'
import type { LogOutline, Lineage } from '../../src/logic/lineage/lineage.ts'
import { unmergedCommandsOf } from '../../src/logic/lineage/unmerged.ts'
import { commandOf, textOf } from './cluster.ts'

const [PARENT, CHILD, OTHER] = ['parent', 'child', 'other'].map((name) => uniqueId(name)) as [Lineage['id'], Lineage['id'], Lineage['id']]
const childAt = (id: Lineage['id'], term: number, index: number): Lineage => ({ id, parent: PARENT, fork: { term, index }, shared: index })

/** Parses a log from text, in which `1:a` is the command `a` in term 1. */
function logOf(words: string, first = 1): Entry[] {
  return words.split(' ').map((word, i) => {
    const [term = '', text = ''] = word.split(':')
    return { index: first + i, term: Number(term), data: text === '' ? { kind: 'no-op' } : commandOf(text) }
  })
}

const textsOf = (proposals: readonly CommandsData[]): string => proposals.flatMap(({ payloads }) => payloads.map(textOf)).join(' ')

test('only the commands that the other lineage lacks at their position are resubmitted', () => {
  const parent: LogOutline = { line: [{ id: PARENT }], terms: [{ term: 1, index: 1 }, { term: 2, index: 4 }] } // prettier-ignore
  const own = [{ id: PARENT }, childAt(CHILD, 1, 4)]
  // The parent overwrote `1:d` in its second term. The child kept that entry, and acknowledged it.
  const { proposals, entries, isComplete } = unmergedCommandsOf(own, parent, logOf('1:a 1:b 1:c 1:d 2: 2:e'))
  expect(textsOf(proposals)).toBe('d e')
  expect(entries.map(({ index }) => index)).toEqual([4, 6])
  expect(isComplete).toBe(true)
})

test('commands that the parent wrote after the fork are resubmitted, even if the other lineage no longer knows when its terms began', () => {
  const by: LogOutline = { line: [childAt(CHILD, 2, 3)], terms: [{ term: 3, index: 8 }] }
  expect(textsOf(unmergedCommandsOf([{ id: PARENT }], by, logOf('1:a 2:b 2:c 2:d 2:e')).proposals)).toBe('d e')
})

test('a command keeps its name through every lineage that it passes', () => {
  const child = [{ id: PARENT }, childAt(CHILD, 1, 2)]
  const sibling: LogOutline = { line: [{ id: PARENT }, childAt(OTHER, 1, 1)], terms: [{ term: 1, index: 1 }, { term: 2, index: 2 }] } // prettier-ignore
  const [inherited, own] = unmergedCommandsOf(child, sibling, logOf('1:a 1:b 2: 2:c')).proposals
  if (inherited === undefined || own === undefined) throw new Error('two batches are handed over')
  const log: Entry[] = [...logOf('1:a 2:'), { index: 3, term: 2, data: inherited }, { index: 4, term: 2, data: own }]
  const parent: LogOutline = { line: [{ id: PARENT }], terms: [{ term: 1, index: 1 }] }
  // The parent already has `b`, so only `c` is resubmitted.
  expect(unmergedCommandsOf(sibling.line, parent, log).proposals).toEqual([own])
})

test('a log whose beginning is gone is complete as long as the other lineage has the earlier entries', () => {
  const by: LogOutline = { line: [{ id: OTHER }], terms: [{ term: 1, index: 1 }] }
  expect(unmergedCommandsOf([{ id: PARENT }], by, logOf('1:a 1:b')).isComplete).toBe(true)
  expect(unmergedCommandsOf([{ id: PARENT }], by, logOf('1:a 1:b', 7)).isComplete).toBe(false)
  const parent: LogOutline = { line: [{ id: PARENT }], terms: [{ term: 1, index: 1 }] }
  expect(unmergedCommandsOf([{ id: PARENT }, childAt(CHILD, 1, 7)], parent, logOf('1:a 2:b', 7)).isComplete).toBe(true)
})

test('a resubmitted batch keeps the session and number of its client, with a low-water mark', () => {
  const numbered = (session: string, number: number, lowWater: number): Entry['data'] => ({
    ...commandOf(`${session} ${number}`), session, number, lowWater,
  }) as CommandsData // prettier-ignore
  const log = [numbered('x', 1, 1), numbered('y', 1, 1), ...Array.from({ length: 300 }, (_, i) => numbered('x', i + 2, i + 2))]
  const entries = log.map((data, i) => ({ index: i + 1, term: 1, data }))
  const by: LogOutline = { line: [{ id: OTHER }], terms: [{ term: 1, index: 1 }] }
  const { proposals } = unmergedCommandsOf([{ id: PARENT }], by, entries)
  expect(proposals[1]?.caller).toEqual({ session: 'y', number: 1, lowWater: 1 })
  // Up to 256 batches are in flight together, in any order.
  expect(proposals.at(-1)?.caller).toEqual({ session: 'x', number: 301, lowWater: 301 - 255 })
  expect(unmergedCommandsOf([{ id: PARENT }], by, entries.slice(1)).proposals.at(-1)?.caller).toMatchObject({ number: 301, lowWater: 0 })
})

test('a batch that arrives from both its client and an ended lineage is applied once, in either order', () => {
  const sessions = new ClientSessions()
  const caller = (number: number, lowWater = 0): Caller => ({ session: 'x', number, lowWater })
  sessions.open('x', 1)
  sessions.settle('x', 1, 1, { index: 2, replies: [] })
  expect([1, 2].map((number) => sessions.hasHad(caller(number)))).toEqual([true, false])
  expect(sessions.count(caller(2), 3)).toEqual([undefined, undefined])
  expect(sessions.hasHad(caller(2))).toBe(true)
  // This also holds after the client's own session has expired, since that session is not reopened.
  sessions.expire('x')
  expect([2, 3].map((number) => sessions.hasHad(caller(number)))).toEqual([true, false])
  expect(sessions.admit('x', 3)).toBe('unknown')
})
