import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import type { EntryFormat } from '../format.ts'

export const priorityQueueFormat: EntryFormat = {
  overhead: 220,
  itemOf: ({ priority, key, value }) => [encodeKey(key), canonicalPooled([priority, value] as CanonicalValue)],
  entryOf: ([key, bytes]) => {
    const [priority, value] = decodeCanonical(bytes) as readonly CanonicalValue[]
    return { priority, key: decodeKey(key), value }
  },
  commandOf: ({ priority, key, value }) => ['insert', priority, key, value],
}
