import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { NO_BYTES } from '../../logic/structures/key-tree.ts'
import type { EntryFormat } from '../format.ts'

/** The format of a Cell and of a Once. */
export const cellFormat: EntryFormat = {
  overhead: 0,
  itemOf: ({ value }) => [NO_BYTES, canonicalPooled(value as CanonicalValue)],
  entryOf: ([, value]) => ({ value: decodeCanonical(value) }),
  commandOf: ({ value }) => ['write', value],
}
