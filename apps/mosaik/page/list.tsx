import type { ComponentChildren, VNode } from 'preact'
import { useState } from 'preact/hooks'
import { hrefOf } from './route.ts'
import type { Selection, SelectionKind } from './route.ts'

export interface ListColumn<T> {
  readonly title: string
  /** Stands on the right. */
  readonly isNumber?: boolean
  /** Left out where there is little room. */
  readonly isExtra?: boolean
  readonly cell: (row: T) => ComponentChildren
}

export interface ListProps<T> {
  readonly title: string
  readonly kind: SelectionKind
  readonly rows: readonly T[]
  /** The first one is the name, which leads to the details. */
  readonly columns: readonly ListColumn<T>[]
  readonly idOf: (row: T) => string
  readonly selection: Selection | undefined
  /** What is said when there is nothing. */
  readonly empty: string
}

const INITIAL_ROWS = 8
const MAX_ROWS = 200

/** A table whose rows can be chosen. Long ones begin short. */
export function List<T>({ title, kind, rows, columns, idOf, selection, empty }: ListProps<T>): VNode {
  const [isWhole, setWhole] = useState(false)
  const shown = rows.slice(0, isWhole ? MAX_ROWS : rows.length === INITIAL_ROWS + 1 ? INITIAL_ROWS + 1 : INITIAL_ROWS)
  const classOf = ({ isNumber, isExtra }: ListColumn<T>): string => `${isNumber ? 'number' : ''} ${isExtra ? 'extra' : ''}`
  return (
    <section class="card" id={`${kind}s`}>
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
    </section>
  )
}
