import type { VNode } from 'preact'
import { formatDuration } from '../../src/terminal/units.ts'
import { isCut } from '../../src/ui/display.ts'
import type { Rows } from '../../src/ui/types.ts'
import { inlineText } from '../json.ts'
import { type OpenedEntry, type Row, rowKeyOf } from './opened-entry.ts'
import { DetailsRow, MovingRows } from './rows.tsx'

/** The rows, with the keys of those that changed since the previous update. */
export interface Seen extends Rows {
  readonly changed: ReadonlySet<string>
}

interface EntryTableProps {
  readonly kind: string
  readonly seen: Seen
  readonly now: number
  readonly opened: OpenedEntry | undefined
  /** The contents below the opened row. It keeps its state for as long as its `key` stays the same. */
  readonly details: VNode | undefined
  readonly onOpen: (key: string) => void
  /** The keys of the ticked entries, or undefined if entries cannot be ticked. */
  readonly chosen: ReadonlyMap<string, unknown> | undefined
  readonly onChoose: (key: string, row: Row) => void
}

interface Line {
  readonly id: string
  readonly key: string
  readonly row: Row
  readonly expiresAt: number | null
  readonly isOpen: boolean
  readonly isGone: boolean
}

/** Returns the lines of the table. The opened entry keeps a line even if it is gone, or no longer among the rows. */
function linesOf(kind: string, { fields, rows, expiresAt }: Rows, opened: OpenedEntry | undefined): readonly Line[] {
  const isListed = opened?.current !== undefined && rows[opened.place] === opened.current
  const lines = rows.map((row, place): Line => {
    const key = rowKeyOf(kind, fields, row)
    const isOpen = isListed && place === opened.place
    // Keys that are cut may be equal.
    return { id: isCut(key) ? `${place} ${key}` : key, key, row, expiresAt: expiresAt[place] ?? null, isOpen, isGone: false }
  })
  if (opened === undefined || isListed) return lines
  const { key, current, original, place } = opened
  const isGone = current === null
  // The best match of a search stays first.
  const at = isGone ? place : Math.max(1, place)
  return lines.toSpliced(at, 0, {
    id: kind === 'vec' ? 'unlisted' : key,
    key,
    row: current ?? original,
    expiresAt: null,
    isOpen: true,
    isGone,
  })
}

/** A key wraps, because keys often differ only at their ends. Other text is cut at the end of its line. */
function Cell({ json, isKey }: { readonly json: string; readonly isKey: boolean }): VNode {
  const text = inlineText(json)
  return (
    <span class={`${isKey ? 'key' : ''} ${json.startsWith('"') ? '' : 'literal'}`} title={text}>
      {text}
    </span>
  )
}

export function EntryTable({ kind, seen, now, opened, details, onOpen, chosen, onChoose }: EntryTableProps): VNode | null {
  const { fields, changed } = seen
  const lines = linesOf(kind, seen, opened)
  if (lines.length === 0) return null
  const hasTtl = lines.some(({ expiresAt }) => expiresAt !== null)
  const rowOf = ({ id, key, row, expiresAt, isOpen, isGone }: Line): VNode => (
    <tr key={id} class={`${isOpen ? 'open' : ''} ${isGone ? 'gone' : ''}`}>
      {chosen !== undefined && (
        <td class="choice">
          <input
            type="checkbox"
            aria-label={`Choose ${inlineText(key)}`}
            disabled={!chosen.has(key) && (isGone || row.some(isCut))}
            checked={chosen.has(key)}
            onChange={() => onChoose(key, row)}
          />
        </td>
      )}
      {row.map((json, i) => (
        <td key={i === 0 ? 'first' : `${fields[i]} ${json}`} class={changed.has(key) ? 'fresh' : ''}>
          {i > 0 ? (
            <Cell json={json} isKey={fields[i] === 'key'} />
          ) : (
            <button class="row" aria-expanded={isOpen} onClick={() => onOpen(isOpen ? '' : key)}>
              <Cell json={json} isKey />
            </button>
          )}
        </td>
      ))}
      {hasTtl && <td class="number ttl">{expiresAt === null ? '–' : formatDuration(expiresAt - now)}</td>}
    </tr>
  )
  const detailsRow = (
    <DetailsRow key={`details ${String(details?.key)}`} columns={fields.length + Number(chosen !== undefined) + Number(hasTtl)}>
      {details}
    </DetailsRow>
  )
  return (
    <table>
      <thead>
        <tr>
          {chosen !== undefined && <th class="choice" />}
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
      <MovingRows onClose={opened && (() => onOpen(''))}>
        {lines.flatMap((line) => (line.isOpen ? [rowOf(line), detailsRow] : [rowOf(line)]))}
      </MovingRows>
    </table>
  )
}
