import { canonical, type CanonicalValue } from '@mosaik/core'
import { expect, it } from 'vitest'
import { type CollectionEntry, type EntryKind, formatOf, packEntries, unpackItems } from '../../src/internal/index.ts'
import type { CollectionMachine } from '../../src/machine/types.ts'
import { createSubject } from '../pinned/seam.ts'
import { hexOf, TestCopy } from './kit.ts'

const KEYS = ['a', '', '\0', 'é', -1.5, 0, 7, 2n ** 70n, [1, 'b'], { c: null }]
const ENTRIES: Record<EntryKind, readonly CollectionEntry[]> = {
  map: KEYS.map((key, i) => ({ key, value: { i } })),
  vec: KEYS.map((value, index) => ({ index, value })),
  set: KEYS.map((value) => ({ value })),
  cell: [{ value: [1] }],
  once: [{ value: 'x' }],
  'priority-queue': KEYS.map((key, i) => ({ priority: 5 - i, key, value: i })),
}

it.each(Object.keys(ENTRIES) as EntryKind[])('the format of a %s agrees with its state machine', (kind) => {
  const { commandOf, entryOf } = formatOf(kind)
  const replica = new TestCopy(createSubject(kind) as unknown as CollectionMachine<unknown>)
  for (const entry of ENTRIES[kind]) replica.deliver(canonical(commandOf(entry) as CanonicalValue))
  const items = [...unpackItems(packEntries(kind, ENTRIES[kind]))]
  expect(hexOf(items)).toEqual(hexOf(replica.items()))
  expect(new Set(items.map(entryOf))).toEqual(new Set(ENTRIES[kind]))
})
