import type { RefObject, VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { referenceOf } from '../src/monitor/collections.ts'
import type { PageState } from '../src/ui/types.ts'
import { OldData, useOldAge } from './age.tsx'
import { DetailsPanel } from './details/details.tsx'
import { leave } from './focus.ts'
import { Headline } from './headline.tsx'
import { Lists } from './lists.tsx'
import { useLive } from './live.ts'
import { LoginForm } from './lock.tsx'
import { conduitsOf } from './map/conduits.ts'
import { NetworkMap } from './map/map.tsx'
import type { Focus } from './map/map.tsx'
import { isAiling, noticesOf } from './notices.ts'
import { FirstNotice, Now } from './now.tsx'
import { displayName } from './parts.tsx'
import { HOME, useReveal, useSearch, useVisit } from './route.ts'
import type { Selection } from './route.ts'
import { WriteList } from './writes.tsx'

export function App(): VNode {
  const { value: page, contact } = useLive<PageState>('api/overview', 'picture')
  const isLost = contact === 'lost' || contact === 'refused'
  const age = useOldAge(page, isLost)
  const visit = useVisit()
  const { selection } = visit
  useReveal(visit, page !== undefined)
  const [search, setSearch] = useSearch()
  const field = useRef<HTMLInputElement>(null)
  useShortcuts(field)
  useEffect(() => {
    if (page !== undefined) document.title = titleOf(page, age !== undefined)
  }, [page, age])
  const wanted = search.trim().toLowerCase()
  if (contact === 'locked' && page === undefined) return <LoginForm />
  if (page === undefined) return <p class="waiting">{age !== undefined ? 'mosaik ui does not answer. Is it running?' : ''}</p>
  const chosen = page.groups.find(({ id }) => id === selection?.id)
  const leaders = leadersOf(chosen === undefined ? page.groups : [chosen])
  return (
    <div
      class={`page ${selection === undefined ? '' : 'with-details'} ${isAiling(page) ? 'ailing' : ''} ${age === undefined ? '' : 'old'}`}
    >
      <Headline page={page}>
        <input
          ref={field}
          type="search"
          placeholder="Search"
          title="Press /"
          aria-label="Search nodes, groups, streams, functions and collections"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        {age !== undefined && <OldData age={age} isLost={isLost} />}
      </Headline>
      <main>
        <section class="card" id="map">
          <NetworkMap page={page} leaders={leaders} focus={focusOn(selection, page, wanted)} />
          <Legend led={leaders.size === 0 ? undefined : chosen === undefined ? 'a group' : displayName(chosen)} page={page} />
        </section>
        <Lists page={page} selection={selection} search={wanted} />
      </main>
      <aside>
        {contact === 'locked' && <LoginForm />}
        {selection !== undefined && <FirstNotice page={page} />}
        {selection === undefined ? (
          <Now page={page} isOld={age !== undefined} />
        ) : (
          <DetailsPanel key={visit.hash} page={page} selection={selection} />
        )}
      </aside>
      <WriteList />
    </div>
  )
}

/** Makes `/` focus the search field, and Esc close the details. Editors and questions handle Esc first. */
function useShortcuts(search: RefObject<HTMLInputElement | null>): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const { key, target } = event
      if (key === 'Escape' && !event.isComposing) escapeFrom(target)
      const isTyping = target instanceof HTMLElement && target.matches('input, textarea, select')
      if (key !== '/' || isTyping || event.ctrlKey || event.metaKey) return
      event.preventDefault()
      search.current?.focus()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
}

/** In a search field, the browser clears the text on the first Esc. The next one leaves the field, and keeps the details open. */
function escapeFrom(target: EventTarget | null): void {
  if (!(target instanceof HTMLInputElement) || target.type !== 'search') location.hash = HOME
  else if (target.value === '') leave(target)
}

function titleOf(page: PageState, isOld: boolean): string {
  const { network } = page
  const notices = noticesOf(page)
  if (isOld) return `(old data) ${network} · mosaik`
  return `${notices.length > 0 ? `(${notices.length}) ` : ''}${network} · mosaik`
}

/** Explains the symbols on the map. `led` describes the groups whose leaders have a star. */
function Legend({ led, page }: { readonly led: string | undefined; readonly page: PageState }): VNode {
  return (
    <>
      {led !== undefined && (
        <p class="legend">
          <span>★</span> leads {led}
        </p>
      )}
      {page.functions.some(({ edges }) => edges.length > 0) && (
        <p class="legend">
          <span>⇢</span> calls a function
        </p>
      )}
    </>
  )
}

/** The names of the groups that each node leads. A forked group has several leaders. */
function leadersOf(groups: PageState['groups']): ReadonlyMap<string, readonly string[]> {
  const leaders = new Map<string, readonly string[]>()
  for (const group of groups) {
    for (const peer of new Set([group.leader ?? [], group.rivals].flat()))
      leaders.set(peer, [...(leaders.get(peer) ?? []), displayName(group)])
  }
  return leaders
}

/** Returns the nodes and lines that the map highlights: those of the selection, or else those that match the search. */
function focusOn(selection: Selection | undefined, page: PageState, search: string): Focus | undefined {
  const { nodes, groups, collections } = page
  const [none, never] = [[], () => false]
  if (selection === undefined) {
    const found = nodes.filter(({ name }) => name.toLowerCase().includes(search))
    return search === '' ? undefined : { peers: new Set(found.map(({ peerId }) => peerId)), hasLine: never }
  }
  const { kind, id } = selection
  if (kind === 'group') return { peers: peersOf(groups.find((group) => group.id === id)?.members ?? none), hasLine: never }
  if (kind === 'collection')
    return { peers: peersOf(collections.find((each) => referenceOf(each) === id)?.replicas ?? none), hasLine: never }
  const isChosen = (conduit: { readonly kind: string; readonly id: string }): boolean => conduit.kind === kind && conduit.id === id
  const edges = conduitsOf(page).flatMap((conduit) => (kind === 'node' || isChosen(conduit) ? conduit.edges : none))
  const touching = kind === 'node' ? edges.filter(({ from, to }) => from === id || to === id) : edges
  const handlers = page.functions.find((state) => kind === 'function' && state.id === id)?.handlers ?? none
  return {
    peers: new Set([...(kind === 'node' ? [id] : peersOf(handlers)), ...touching.flatMap(({ from, to }) => [from, to])]),
    hasLine: (line) => (kind === 'node' ? line.peers.has(id) : line.conduits.some(isChosen)),
  }
}

function peersOf(all: readonly { readonly peerId: string }[]): ReadonlySet<string> {
  return new Set(all.map(({ peerId }) => peerId))
}
