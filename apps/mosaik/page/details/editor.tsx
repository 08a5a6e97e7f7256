import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { isCut, pretty } from '../json.ts'
import { post } from '../live.ts'

/** An entry, as the JSON text of each field. */
export type EntryFields = Readonly<Record<string, string>>

export interface EditorProps {
  readonly group: string
  readonly kind: string
  /** The entry to edit, or undefined to add a new one. */
  readonly entry?: EntryFields
  /** Whether the entry is read-only. */
  readonly isFixed?: boolean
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

/** A `ref` callback that focuses a field. `autofocus` would work only while nothing else has the focus. */
function focus(field: HTMLElement | null): void {
  field?.focus()
}

export async function remove(group: string, old: readonly EntryFields[]): Promise<void> {
  await post('api/edit', { group, old })
}

export function Editor({ group, kind, entry, isFixed = false, onDone }: EditorProps): VNode {
  const [problem, setProblem] = useState('')
  // The entry is captured once, so that a concurrent write does not replace the user's input. Saving compares against
  // this copy.
  const [old] = useState(entry)
  const [added = [], changed = []] = TYPED[kind] ?? []
  const fields = old === undefined ? added : changed
  const isLocked = isFixed || (old !== undefined && Object.values(old).some(isCut))
  const attempt = async (write: Promise<unknown>): Promise<void> => {
    try {
      await write
      onDone()
    } catch (error) {
      setProblem((error as Error).message)
    }
  }
  const save = (event: SubmitEvent): void => {
    event.preventDefault()
    const put = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement))
    void attempt(post('api/edit', { group, old: old === undefined ? [] : [old], put }))
  }
  if (isLocked) return <pre>{pretty(old?.['value'] ?? '')}</pre>
  return (
    <form class="editor" onSubmit={save}>
      {fields.map((field, i) => {
        const text = pretty(old?.[field] ?? '""')
        return (
          <label key={field}>
            {field}
            {field === 'value' ? (
              <textarea
                name={field}
                rows={Math.min(14, text.split('\n').length + 1)}
                spellcheck={false}
                ref={i === 0 ? focus : null}
                defaultValue={text}
              />
            ) : (
              <input name={field} spellcheck={false} autocomplete="off" ref={i === 0 ? focus : null} defaultValue={text} />
            )}
          </label>
        )
      })}
      {kind === 'map' && (
        <label>
          ttl
          <input
            name="ttl"
            autocomplete="off"
            placeholder={old === undefined ? 'never, or a time like 10m' : 'unchanged; or a time like 10m, or never'}
          />
        </label>
      )}
      {problem !== '' && (
        <p class="bad" role="alert">
          {problem}
        </p>
      )}
      <div class="tools">
        {fields.length > 0 && <button class="main">Save</button>}
        <button type="button" onClick={onDone}>
          Cancel
        </button>
        {old !== undefined && kind !== 'once' && (
          <button type="button" class="bad" onClick={() => void attempt(remove(group, [old]))}>
            Remove
          </button>
        )}
      </div>
    </form>
  )
}
