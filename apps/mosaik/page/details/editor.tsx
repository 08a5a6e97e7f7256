import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { Rows } from '../../src/ui/types.ts'
import { Button } from '../button.tsx'
import { type Draft, type DraftType, numberHint } from '../draft.ts'
import { inlineText } from '../json.ts'
import { mayDiscard, useUnsaved } from '../unsaved.ts'
import { Problem, useWriter, type Writer } from '../writes.tsx'
import { Confirmation, Question } from './confirmation.tsx'
import { type Drafts, type EntryFields, firstDrafts, hasChanges, planSave, type TypeDoubt } from './edit-plan.ts'
import { Field } from './field.tsx'
import type { OpenedEntry, Row } from './opened-entry.ts'
import { onEscape, Value } from './rows.tsx'
import type { Target } from './target.ts'

export interface EditorProps {
  readonly target: Target
  /** The types that the collection's entries have. */
  readonly types: Rows['types']
  /** The entry to edit, or undefined to add a new one. */
  readonly opened?: OpenedEntry
  readonly onDone: () => void
}

const MAX_NAME = 60

export function entryOf(fields: readonly string[], row: Row): EntryFields {
  return Object.fromEntries(fields.map((field, i) => [field, row[i] ?? '']))
}

function shortened(text: string): string {
  return text.length > MAX_NAME ? `${text.slice(0, MAX_NAME)}…` : text
}

function nameOf({ key, index, value = '""' }: EntryFields): string {
  return index === undefined ? shortened(inlineText(key ?? value)) : `item ${index}`
}

interface Editing {
  readonly drafts: Drafts
  readonly ttl: string
  /** What the user is being asked: the type of a field, or whether to remove the entry. */
  readonly question: TypeDoubt | 'removal' | undefined
  readonly setDraft: (field: string, draft: Draft) => void
  readonly setTtl: (ttl: string) => void
  readonly ask: (question: Editing['question']) => void
  /** Saves the drafts, or asks for the next type that is in doubt. `chosen` is the answer to the previous question. */
  readonly save: (chosen?: Drafts) => void
  readonly remove: () => void
  readonly close: () => void
}

function useEditing({ target, types, opened, onDone }: EditorProps, old: EntryFields | undefined, writer: Writer): Editing {
  const { group, kind, name } = target
  const [first] = useState(() => firstDrafts(kind, old))
  const [drafts, setDrafts] = useState(first)
  const [ttl, setTtl] = useState('')
  const [question, ask] = useState<Editing['question']>()
  const role = old === undefined ? 'new' : 'opened'
  const entry = old === undefined ? 'a new entry' : nameOf(old)
  // A write that is under way continues without its editor.
  const isUnsaved = !writer.isPending && (ttl !== '' || hasChanges(drafts, first))
  useUnsaved(role, isUnsaved ? `${entry} in ${name}` : undefined)
  const write = (title: string, put?: EntryFields): void => {
    // The server could mistake an equal item at the same index for this one.
    if (kind === 'vec' && opened?.current === null) writer.refuse('somebody has changed the list meanwhile; nothing was written')
    else writer.send({ path: 'api/edit', body: { group, old: old === undefined ? [] : [old], put }, title, isDraft: true }, onDone)
  }
  const save = (chosen: Drafts = {}): void => {
    const next = { ...drafts, ...chosen }
    const plan = planSave(kind, old, next, types)
    const title = old === undefined ? `Adding an entry to ${name}` : `Saving ${entry} in ${name}`
    setDrafts(next)
    ask('ask' in plan ? plan.ask : undefined)
    writer.refuse('refusal' in plan ? plan.refusal : '')
    if ('put' in plan) write(title, kind === 'map' ? { ...plan.put, ttl } : plan.put)
  }
  const setDraft = (field: string, draft: Draft): void => {
    setDrafts((before) => ({ ...before, [field]: draft }))
    ask(undefined)
  }
  const remove = (): void => {
    ask(undefined)
    write(`Removing ${entry} from ${name}`)
  }
  const close = (): void => {
    if (!writer.isPending && mayDiscard(role)) onDone()
  }
  return { drafts, ttl, question, setDraft, setTtl, ask, save, remove, close }
}

/** Edits an entry. Each write is compared with the entry as it was opened. */
export function Editor(props: EditorProps): VNode {
  const { target, types, opened } = props
  const { kind, name, command } = target
  const old = opened && entryOf(opened.among.fields, opened.original)
  const writer = useWriter()
  const { isPending, isArmed, problem, mayHaveWritten } = writer
  const editing = useEditing(props, old, writer)
  const { drafts, ttl, question, setDraft, setTtl, ask, save, remove, close } = editing
  const fields = Object.entries(drafts)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    save()
  }
  return (
    <form class="editor" onSubmit={submit} onKeyDown={onEscape(close)}>
      {opened !== undefined && !isPending && !mayHaveWritten && <ChangeNote kind={kind} opened={opened} />}
      {fields.length === 0 && <Value json={old?.['value'] ?? '""'} command={command} />}
      {fields.map(([field, draft], i) => (
        <Field key={field} name={field} draft={draft} isFirst={i === 0} isReadOnly={isPending} onChange={(next) => setDraft(field, next)} />
      ))}
      {kind === 'map' && <TtlField value={ttl} isNew={old === undefined} isReadOnly={isPending} onInput={setTtl} />}
      <div class="tools">
        {fields.length > 0 && (
          <Button class="main" isBlocked={isPending}>
            Save
          </Button>
        )}
        <Button isBlocked={isPending} onClick={close}>
          Cancel
        </Button>
        {isPending && <span role="status">Writing …</span>}
        {old !== undefined && kind !== 'once' && (
          <Button class="bad" isBlocked={!isArmed} onClick={() => ask('removal')}>
            Remove
          </Button>
        )}
      </div>
      {question === 'removal' && old !== undefined && (
        <Confirmation question={`Remove ${nameOf(old)} from ${name} for good?`} onKeep={() => ask(undefined)} onRemove={remove} />
      )}
      {typeof question === 'object' && <TypeQuestion key={question.field} doubt={question} types={types} editing={editing} />}
      <Problem text={problem} />
    </form>
  )
}

interface TypeQuestionProps extends Pick<EditorProps, 'types'> {
  readonly doubt: TypeDoubt
  readonly editing: Editing
}

function TypeQuestion({ doubt: { field, offered }, types, editing: { drafts, ask, save } }: TypeQuestionProps): VNode {
  const text = drafts[field]?.text ?? ''
  const present = types[field] ?? []
  const hint = numberHint(text, present)
  const answerOf = (type: DraftType) => ({ label: `Store as ${type}`, onChoose: () => save({ [field]: { type, text } }) })
  return (
    <Question
      question={`Which type is the ${field} ${shortened(text) || '""'}?`}
      answers={offered.map(answerOf)}
      refusal="Back"
      onRefuse={() => ask(undefined)}
    >
      <p>
        {present.length === 0 ? 'There is no entry to compare it with.' : `Existing entries have the type ${present.join(' or ')} there.`}
      </p>
      {hint !== undefined && <p>{hint}</p>}
    </Question>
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
