import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { Rows } from '../../src/ui/types.ts'
import { formatCount, formatDuration } from '../../src/terminal/units.ts'
import { inlineText } from '../json.ts'
import { useDebounced, useLive } from '../live.ts'
import { Editor, remove } from './editor.tsx'
import type { EntryFields } from './editor.tsx'

interface EntriesProps {
  readonly group: string
  readonly kind: string
  readonly canWrite: boolean
  readonly now: number
}

/** The rows, with the keys of those that changed since the previous update. */
interface Seen extends Rows {
  readonly changed: ReadonlySet<string>
}

const PAGE = 100

/** Returns the field that identifies a row: its key or index, or else its first field. */
function rowKeyOf(fields: readonly string[], row: readonly string[]): string {
  const i = fields.findIndex((field) => field === 'key' || field === 'index')
  return row[Math.max(0, i)] ?? ''
}

function seen(before: Seen | undefined, rows: Rows): Seen {
  const known = new Map(before?.rows.map((row) => [rowKeyOf(rows.fields, row), row.join('\n')]))
  const isNew = (row: readonly string[]): boolean => known.get(rowKeyOf(rows.fields, row)) !== row.join('\n')
  return { ...rows, changed: new Set(before === undefined ? [] : rows.rows.filter(isNew).map((row) => rowKeyOf(rows.fields, row))) }
}

/** A key wraps, because keys often differ only at their ends. Other text is cut at the end of its line. */
function Cell({ text, isKey }: { readonly text: string; readonly isKey: boolean }): VNode {
  return (
    <span class={isKey ? 'key' : ''} title={text}>
      {text}
    </span>
  )
}

/** Shows a collection's entries live. The user can search and expand them, and edit them if writing is allowed. */
export function Entries({ group, kind, canWrite, now }: EntriesProps): VNode {
  const [find, setFind] = useState('')
  const [limit, setLimit] = useState(PAGE)
  const [opened, open] = useState<string>()
  // The ticked entries, as they were when ticked. The server removes only those that are unchanged.
  const [chosen, choose] = useState<ReadonlyMap<string, EntryFields>>(new Map())
  const [problem, setProblem] = useState('')
  const query = new URLSearchParams({ group, find: useDebounced(find), limit: String(limit) })
  const { value, contact, message } = useLive<Seen, Rows>(`api/rows?${query}`, 'rows', seen)
  const { fields = [], rows = [], expiresAt = [], found = 0, changed = new Set(), isOnline = true } = value ?? {}
  const hasTtl = expiresAt.some((at) => at !== null)
  const entryOf = (row: readonly string[]): EntryFields => Object.fromEntries(fields.map((field, i) => [field, row[i] ?? '']))
  const toggle = (key: string, row: readonly string[]): void =>
    choose((before) => new Map(before.has(key) ? [...before].filter(([each]) => each !== key) : [...before, [key, entryOf(row)]]))
  const removeChosen = async (): Promise<void> => {
    choose(new Map())
    try {
      await remove(group, [...chosen.values()])
      setProblem('')
    } catch (error) {
      setProblem((error as Error).message)
    }
  }
  return (
    <div class="entries">
      <div class="tools">
        <input
          type="search"
          placeholder="Find any of these words"
          aria-label="Find entries that have one of these words"
          value={find}
          onInput={(event) => setFind(event.currentTarget.value)}
        />
        {chosen.size > 0 && <button onClick={() => void removeChosen()}>Remove {chosen.size}</button>}
        {canWrite && <button onClick={() => open(opened === '' ? undefined : '')}>Add</button>}
      </div>
      {opened === '' && <Editor group={group} kind={kind} onDone={() => open(undefined)} />}
      {(problem || contact === 'refused') && (
        <p class="empty bad" role="alert">
          {problem || message}
        </p>
      )}
      {value === undefined && contact !== 'refused' && <p class="empty">Opening it …</p>}
      {!isOnline && <p class="empty">Its group cannot be reached. These are the last known entries.</p>}
      {value !== undefined && rows.length === 0 && <p class="empty">{find === '' ? 'It is empty.' : 'No entry has any of these words.'}</p>}
      {rows.length > 0 && (
        <table>
          <thead>
            <tr>
              {canWrite && <th class="choice" />}
              {fields.map((field) => (
                <th key={field} scope="col">
                  {field}
                </th>
              ))}
              {hasTtl && (
                <th scope="col" class="number">
                  ttl
                </th>
              )}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, place) => {
              const at = expiresAt[place] ?? null
              const key = rowKeyOf(fields, row)
              const isOpen = opened === key
              return [
                <tr key={key} class={isOpen ? 'open' : ''}>
                  {canWrite && (
                    <td class="choice">
                      <input
                        type="checkbox"
                        aria-label={`Choose ${inlineText(key)}`}
                        checked={chosen.has(key)}
                        onChange={() => toggle(key, row)}
                      />
                    </td>
                  )}
                  {row.map((json, i) => (
                    <td key={`${fields[i]} ${json}`} class={changed.has(key) ? 'fresh' : ''}>
                      {i > 0 ? (
                        <Cell text={inlineText(json)} isKey={fields[i] === 'key'} />
                      ) : (
                        <button class="row" aria-expanded={isOpen} onClick={() => open(isOpen ? undefined : key)}>
                          <Cell text={inlineText(json)} isKey />
                        </button>
                      )}
                    </td>
                  ))}
                  {hasTtl && <td class="number ttl">{at === null ? '–' : formatDuration(at - now)}</td>}
                </tr>,
                isOpen && (
                  <tr key={`${key} open`} class="opened">
                    <td colSpan={fields.length + Number(canWrite) + Number(hasTtl)}>
                      <Editor group={group} kind={kind} entry={entryOf(row)} isFixed={!canWrite} onDone={() => open(undefined)} />
                    </td>
                  </tr>
                ),
              ]
            })}
          </tbody>
        </table>
      )}
      {found > rows.length && (
        <button class="more" onClick={() => setLimit(limit + 4 * PAGE)}>
          Show more of {formatCount(found)}
        </button>
      )}
    </div>
  )
}
