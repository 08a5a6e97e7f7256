import type { Disk } from '@mosaik/core'
import { viewEntryData } from '../wire/entry-codec.ts'
import { recover } from './wal/recover.ts'
import { segmentNumber } from './wal/segment.ts'
import { LogState, readRange } from './wal/state.ts'

/** A log with more entries than this, or with several segments, counts as used without a look at its entries. */
const MAX_ENTRIES = 1_024

/**
 * Whether the store in a directory has never had a write, as after a failed first start. It needs no key, and changes no file.
 * A store that cannot be read is not empty.
 */
export async function isEmptyStore(disk: Disk, directory: string, isWrite: (payload: Uint8Array) => boolean): Promise<boolean> {
  try {
    if ((await disk.list(directory)).filter((name) => segmentNumber(name) !== undefined).length > 1) return false
    const state = new LogState(0)
    await recover(disk, directory, state, { isEnded: true })
    const { boundary, ended, last } = state
    if (boundary.index > 0 || ended.length > 0 || last.index > MAX_ENTRIES) return false
    // A snapshot without entries holds the state that a member has brought from a former lineage.
    if (last.index === 0) return state.snapshot === 0
    const entries = await readRange(disk, state, { from: 1, to: last.index, maxBytes: undefined })
    const all = entries.map(({ bytes }) => viewEntryData(bytes))
    return !all.some((data) => data.kind === 'piece' || (data.kind === 'commands' && data.payloads.some(isWrite)))
  } catch {
    return false
  }
}
