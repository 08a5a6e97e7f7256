import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { hasKeys, isCut } from '../../src/ui/display.ts'
import type { Rows } from '../../src/ui/types.ts'
import { Button } from '../button.tsx'
import { type Live, useDebounced, useLive } from '../live.ts'
import { MAX_PARAM, useParam } from '../route.ts'
import { mayDiscard } from '../unsaved.ts'
import { Problem } from '../writes.tsx'
import { Editor } from './editor.tsx'
import { EntryTable, type Seen } from './entry-table.tsx'
import { followEntry, type OpenedEntry, type Row, rowKeyOf } from './opened-entry.ts'
import { Contact, CutNote, FIRST_ROWS, MoreRows, SearchField, Value } from './rows.tsx'
import { type Target, withCommand } from './target.ts'
import { useTicks } from './ticks.tsx'

interface EntriesProps {
  readonly target: Target
  readonly canWrite: boolean
  readonly now: number
}

function seenAfter(kind: string, before: Seen | undefined, rows: Rows): Seen {
  const keyOf = (row: Row): string => rowKeyOf(kind, rows.fields, row)
  const known = new Map(before?.rows.map((row) => [keyOf(row), row.join('\n')]))
  const isNew = (row: Row): boolean => known.get(keyOf(row)) !== row.join('\n')
  return { ...rows, changed: new Set(before === undefined ? [] : rows.rows.filter(isNew).map(keyOf)) }
}

interface LiveEntries {
  readonly live: Live<Seen>
  readonly opened: OpenedEntry | undefined
  /** A number that changes whenever the user opens an entry. */
  readonly opening: number
  /** Opens the entry with this key, or none for the empty text. */
  readonly open: (key: string) => void
}

/** Subscribes to the rows, and follows the opened entry through them. */
function useEntries({ group, kind }: Target, find: string, limit: number): LiveEntries {
  const [key, setKey] = useParam('open')
  const own = useRef<{ opened: OpenedEntry | undefined; opening: number }>({ opened: undefined, opening: 0 }).current
  const isLookedUp = (hasKeys(kind) || kind === 'vec') && key !== '' && key.length <= MAX_PARAM
  const query = new URLSearchParams({ group, find, limit: String(limit), ...(isLookedUp && { open: key }) })
  const live = useLive<Seen, Rows>(`api/rows?${query}`, 'rows', { merge: (before, rows) => seenAfter(kind, before, rows) })
  const { value, contact } = live
  if (key !== '' && value !== undefined) {
    const isWhole = find === '' && value.found === value.rows.length
    const reported = isWhole ? null : value.opened
    own.opened = followEntry(kind, key, own.opened, value, contact === 'live' ? reported : own.opened?.current)
  }
  const followed = own.opened?.key ?? ''
  const isSettled = own.opened !== undefined || contact === 'live'
  useEffect(() => {
    // A list item has moved, or the URL names an entry that does not exist.
    if (isSettled && followed !== key) setKey(followed)
  }, [isSettled, followed])
  const open = (next: string): void => {
    own.opened = value && next !== '' ? followEntry(kind, next, undefined, value, undefined) : undefined
    own.opening++
    setKey(next)
  }
  return { live, opened: own.opened, opening: own.opening, open }
}

/** Shows a collection's entries live. The user can search and expand them, and edit them if writing is allowed. */
export function Entries({ target, canWrite, now }: EntriesProps): VNode {
  const { kind } = target
  const [find, setFind] = useParam('find')
  const [limit, setLimit] = useState(FIRST_ROWS)
  const { live, opened, opening, open } = useEntries(target, useDebounced(find), limit)
  const [isAdding, setAdding] = useState(false)
  const { value: seen, contact } = live
  const ticks = useTicks(target, seen?.fields ?? [])
  const isFilled = (kind === 'cell' || kind === 'once') && seen?.found !== 0
  return (
    <div class="entries">
      <div class="tools">
        <SearchField
          placeholder="Find any of these words"
          label="Find entries that have one of these words"
          value={find}
          listing={seen}
          onInput={setFind}
        />
        {ticks.button}
        {canWrite && !isFilled && (
          <Button isBlocked={isAdding} onClick={() => setAdding(true)}>
            Add
          </Button>
        )}
      </div>
      {ticks.question}
      {isAdding && <Editor target={target} types={seen?.types ?? {}} onDone={() => setAdding(false)} />}
      <Problem text={ticks.problem} />
      <Contact live={live} things="entries" />
      {contact === 'live' && seen?.found === 0 && <p class="empty">{find === '' ? 'It is empty.' : 'No entry has any of these words.'}</p>}
      {seen !== undefined && (
        <EntryTable
          kind={kind}
          seen={seen}
          now={now}
          opened={opened}
          details={
            opened && (
              <Details key={opening} target={withCommand(target, live)} opened={opened} canWrite={canWrite} onDone={() => open('')} />
            )
          }
          onOpen={(key) => mayDiscard('opened') && open(key)}
          chosen={canWrite && hasKeys(kind) ? ticks.chosen : undefined}
          onChoose={ticks.toggle}
        />
      )}
      <MoreRows limit={limit} total={seen?.found ?? 0} onLimit={setLimit} />
    </div>
  )
}

interface DetailsProps extends Pick<EntriesProps, 'target' | 'canWrite'> {
  readonly opened: OpenedEntry
  readonly onDone: () => void
}

function Details({ target, opened, canWrite, onDone }: DetailsProps): VNode {
  if (canWrite && !opened.original.some(isCut)) return <Editor target={target} types={opened.among.types} opened={opened} onDone={onDone} />
  const row = opened.current ?? opened.original
  const value = row.at(-1) ?? '""'
  return (
    <>
      {opened.current === null && <p class="cause">This entry is gone. This was its value when you opened it.</p>}
      {!isCut(value) && row.some(isCut) && <CutNote command={target.command} />}
      <Value json={value} command={target.command} />
    </>
  )
}
