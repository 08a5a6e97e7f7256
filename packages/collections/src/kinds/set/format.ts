import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import { NO_BYTES } from '../../logic/structures/key-tree.ts'
import type { EntryFormat } from '../format.ts'

export const setFormat: EntryFormat = {
  overhead: 64,
  itemOf: ({ value }) => [encodeKey(value), NO_BYTES],
  entryOf: ([key]) => ({ value: decodeKey(key) }),
  commandOf: ({ value }) => ['insert', value],
}
