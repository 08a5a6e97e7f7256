import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { type Draft, DRAFT_TYPES, type DraftType } from '../draft.ts'

interface FieldProps {
  readonly name: string
  readonly draft: Draft
  readonly isFirst: boolean
  readonly isReadOnly: boolean
  readonly onChange: (draft: Draft) => void
}

const MAX_LINES = 14

/** A `ref` callback that focuses a field. `autofocus` would work only while nothing else has the focus. */
function focus(field: HTMLElement | null): void {
  field?.focus()
}

/** One field of an editor, with its type. */
export function Field({ name, draft, isFirst, isReadOnly, onChange }: FieldProps): VNode {
  // An `input` would drop line breaks.
  const [isMultiline] = useState(name === 'value' || draft.text.includes('\n'))
  const common = {
    name,
    'aria-label': name,
    spellcheck: false,
    autocapitalize: 'off',
    readOnly: isReadOnly,
    value: draft.text,
    ref: isFirst ? focus : null,
    onInput: (event: Event) => onChange({ ...draft, text: (event.currentTarget as HTMLInputElement).value }),
  } as const
  return (
    <div class="field">
      <div>
        {name}
        <select
          aria-label={`type of the ${name}`}
          disabled={isReadOnly}
          value={draft.type}
          onChange={(event) => onChange({ text: draft.text, type: event.currentTarget.value as DraftType })}
        >
          {DRAFT_TYPES.map((type) => (
            <option key={type}>{type}</option>
          ))}
        </select>
      </div>
      {isMultiline ? (
        <textarea {...common} rows={Math.min(MAX_LINES, draft.text.split('\n').length + 1)} />
      ) : (
        <input {...common} autocomplete="off" />
      )}
    </div>
  )
}
