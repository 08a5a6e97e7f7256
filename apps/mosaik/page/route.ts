import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { focusRegion } from './focus.ts'
import { reconnect } from './live.ts'
import { logIn, tokenIn } from './session.ts'
import { mayDiscard } from './unsaved.ts'

export type SelectionKind = 'node' | 'group' | 'stream' | 'function' | 'collection'

/** The selected item. It is stored in the URL, so that links can be shared and the browser's Back button works. */
export interface Selection {
  readonly kind: SelectionKind
  readonly id: string
}

/** One use of a link. Using the same link again makes a new visit. */
export interface Visit {
  /** The fragment of the URL when the visit began. */
  readonly hash: string
  readonly selection: Selection | undefined
  /** The id of the card that the link leads to, if it selects nothing. */
  readonly card: string | undefined
}

const KINDS: ReadonlySet<string> = new Set<SelectionKind>(['node', 'group', 'stream', 'function', 'collection'])
/** Maximum length of a value in a URL, in characters. The server limits the size of a request's head. */
export const MAX_PARAM = 500

export function hrefOf(kind: SelectionKind, id: string): string {
  return `#/${kind}/${encodeURIComponent(id)}`
}

export const HOME = '#/'

/** Splits a fragment like `#/collection/ID?find=x` into its path and the state of its panel. */
function partsOf(hash: string): { readonly path: string; readonly params: URLSearchParams } {
  const [path = '', ...query] = hash.split('?')
  return { path, params: new URLSearchParams(query.join('?')) }
}

function visitOf(hash: string): Visit {
  const [, kind = '', id = ''] = partsOf(hash).path.split('/')
  // Ids have no character that `hrefOf` escapes, so an id with a malformed escape is simply not found.
  const selection = KINDS.has(kind) && id !== '' ? { kind: kind as SelectionKind, id } : undefined
  return { hash, selection, card: selection === undefined && kind !== '' ? kind : undefined }
}

export function useVisit(): Visit {
  const [visit, setVisit] = useState(() => visitOf(location.hash))
  useEffect(() => {
    // Links, Esc and the browser's Back button all end here.
    const read = ({ oldURL }: HashChangeEvent): void => {
      const token = tokenIn(location.hash)
      // After a restart of `mosaik ui`, the user may paste its new URL into this tab. That does not end the visit.
      if (token !== undefined) void logIn(token, oldURL).then(reconnect)
      else if (mayDiscard()) setVisit(visitOf(location.hash))
      else history.pushState(null, '', oldURL)
    }
    // A link to what is already selected keeps the state of its panel.
    const repeat = (event: MouseEvent): void => {
      const href = (event.target as Element).closest('a')?.getAttribute('href')
      if (href !== partsOf(location.hash).path || event.ctrlKey || event.metaKey || event.shiftKey) return
      event.preventDefault()
      setVisit((before) => ({ ...before }))
    }
    addEventListener('hashchange', read)
    addEventListener('click', repeat)
    return () => {
      removeEventListener('hashchange', read)
      removeEventListener('click', repeat)
    }
  }, [])
  return visit
}

/** Brings what a visit leads to into view and focuses it, as soon as the page `isDrawn`. */
export function useReveal(visit: Visit, isDrawn: boolean): void {
  useLayoutEffect(() => {
    const aside = document.querySelector('aside')
    if (aside === null) return
    // A wide page has the details and the alerts in a side panel, which scrolls by itself. A narrow one has them at its top.
    aside.scrollTop = 0
    if (visit.selection !== undefined && getComputedStyle(aside).display === 'contents') scrollTo(0, 0)
    const card = visit.card === undefined ? null : document.getElementById(visit.card)
    card?.scrollIntoView()
    const target = card ?? aside.querySelector<HTMLElement>('.sheet')
    if (target !== null) focusRegion(target)
  }, [visit, isDrawn])
}

/** Holds a part of the details panel's state, and keeps it in the URL for a reload. The empty text is the default. */
export function useParam(name: string): readonly [string, (value: string) => void] {
  const [value, setValue] = useState(() => partsOf(location.hash).params.get(name) ?? '')
  const set = (next: string): void => {
    const { path, params } = partsOf(location.hash)
    setParam(params, name, next)
    history.replaceState(null, '', params.size === 0 ? path : `${path}?${params}`)
    setValue(next)
  }
  return [value, set]
}

/** Holds the search of the whole page. It is in the URL's query, which links to details leave alone. */
export function useSearch(): readonly [string, (value: string) => void] {
  const read = (): string => new URLSearchParams(location.search).get('search') ?? ''
  const [value, setValue] = useState(read)
  useEffect(() => {
    const follow = (): void => setValue(read())
    addEventListener('popstate', follow)
    return () => removeEventListener('popstate', follow)
  }, [])
  const set = (next: string): void => {
    const url = new URL(location.href)
    setParam(url.searchParams, 'search', next)
    history.replaceState(null, '', url)
    setValue(next)
  }
  return [value, set]
}

function setParam(params: URLSearchParams, name: string, value: string): void {
  if (value === '' || value.length > MAX_PARAM) params.delete(name)
  else params.set(name, value)
}
