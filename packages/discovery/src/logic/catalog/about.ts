import type { UniqueId } from '@mosaik/core'
import { singleLine } from '@mosaik/core/internal'
import type { About, ReadableName } from '../../types.ts'

/** Maximum length of a label, version or name, in UTF-16 code units. */
export const MAX_ABOUT_TEXT = 64
export const MAX_KIND = 16
/** Maximum number of names in one entry. Further streams and groups are listed without a name. */
const MAX_NAMES = 256

const NOTHING: About = Object.freeze({ label: undefined, version: undefined, mosaik: undefined, names: new Map() })

export function aboutOf(parts: Partial<About>): About {
  return Object.freeze({ ...NOTHING, ...parts })
}

/**
 * Returns a node's display information (`about`) with a new display name for the stream or group `id`. If `name` is
 * undefined, the existing name is removed.
 */
export function rename(about: About | undefined, id: UniqueId, name: ReadableName | undefined): About | undefined {
  if (about === undefined || (name === undefined && !about.names.has(id))) return about
  const names = new Map(about.names)
  names.delete(id)
  if (name !== undefined && names.size < MAX_NAMES) names.set(id, name)
  return aboutOf({ ...about, names })
}

/**
 * Makes text safe to display: one line without control characters, at most `max` code units. Longer text ends in an
 * ellipsis.
 */
export function aboutText(text: string, max: number = MAX_ABOUT_TEXT): string {
  const line = singleLine(text.slice(0, max + 1)).toWellFormed()
  return line.length > max ? `${line.slice(0, max - 1).toWellFormed()}…` : line
}
