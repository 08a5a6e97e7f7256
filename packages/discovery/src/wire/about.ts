import { canonical, createTicket, decodeCanonical, uniqueId } from '@mosaik/core'
import type { CanonicalValue, Ticket, UniqueId } from '@mosaik/core'
import { aboutOf, MAX_KIND, aboutText } from '../logic/catalog/about.ts'
import type { About, ReadableName } from '../types.ts'

/**
 * The ticket class under which a node publishes its label, versions and names (`About`) in its catalog entry.
 *
 * A ticket is normally a credential, and this information is not. It is packed into a ticket because nodes
 * refuse an entry with a new field, but accept any ticket.
 */
export const ABOUT: UniqueId = uniqueId('mosaik/about')

interface Named {
  readonly streams: ReadonlySet<UniqueId>
  readonly groups: ReadonlySet<UniqueId>
}

/**
 * Encodes a node's display information for its catalog entry. The information is not a credential, but it travels in
 * the form of a ticket (see `ABOUT`).
 *
 * The ticket's data is `{ label, version, mosaik, streams: [name | null, …], groups: [[kind, name] | null, …] }`. The
 * two lists contain no ids, so their elements are matched to ids by position. For example, `streams[0]` is the name of
 * the stream whose id sorts first among the entry's stream ids.
 */
export function aboutTicket(about: About, { streams, groups }: Named): Ticket {
  const inOrder = (ids: ReadonlySet<UniqueId>, form: (name: ReadableName) => CanonicalValue): CanonicalValue[] => {
    const all = [...ids].sort().map((id) => about.names.get(id))
    return all.slice(0, all.findLastIndex((name) => name !== undefined) + 1).map((name) => (name === undefined ? null : form(name)))
  }
  const parts = {
    label: about.label,
    version: about.version,
    mosaik: about.mosaik,
    streams: inOrder(streams, ({ name }) => name),
    groups: inOrder(groups, ({ kind, name }) => [kind, name]),
  }
  const given = Object.entries(parts).filter(([, part]) => part !== undefined && part.length > 0)
  return createTicket(ABOUT, canonical(Object.fromEntries(given) as CanonicalValue))
}

/**
 * Decodes the display information that a node publishes as a ticket in its catalog entry: its label, its versions, and
 * the names of its streams and groups. Malformed or unknown parts are ignored, because the data is only for display.
 */
export function readAbout(data: Uint8Array, { streams, groups }: Named): About {
  let value: Readonly<Record<string, unknown>>
  try {
    value = { ...(decodeCanonical(data) as object) }
  } catch {
    return aboutOf({})
  }
  const names = new Map<UniqueId, ReadableName>()
  const read = (ids: ReadonlySet<UniqueId>, list: unknown, nameOf: (item: unknown) => ReadableName | undefined): void => {
    if (!Array.isArray(list)) return
    for (const [i, id] of [...ids].sort().entries()) {
      const name = nameOf(list[i])
      if (name !== undefined) names.set(id, Object.freeze(name))
    }
  }
  read(streams, value['streams'], (item) => (isText(item) ? { kind: 'stream', name: aboutText(item) } : undefined))
  read(groups, value['groups'], (item) => {
    const [kind, name] = Array.isArray(item) ? (item as readonly unknown[]) : []
    return isText(kind) && isText(name) ? { kind: aboutText(kind, MAX_KIND), name: aboutText(name) } : undefined
  })
  const text = (name: string): string | undefined => (isText(value[name]) ? aboutText(value[name]) : undefined)
  return aboutOf({ label: text('label'), version: text('version'), mosaik: text('mosaik'), names })
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length > 0
}
