import { keyOfText } from '../../logic/keys/key-text.ts'
import { elementOf } from '../../logic/values/element.ts'
import { lossOfName, type WholeFormat } from '../format.ts'
import { readSaved } from './snapshot.ts'
import { MAX_CURSORS } from './state.ts'
import type { TopicReader } from './types.ts'

export const topicFormat: WholeFormat<TopicReader<unknown>> = {
  overhead: 7,
  named: { noun: 'cursors', max: MAX_CURSORS },
  restoreOrder: (items) => items,
  losses({ start, cursors }) {
    return (item, copied) => {
      if (copied?.equals(item[1]) === true) return undefined
      const saved = readSaved([item], elementOf(undefined), true)
      const [[entry], [cursor]] = [saved.entries, saved.cursors]
      if (entry !== undefined) return entry.position >= start ? 'refused' : undefined
      return cursor !== undefined && copied === undefined ? lossOfName(cursors, keyOfText(cursor[0]) as string, MAX_CURSORS) : undefined
    }
  },
}
