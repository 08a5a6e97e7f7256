import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { type Draft, draftOf, jsonOf } from '../draft.ts'
import { inlineText } from '../json.ts'
import { Problem, useWriter } from '../writes.tsx'
import { Field } from './field.tsx'
import type { OpenedEntry, Row } from './opened-entry.ts'
import { Value } from './rows.tsx'
import type { Target } from './target.ts'

/** An entry, as the JSON text of each field. */
export type EntryFields = Readonly<Record<string, string>>

export interface EditorProps {
  readonly target: Target
  /** The entry to edit, or undefined to add a new one. */
  readonly opened?: OpenedEntry
  readonly onDone: () => void
}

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

const MAX_NAME = 60

export function entryOf(fields: readonly string[], row: Row): EntryFields {
  return Object.fromEntries(fields.map((field, i) => [field, row[i] ?? '']))
}

function firstDrafts(kind: string, old: EntryFields | undefined): Readonly<Record<string, Draft>> {
  const [added = [], changed = []] = TYPED[kind] ?? []
  if (old !== undefined) return Object.fromEntries(changed.map((field) => [field, draftOf(old[field] ?? '""')]))
  return Object.fromEntries(added.map((field) => [field, { type: field === 'priority' ? 'number' : 'text', text: '' }]))
}

function nameOf({ key, index, value = '""' }: EntryFields): string {
  if (index !== undefined) return `item ${index}`
  const name = inlineText(key ?? value)
  return name.length > MAX_NAME ? `${name.slice(0, MAX_NAME)}…` : name
}

/** Edits an entry. Each write is compared with the entry as it was opened. */
export function Editor({ target: { group, kind, name, command }, opened, onDone }: EditorProps): VNode {
  const old = opened && entryOf(opened.among.fields, opened.original)
  const [drafts, setDrafts] = useState(() => firstDrafts(kind, old))
  const [ttl, setTtl] = useState('')
  const { isPending, isArmed, problem, send, refuse } = useWriter()
  const fields = Object.entries(drafts)
  const write = (title: string, put?: EntryFields): void => {
    // The server could mistake an equal item at the same index for this one.
    if (kind === 'vec' && opened?.current === null) refuse('somebody has changed the list meanwhile; nothing was written')
    else send({ path: 'api/edit', body: { group, old: old === undefined ? [] : [old], put }, title, isDraft: true }, onDone)
  }
  const save = (event: SubmitEvent): void => {
    event.preventDefault()
    try {
      const put = Object.fromEntries(fields.map(([field, draft]) => [field, jsonOf(draft, field)]))
      write(old === undefined ? `Adding an entry to ${name}` : `Saving ${nameOf(old)} in ${name}`, kind === 'map' ? { ...put, ttl } : put)
    } catch (error) {
      refuse((error as Error).message)
    }
  }
  return (
    <form class="editor" onSubmit={save}>
      {opened !== undefined && !isPending && <ChangeNote kind={kind} opened={opened} />}
      {fields.length === 0 && <Value json={old?.['value'] ?? '""'} command={command} />}
      {fields.map(([field, draft], i) => (
        <Field
          key={field}
          name={field}
          draft={draft}
          isFirst={i === 0}
          isReadOnly={isPending}
          onChange={(next) => setDrafts((before) => ({ ...before, [field]: next }))}
        />
      ))}
      {kind === 'map' && <TtlField value={ttl} isNew={old === undefined} isReadOnly={isPending} onInput={setTtl} />}
      <div class="tools">
        {fields.length > 0 && (
          <button class="main" disabled={isPending}>
            Save
          </button>
        )}
        <button type="button" disabled={isPending} onClick={onDone}>
          Cancel
        </button>
        {isPending && <span role="status">Writing …</span>}
        {old !== undefined && kind !== 'once' && (
          <button type="button" class="bad" disabled={!isArmed} onClick={() => write(`Removing ${nameOf(old)} from ${name}`)}>
            Remove
          </button>
        )}
      </div>
      <Problem text={problem} />
    </form>
  )
}

interface TtlProps {
  readonly value: string
  readonly isNew: boolean
  readonly isReadOnly: boolean
  readonly onInput: (value: string) => void
}

function TtlField({ value, isNew, isReadOnly, onInput }: TtlProps): VNode {
  return (
    <label>
      ttl
      <input
        name="ttl"
        autocomplete="off"
        placeholder={isNew ? 'never, or a time like 10m' : 'unchanged; or a time like 10m, or never'}
        readOnly={isReadOnly}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  )
}

function ChangeNote({ kind, opened: { original, current } }: { readonly kind: string; readonly opened: OpenedEntry }): VNode | null {
  if (current === undefined || current?.every((json, i) => json === original[i]) === true) return null
  const gone = kind === 'vec' ? 'This item was changed, moved or removed' : 'This entry was removed'
  return (
    <p class="cause" role="status">
      {current === null ? gone : 'This entry was changed'} after you opened it, so the page does not write it. Your draft stays until you
      close it.
    </p>
  )
}
