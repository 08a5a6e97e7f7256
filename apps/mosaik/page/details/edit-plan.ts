/** Decides what an editor starts with, and what Save does with its drafts. */
import type { Rows } from '../../src/ui/types.ts'
import { type Draft, draftOf, type DraftType, jsonOf, typesToOffer } from '../draft.ts'

/** An entry, as the JSON text of each field. */
export type EntryFields = Readonly<Record<string, string>>
export type Drafts = Readonly<Record<string, Draft>>

/** For each kind of collection: the fields to fill in for a new entry, and the editable fields of an existing one. */
const TYPED: Readonly<Record<string, readonly [added: readonly string[], changed: readonly string[]]>> = {
  map: [['key', 'value'], ['value']],
  vec: [['value'], ['value']],
  set: [['value'], []],
  cell: [['value'], ['value']],
  once: [['value'], []],
  'priority-queue': [
    ['priority', 'key', 'value'],
    ['priority', 'value'],
  ],
}

export function firstDrafts(kind: string, old: EntryFields | undefined): Drafts {
  const [added = [], changed = []] = TYPED[kind] ?? []
  if (old !== undefined) return Object.fromEntries(changed.map((field) => [field, draftOf(old[field] ?? '""')]))
  return Object.fromEntries(added.map((field) => [field, { type: field === 'priority' ? 'number' : 'text', text: '', isPreset: true }]))
}

export function hasChanges(drafts: Drafts, first: Drafts): boolean {
  return Object.entries(drafts).some(([field, { type, text }]) => type !== first[field]?.type || text !== first[field].text)
}

/** A field whose type the user must choose. */
export interface TypeDoubt {
  readonly field: string
  readonly offered: readonly DraftType[]
}

export type SavePlan = { readonly put: EntryFields } | { readonly ask: TypeDoubt } | { readonly refusal: string }

/** Returns the fields to write, or what stands in the way. `old` is undefined for a new entry. */
export function planSave(kind: string, old: EntryFields | undefined, drafts: Drafts, types: Rows['types']): SavePlan {
  const naming = 'key' in drafts ? 'key' : 'value'
  if (old === undefined && drafts[naming]?.text === '')
    return { refusal: `the ${naming} is empty; enter one. For an empty text, choose the type JSON and write ""` }
  const first = firstDrafts(kind, old)
  const fields = Object.entries(drafts)
  for (const [field, draft] of fields) {
    const isUntouched = old !== undefined && draft.text === first[field]?.text
    const offered = isUntouched ? [] : typesToOffer(draft, types[field] ?? [])
    if (offered.length > 0) return { ask: { field, offered } }
  }
  try {
    return { put: Object.fromEntries(fields.map(([field, draft]) => [field, jsonOf(draft, field)])) }
  } catch (error) {
    return { refusal: (error as Error).message }
  }
}
