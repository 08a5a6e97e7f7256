import type { VNode } from 'preact'
import { activityOf, referenceOf } from '../src/monitor/collections.ts'
import type { CollectionState, GroupState } from '../src/monitor/index.ts'
import type { PageFunction, PageNode, PageState, PageStream } from '../src/ui/types.ts'
import { formatCount, formatDuration, formatLatency } from '../src/terminal/units.ts'
import { List } from './list.tsx'
import type { ListColumn } from './list.tsx'
import { displayName, Failures, HEALTH, Pips, Spark, StatusLabel, versionedName } from './parts.tsx'
import type { Selection } from './route.ts'
import { USAGE_COLUMNS } from './usage.tsx'

export interface ListsProps {
  readonly page: PageState
  readonly selection: Selection | undefined
  /** The search text, in lower case. */
  readonly search: string
}

export function Lists({ page, selection, search }: ListsProps): VNode {
  const { groups, streams, functions, collections, databases, nodes, now } = page
  const names = new Map(nodes.map(({ peerId, name }) => [peerId, name]))
  const fits = (...texts: readonly (string | undefined)[]): boolean => texts.some((text) => text?.toLowerCase().includes(search))
  const listed = nodes.filter(({ isClient }) => isClient !== true || search !== '')
  const ifEmpty = (text: string): string => (search === '' ? text : 'None on this page matches the search.')
  return (
    <>
      {databases.length > 0 && (
        <List
          title="Databases"
          kind="group"
          rows={databases.filter(({ name, kind }) => fits(name, kind))}
          columns={DATABASE_COLUMNS}
          idOf={({ group }) => group}
          selection={selection}
          empty={ifEmpty('No node has a database open.')}
        />
      )}
      <List
        title="Collections"
        kind="collection"
        rows={collections.filter(({ name, kind, database }) => fits(name, kind, database?.name)).toSorted(byDatabase)}
        columns={COLLECTION_COLUMNS}
        idOf={referenceOf}
        selection={selection}
        empty={ifEmpty('No node has a collection open.')}
        omitted={page.omitted.collections}
      />
      <List
        title="Groups"
        kind="group"
        rows={groups.filter(({ name, kind }) => fits(name, kind))}
        columns={groupColumns(names)}
        idOf={({ id }) => id}
        selection={selection}
        empty={ifEmpty('No node is in a group.')}
      />
      <List
        title="Streams"
        kind="stream"
        rows={streams.filter(({ name }) => fits(name))}
        columns={streamColumns(new Set(nodes.filter(({ status }) => status === 'unreachable').map(({ peerId }) => peerId)))}
        idOf={({ id }) => id}
        selection={selection}
        empty={ifEmpty('No node offers a stream.')}
      />
      <List
        title="Functions"
        kind="function"
        rows={functions.filter(({ title }) => fits(title))}
        columns={FUNCTION_COLUMNS}
        idOf={({ id }) => id}
        selection={selection}
        empty={ifEmpty('No node serves or calls a function.')}
        omitted={page.omitted.functions}
      />
      <List
        title="Nodes"
        kind="node"
        rows={listed.filter(({ name, version, peerId }) => fits(name, version, peerId)).toSorted(byNeed)}
        columns={nodeColumns(now)}
        idOf={({ peerId }) => peerId}
        selection={selection}
        empty={ifEmpty('No nodes.')}
      />
    </>
  )
}

function byDatabase(a: CollectionState, b: CollectionState): number {
  return (a.database?.name ?? '').localeCompare(b.database?.name ?? '')
}

function byNeed(a: PageNode, b: PageNode): number {
  return Number(b.status === 'unreachable') - Number(a.status === 'unreachable')
}

function groupColumns(names: ReadonlyMap<string, string>): readonly ListColumn<GroupState>[] {
  return [
    { title: 'Name', cell: displayName },
    { title: 'State', cell: ({ health }) => <StatusLabel tone={HEALTH[health].tone}>{HEALTH[health].text}</StatusLabel> },
    { title: 'Leader', isText: true, isExtra: true, cell: ({ leader }) => (leader === undefined ? 'none' : names.get(leader)) },
    { title: 'Voters up', cell: (group) => <Pips group={group} /> },
    {
      title: 'May lose',
      isNumber: true,
      isExtra: true,
      cell: ({ mayLose, health }) => (health === 'unknown' ? '–' : Math.max(0, mayLose)),
    },
    { title: 'Term', isNumber: true, isExtra: true, cell: ({ term }) => term },
  ]
}

