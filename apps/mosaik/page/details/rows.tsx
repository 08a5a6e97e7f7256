/** The parts that the tables of entries and of jobs share. */
import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { formatCount } from '../../src/terminal/units.ts'
import { isCut, MAX_ROWS, MAX_TEXT } from '../../src/ui/display.ts'
import type { Listing } from '../../src/ui/types.ts'
import { pretty } from '../json.ts'
import type { Live } from '../live.ts'
import { MAX_PARAM } from '../route.ts'
import { reveal } from '../writes.tsx'

export const FIRST_ROWS = 100
const MORE_ROWS = 400

interface MovingRowsProps {
  /** Closes the row that is open. Undefined if none is. */
  readonly onClose: (() => void) | undefined
  readonly children: ComponentChildren
}

/** The body of a table whose rows move. A browser without `moveBefore` takes the focus from a moved row, so this gives it back. */
export function MovingRows({ onClose, children }: MovingRowsProps): VNode {
  const body = useRef<HTMLTableSectionElement>(null)
  const focused = document.activeElement
  useLayoutEffect(() => {
    const isLost = document.activeElement === document.body && body.current?.contains(focused) === true
    if (isLost) (focused as HTMLElement).focus({ preventScroll: true })
  })
  return (
    <tbody ref={body} onKeyDown={onClose && onEscape(onClose)}>
      {children}
    </tbody>
  )
}

/** Returns a `keydown` listener that handles Esc, so that the key does not close the whole panel. */
export function onEscape(close: () => void): (event: KeyboardEvent) => void {
  return (event) => {
    if (event.key !== 'Escape' || event.isComposing) return
    event.stopPropagation()
    close()
  }
}

/** The row with the details of the row above it. It scrolls into view when it opens. */
export function DetailsRow({ columns, children }: { readonly columns: number; readonly children: ComponentChildren }): VNode {
  return (
    <tr class="opened" ref={reveal}>
      <td colSpan={columns}>{children}</td>
    </tr>
  )
}

interface SearchProps {
  readonly placeholder: string
  readonly label: string
  readonly value: string
  /** The rows on display, which may still be those of an earlier search. */
  readonly listing: Listing | undefined
  readonly onInput: (value: string) => void
}

export function SearchField({ placeholder, label, value, listing, onInput }: SearchProps): VNode {
  return (
    <>
      <input
        type="search"
        placeholder={placeholder}
        aria-label={label}
        maxLength={MAX_PARAM}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      {listing !== undefined && listing.search !== value && (
        <span class="searching" role="status">
          Searching …
        </span>
      )}
    </>
  )
}

/** Says why the rows are missing or may be out of date. `things` is what the rows are. */
export function Contact({ live, things }: { readonly live: Live<Listing>; readonly things: string }): VNode | null {
  const { value, contact, message } = live
  if (contact === 'refused')
    return (
      <p class="problem bad" role="alert">
        The page keeps trying to read it: {message}
      </p>
    )
  if (value === undefined) return <p class="empty">Opening it …</p>
  if (contact === 'lost') return <p class="cause">The connection is lost. These are the last known {things}.</p>
  return value.isOnline ? null : <p class="cause">Its group cannot be reached. These are the last known {things}.</p>
}

interface MoreProps {
  readonly limit: number
  readonly total: number
  readonly onLimit: (limit: number) => void
}

export function MoreRows({ limit, total, onLimit }: MoreProps): VNode | null {
  if (total <= limit) return null
  if (limit >= MAX_ROWS)
    return (
      <p class="more">
        These are the first {formatCount(MAX_ROWS)} of {formatCount(total)}. Search for the others.
      </p>
    )
  return (
    <button class="more" onClick={() => onLimit(Math.min(MAX_ROWS, limit + MORE_ROWS))}>
      Show more of {formatCount(total)}
    </button>
  )
}

/** Says that the page has only the start of a value, and which `command` prints all of it. */
export function CutNote({ command }: { readonly command: string }): VNode {
  return (
    <p class="cause">
      The page shows only the first {formatCount(MAX_TEXT)} characters, and cannot edit this. To read all of it, run <code>{command}</code>
    </p>
  )
}

export function Value({ json, command }: { readonly json: string; readonly command: string }): VNode {
  return (
    <>
      {isCut(json) && <CutNote command={command} />}
      <pre>{pretty(json)}</pre>
    </>
  )
}
