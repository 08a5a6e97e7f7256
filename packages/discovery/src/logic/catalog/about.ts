import { singleLine } from '@mosaik/core'
import type { UniqueId } from '@mosaik/core'
import type { About, ReadableName } from '../../types.ts'

/** UTF-16 units of a label, a version or a name. */
export const MAX_ABOUT_TEXT = 64
export const MAX_KIND = 16
/** Names that an entry carries; further streams and groups have none. */
export const MAX_NAMES = 256

const NOTHING: About = Object.freeze({ label: undefined, version: undefined, mosaik: undefined, names: new Map() })

export function aboutOf(parts: Partial<About>): About {
  return Object.freeze({ ...NOTHING, ...parts })
}

/** The same with a name, or without one. */
export function rename(about: About | undefined, id: UniqueId, name: ReadableName | undefined): About | undefined {
  if (about === undefined || (name === undefined && !about.names.has(id))) return about
  const names = new Map(about.names)
  names.delete(id)
  if (name !== undefined && names.size < MAX_NAMES) names.set(id, name)
  return aboutOf({ ...about, names })
}

/** Text for people: one line without control characters, of at most `max` units. What is longer ends in an ellipsis. */
export function displayText(text: string, max: number = MAX_ABOUT_TEXT): string {
  const line = singleLine(text.slice(0, max + 1)).toWellFormed()
  return line.length > max ? `${line.slice(0, max - 1).toWellFormed()}…` : line
}
