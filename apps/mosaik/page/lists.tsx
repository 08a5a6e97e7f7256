import type { VNode } from 'preact'
import type { CollectionState, GroupState } from '../src/monitor/index.ts'
import type { PageNode, PageStream, Picture } from '../src/ui/types.ts'
import { count, duration, latency } from '../src/terminal/units.ts'
import { List } from './list.tsx'
import type { Column } from './list.tsx'
import { HEALTH, Pips, Spark, State, titleOf } from './parts.tsx'
import type { Selection } from './route.ts'

export interface ListsProps {
  readonly picture: Picture
  readonly selection: Selection | undefined
  /** What is searched for, in small letters. */
  readonly search: string
}

export function Lists({ picture, selection, search }: ListsProps): VNode {
  const { groups, streams, collections, nodes, now } = picture
  const names = new Map(nodes.map(({ peerId, name }) => [peerId, name]))
  const fits = (...texts: readonly (string | undefined)[]): boolean => texts.some((text) => text?.toLowerCase().includes(search))
  return (
    <>
      <List
        title="Groups"
        kind="group"
        rows={groups.filter(({ name, kind }) => fits(name, kind))}
        columns={groupColumns(names)}
        idOf={({ id }) => id}
        selection={selection}
        empty="No node is in a group."
      />
      <List
        title="Streams"
        kind="stream"
        rows={streams.filter(({ name }) => fits(name))}
        columns={streamColumns(new Set(nodes.filter(({ status }) => status === 'unreachable').map(({ peerId }) => peerId)))}
        idOf={({ id }) => id}
        selection={selection}
        empty="No node offers a stream."
      />
      <List
        title="Collections"
        kind="collection"
        rows={collections.filter(({ name, kind }) => fits(name, kind))}
        columns={COLLECTION_COLUMNS}
        idOf={({ group }) => group}
        selection={selection}
        empty="No node has a collection open."
      />
      <List
        title="Nodes"
        kind="node"
        rows={nodes.filter(({ name, version, peerId }) => fits(name, version, peerId)).toSorted(byNeed)}
        columns={nodeColumns(now)}
        idOf={({ peerId }) => peerId}
        selection={selection}
        empty="Nobody is there."
      />
    </>
  )
}

function byNeed(a: PageNode, b: PageNode): number {
  return Number(b.status === 'unreachable') - Number(a.status === 'unreachable')
}

function groupColumns(names: ReadonlyMap<string, string>): readonly Column<GroupState>[] {
  return [
    { title: 'Name', cell: titleOf },
    { title: 'State', cell: ({ health }) => <State tone={HEALTH[health].tone}>{HEALTH[health].text}</State> },
    { title: 'Leader', isExtra: true, cell: ({ leader }) => (leader === undefined ? 'none' : names.get(leader)) },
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

/** Without those ends that are gone. */
function streamColumns(gone: ReadonlySet<string>): readonly Column<PageStream>[] {
  const there = (ends: PageStream['producers']): PageStream['producers'] => ends.filter(({ peerId }) => !gone.has(peerId))
  return [
    { title: 'Name', cell: titleOf },
    { title: 'From', isExtra: true, cell: ({ producers }) => endsOf(there(producers)) },
    { title: 'To', isExtra: true, cell: ({ consumers }) => endsOf(there(consumers)) },
    { title: 'Lately', cell: ({ trend }) => <Spark values={trend} /> },
    { title: 'Items/s', isNumber: true, cell: ({ rate }) => (rate === undefined ? '–' : count(rate.items)) },
    { title: 'Queued', isNumber: true, isExtra: true, cell: queuedIn },
    {
      title: 'Lost/s',
      isNumber: true,
      cell: ({ rate }) => {
        const dropped = rate?.dropped ?? 0
        return dropped > 0 ? <b class="bad">{count(dropped)}</b> : 0
      },
    },
  ]
}

export function queuedIn({ producers, consumers }: PageStream): string {
  return count(Math.max(0, ...producers.map(({ queued }) => queued), ...consumers.map(({ queued }) => queued)))
}

const COLLECTION_COLUMNS: readonly Column<CollectionState>[] = [
  { title: 'Name', cell: titleOf },
  { title: 'Kind', cell: ({ kind }) => kind },
  { title: 'Entries', isNumber: true, cell: ({ size }) => count(size) },
  { title: 'Version', isNumber: true, isExtra: true, cell: ({ version }) => count(version) },
  { title: 'Copies', isNumber: true, cell: ({ replicas }) => replicas.length },
  { title: 'Displaced', isNumber: true, isExtra: true, cell: ({ displaced }) => (displaced === undefined ? '–' : count(displaced.count)) },
]

function nodeColumns(now: number): readonly Column<PageNode>[] {
  return [
    { title: 'Name', cell: ({ name }) => name },
    { title: 'State', cell: (node) => <NodeStatus node={node} now={now} /> },
    { title: 'Version', isExtra: true, cell: ({ version }) => version ?? '–' },
    { title: 'Round trip', isNumber: true, isExtra: true, cell: ({ rtt }) => latency(rtt) },
    { title: 'Running for', isNumber: true, cell: ({ status, startedAt }) => (status === 'unreachable' ? '–' : duration(now - startedAt)) },
  ]
}

export function NodeStatus({ node, now }: { readonly node: PageNode; readonly now: number }): VNode {
  const { status, unreachableSince, problem } = node
  if (status === 'up') return <State tone="good">up</State>
  if (unreachableSince !== undefined) return <State tone="bad">unreachable for {duration(now - unreachableSince)}</State>
  if (problem?.code === 'ERR_NOT_SERVED') return <State tone="quiet">gives no report</State>
  return <State tone={problem === undefined ? 'quiet' : 'warn'}>{problem === undefined ? 'not asked yet' : 'does not answer'}</State>
}

function endsOf(ends: readonly { readonly name: string }[]): string {
  const [first, ...others] = ends
  if (first === undefined) return 'nobody'
  return others.length === 0 ? first.name : `${first.name} + ${others.length}`
}
