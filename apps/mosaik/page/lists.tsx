import type { VNode } from 'preact'
import { activityOf, referenceOf } from '../src/monitor/collections.ts'
import type { CollectionState, GroupState } from '../src/monitor/index.ts'
import type { PageFunction, PageNode, PageState, PageStream } from '../src/ui/types.ts'
import { formatCount, formatDuration, formatLatency } from '../src/terminal/units.ts'
import { groupStatus, runningAmong, streamStatus, troubleOfFunction } from './health.ts'
import { List } from './list.tsx'
import type { ListColumn } from './list.tsx'
import { displayName, Failures, HealthLabel, Pips, Spark, StatusLabel, Unreachable, versionedName } from './parts.tsx'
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
          rows={databases.filter((each) => fits(displayName(each), each.kind))}
          columns={[nameColumn(groups), ...DATABASE_COLUMNS]}
          idOf={({ group }) => group}
          selection={selection}
          empty={ifEmpty('No node has a database open.')}
        />
      )}
      <List
        title="Collections"
        kind="collection"
        rows={collections.filter((each) => fits(fullNameOf(each), each.kind)).toSorted(byDatabase)}
        columns={[nameColumn(groups), ...COLLECTION_COLUMNS]}
        idOf={referenceOf}
        selection={selection}
        empty={ifEmpty('No running node reports a collection.')}
        omitted={page.omitted.collections}
      />
      <List
        title="Groups"
        kind="group"
        rows={groups.filter((each) => fits(displayName(each), each.kind))}
        columns={groupColumns(names)}
        idOf={({ id }) => id}
        selection={selection}
        empty={ifEmpty('No node is in a group.')}
      />
      <List
        title="Streams"
        kind="stream"
        rows={streams.filter((each) => fits(displayName(each)))}
        columns={streamColumns(nodes)}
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
    { title: 'State', cell: (group) => <HealthLabel group={group} /> },
    { title: 'Leader', isText: true, isExtra: true, cell: ({ leader }) => (leader === undefined ? 'none' : names.get(leader)) },
    { title: 'Voters up', cell: (group) => <Pips group={group} /> },
    {
      title: 'May lose',
      isNumber: true,
      isExtra: true,
      cell: ({ mayLose, health }) => (health === 'unknown' || health === 'stopped' ? '–' : Math.max(0, mayLose)),
    },
    { title: 'Term', isNumber: true, isExtra: true, cell: ({ term }) => term || '–' },
  ]
}

/** Returns the columns of the stream table. They leave out producers and consumers on nodes that are down. */
function streamColumns(nodes: readonly PageNode[]): readonly ListColumn<PageStream>[] {
  const there = (ends: PageStream['producers']): PageStream['producers'] => runningAmong(ends, nodes)
  const noteOn = (stream: PageStream): VNode | undefined => {
    const { tone, text } = streamStatus(stream, nodes)
    return tone === 'bad' ? <StatusLabel tone={tone}>{text}</StatusLabel> : undefined
  }
  return [
    { title: 'Name', cell: displayName, note: noteOn },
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
  {
    title: 'Name',
    cell: ({ title }) => title,
    note: (state) => troubleOfFunction(state) && <StatusLabel tone="bad">{troubleOfFunction(state)}</StatusLabel>,
  },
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

function fullNameOf(each: CollectionState): string {
  return (each.database === undefined ? '' : `${displayName(each.database)} / `) + versionedName(each)
}

/** Returns the first column of databases and collections. It shows the state of a group that is not healthy. */
function nameColumn(groups: readonly GroupState[]): ListColumn<CollectionState> {
  const unwell = new Map(groups.filter((group) => groupStatus(group).tone !== 'good').map((group) => [group.id, group]))
  return { title: 'Name', cell: fullNameOf, note: ({ group }) => unwell.has(group) && <HealthLabel group={unwell.get(group)} /> }
}

const DATABASE_COLUMNS: readonly ListColumn<CollectionState>[] = [
  { title: 'Collections', isNumber: true, cell: ({ size }) => formatCount(size) },
  ...USAGE_COLUMNS,
  { title: 'Copies', isNumber: true, isExtra: true, cell: ({ replicas }) => replicas.length },
]

const COLLECTION_COLUMNS: readonly ListColumn<CollectionState>[] = [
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
    { title: 'Round trip', isNumber: true, isExtra: true, cell: ({ rtt }) => (rtt === undefined ? '–' : formatLatency(rtt)) },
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
  if (unreachableSince !== undefined) return <Unreachable ms={now - unreachableSince} />
  if (problem?.code === 'ERR_NOT_SERVED') return <StatusLabel tone="quiet">sends no report</StatusLabel>
  return (
    <StatusLabel tone={problem === undefined ? 'quiet' : 'warn'}>{problem === undefined ? 'not asked yet' : 'does not answer'}</StatusLabel>
  )
}

function endsOf(ends: readonly { readonly name: string }[]): string {
  const [first, ...others] = ends
  if (first === undefined) return 'nobody'
  return others.length === 0 ? first.name : `${first.name} + ${others.length}`
}