/** Returns the columns of the stream table. They leave out producers and consumers on the nodes in `gone`. */
function streamColumns(gone: ReadonlySet<string>): readonly ListColumn<PageStream>[] {
  const there = (ends: PageStream['producers']): PageStream['producers'] => ends.filter(({ peerId }) => !gone.has(peerId))
  return [
    { title: 'Name', cell: displayName },
    { title: 'From', isText: true, isExtra: true, cell: ({ producers }) => endsOf(there(producers)) },
    { title: 'To', isText: true, isExtra: true, cell: ({ consumers }) => endsOf(there(consumers)) },
    { title: 'Lately', cell: ({ trend }) => <Spark values={trend} /> },
    { title: 'Items/s', isNumber: true, cell: ({ rate }) => (rate === undefined ? '–' : formatCount(rate.items)) },
    { title: 'Queued', isNumber: true, isExtra: true, cell: queuedIn },
    {
      title: 'Lost/s',
      isNumber: true,
      cell: ({ rate }) => {
        const dropped = rate?.dropped ?? 0
        return dropped > 0 ? <b class="bad">{formatCount(dropped)}</b> : 0
      },
    },
  ]
}

function queuedIn({ producers, consumers }: PageStream): string {
  return formatCount(Math.max(0, ...producers.map(({ queued }) => queued), ...consumers.map(({ queued }) => queued)))
}

const FUNCTION_COLUMNS: readonly ListColumn<PageFunction>[] = [
  { title: 'Name', cell: ({ title }) => title },
  {
    title: 'Handlers',
    isText: true,
    isExtra: true,
    cell: ({ handlers }) => (handlers.length === 0 ? <b class="bad">nobody</b> : endsOf(handlers)),
  },
  {
    title: 'Callers',
    isText: true,
    isExtra: true,
    cell: ({ callers, mayHaveOtherCallers }) => (callers.length === 0 && mayHaveOtherCallers ? 'unknown' : endsOf(callers)),
  },
  { title: 'Lately', isExtra: true, cell: ({ trend }) => <Spark values={trend} /> },
  { title: 'Calls/s', isNumber: true, cell: ({ rate }) => (rate === undefined ? '–' : formatCount(rate.calls)) },
  { title: 'p50', isNumber: true, isExtra: true, cell: ({ latency }) => (latency === undefined ? '–' : formatLatency(latency.p50)) },
  { title: 'p99', isNumber: true, cell: ({ latency }) => (latency === undefined ? '–' : formatLatency(latency.p99)) },
  { title: 'Failed/s', isNumber: true, cell: ({ rate }) => <Failures count={rate?.failed} /> },
]

const DATABASE_COLUMNS: readonly ListColumn<CollectionState>[] = [
  { title: 'Name', cell: displayName },
  { title: 'Collections', isNumber: true, cell: ({ size }) => formatCount(size) },
  ...USAGE_COLUMNS,
  { title: 'Copies', isNumber: true, isExtra: true, cell: ({ replicas }) => replicas.length },
]

const COLLECTION_COLUMNS: readonly ListColumn<CollectionState>[] = [
  { title: 'Name', cell: (each) => (each.database === undefined ? '' : `${displayName(each.database)} / `) + versionedName(each) },
  { title: 'Kind', isExtra: true, cell: ({ kind }) => kind },
  { title: 'Entries', isNumber: true, cell: ({ size }) => formatCount(size) },
  ...USAGE_COLUMNS.map((column) => ({ ...column, isMinor: column.isExtra === true })),
  { title: 'Activity', isText: true, isExtra: true, cell: (collection) => activityOf(collection) || '–' },
  { title: 'Copies', isNumber: true, isExtra: true, isMinor: true, cell: ({ replicas }) => replicas.length },
  {
    title: 'Displaced',
    isNumber: true,
    isExtra: true,
    cell: ({ displaced }) => (displaced === undefined ? '–' : formatCount(displaced.count)),
  },
]

function nodeColumns(now: number): readonly ListColumn<PageNode>[] {
  return [
    { title: 'Name', cell: ({ name }) => name },
    { title: 'State', cell: (node) => <NodeStatusLabel node={node} now={now} /> },
    { title: 'Version', isText: true, isExtra: true, cell: ({ version }) => version ?? '–' },
    { title: 'Round trip', isNumber: true, isExtra: true, cell: ({ rtt }) => formatLatency(rtt) },
    {
      title: 'Running for',
      isNumber: true,
      cell: ({ status, startedAt }) => (status === 'unreachable' ? '–' : formatDuration(now - startedAt)),
    },
  ]
}

export function NodeStatusLabel({ node, now }: { readonly node: PageNode; readonly now: number }): VNode {
  const { status, unreachableSince, problem } = node
  if (status === 'up') return <StatusLabel tone="good">up</StatusLabel>
  if (unreachableSince !== undefined) return <StatusLabel tone="bad">unreachable for {formatDuration(now - unreachableSince)}</StatusLabel>
  if (problem?.code === 'ERR_NOT_SERVED') return <StatusLabel tone="quiet">gives no report</StatusLabel>
  return (
    <StatusLabel tone={problem === undefined ? 'quiet' : 'warn'}>{problem === undefined ? 'not asked yet' : 'does not answer'}</StatusLabel>
  )
}

function endsOf(ends: readonly { readonly name: string }[]): string {
  const [first, ...others] = ends
  if (first === undefined) return 'nobody'
  return others.length === 0 ? first.name : `${first.name} + ${others.length}`
}
