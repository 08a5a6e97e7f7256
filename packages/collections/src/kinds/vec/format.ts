import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { indexKey } from '../../logic/keys/index-key.ts'
import type { EntryFormat } from '../format.ts'

export const vecFormat: EntryFormat = {
  overhead: 13,
  itemOf: ({ value }, index) => [indexKey(index), canonicalPooled(value as CanonicalValue)],
  entryOf: ([key, value]) => ({ index: Number(key.readBigUInt64BE()), value: decodeCanonical(value) }),
  commandOf: ({ value }) => ['pushBack', value],
}
