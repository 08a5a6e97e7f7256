import type { ComponentChildren, VNode } from 'preact'
import { useState } from 'preact/hooks'
import { hrefOf } from './route.ts'
import type { Selection, SelectionKind } from './route.ts'

export interface ListColumn<T> {
  readonly title: string
  /** Whether the column is right-aligned. */
  readonly isNumber?: boolean
  /** Whether the column has names or other text of any length, which wraps. The first column always has. */
  readonly isText?: boolean
  /** Whether the column is hidden on a phone. */
  readonly isExtra?: boolean
  /** Whether the column is shown only if the list is wide. */
  readonly isMinor?: boolean
  readonly cell: (row: T) => ComponentChildren
  /** A remark that follows the cell's contents. */
  readonly note?: (row: T) => ComponentChildren
}

export interface ListProps<T> {
  readonly title: string
  readonly kind: SelectionKind
  readonly rows: readonly T[]
  /** The columns. The first one is the name, which links to the details. */
  readonly columns: readonly ListColumn<T>[]
  readonly idOf: (row: T) => string
  readonly selection: Selection | undefined
  /** The text to show if there are no rows. */
  readonly empty: string
  /** Number of further rows that the server has not sent. */
  readonly omitted?: number
}

const INITIAL_ROWS = 8
const MAX_ROWS = 200

/** A table with selectable rows. A long table shows only its first rows until the user expands it. */
export function List<T>({ title, kind, rows, columns, idOf, selection, empty, omitted = 0 }: ListProps<T>): VNode {
  const [isWhole, setWhole] = useState(false)
  const shown = rows.slice(0, isWhole ? MAX_ROWS : rows.length === INITIAL_ROWS + 1 ? INITIAL_ROWS + 1 : INITIAL_ROWS)
  const classOf = ({ isNumber, isText, isExtra, isMinor }: ListColumn<T>): string =>
    [isNumber && 'number', isText && 'text', isExtra && 'extra', isMinor && 'minor'].filter(Boolean).join(' ')
  return (
    <section class="card" id={title.toLowerCase()}>
      <h2>
        {title} <small>{rows.length}</small>
      </h2>
      {rows.length === 0 ? (
        <p class="empty">{empty}</p>
      ) : (
        <table>
          <thead>
            <tr>
              {columns.map((column) => (
                <th key={column.title} scope="col" class={classOf(column)}>
                  {column.title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => {
              const id = idOf(row)
              const isChosen = selection?.kind === kind && selection.id === id
              return (
                <tr key={id} class={isChosen ? 'chosen' : ''}>
                  {columns.map((column, i) => (
                    <td key={column.title} class={classOf(column)}>
                      {i > 0 ? (
                        column.cell(row)
                      ) : (
                        <a class="row" href={hrefOf(kind, id)} aria-current={isChosen}>
                          {column.cell(row)}
                        </a>
                      )}
                      {column.note?.(row)}
                    </td>
                  ))}
                </tr>
              )
            })}
          </tbody>
        </table>
      )}
      {rows.length > shown.length && !isWhole && (
        <button class="more" onClick={() => setWhole(true)}>
          Show {rows.length > MAX_ROWS ? `${MAX_ROWS} of ${rows.length}` : `all ${rows.length}`}
        </button>
      )}
      {rows.length > shown.length && isWhole && <p class="empty">{rows.length - shown.length} more. Search for what you need.</p>}
      {omitted > 0 && (
        <p class="empty">
          {omitted} more are left out of this page; {kind === 'collection' ? 'db.list()' : 'mosaik ls'} lists them.
        </p>
      )}
    </section>
  )
}
