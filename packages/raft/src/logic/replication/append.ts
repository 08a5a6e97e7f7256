import type { EntryData, RunData, Span } from '../entry.ts'
import { forgetFormerVoters } from '../membership/absence.ts'
import { noteVacancy } from '../membership/vacancy.ts'
import type { State } from '../state.ts'
import type { Index } from '../types.ts'

/**
 * Appends an entry in this leader's term and returns its index. The entry is replicated in parallel with the local
 * write.
 */
export function appendOwn(s: State, data: EntryData | RunData): Index {
  const entry = { index: s.log.lastIndex + 1, term: s.term, data } as Span
  appendEntry(s, entry)
  s.mustReplicate = true
  return entry.index
}

/** Appends an entry to the log, in any role. A configuration takes effect as soon as it is appended. */
export function appendEntry(s: State, entry: Span): void {
  const before = s.log.configuration
  s.log.append(entry)
  s.out.appended(entry.index)
  if (s.leading !== undefined && entry.data.kind !== 'commands' && entry.data.kind !== 'run') s.leading.controlIndex = entry.index
  if (entry.data.kind !== 'configuration' && entry.data.kind !== 'founding') return
  noteVacancy(s, before)
  forgetFormerVoters(s)
  announceConfiguration(s)
}

export function announceConfiguration(s: State): void {
  s.out.emit({ type: 'membership', configuration: s.log.configuration })
}
