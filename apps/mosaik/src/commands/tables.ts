import { describeClient } from '../monitor/clients.ts'
import { MosaikError, type PeerId } from '@mosaik/node'
import { activityOf } from '../monitor/collections.ts'
import { functionTitle, isDropping, isFailing, shortPeer } from '../monitor/index.ts'
import type { GroupHealth, GroupState, NodeState, Overview } from '../monitor/index.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import type { Cell, Colour, Paint, TableColumn } from '../terminal/table.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { formatBytes, formatCount, formatDuration, formatLatency, formatList, plural } from '../terminal/units.ts'

type Row = readonly (Cell | string)[]

export const HEALTH_COLOURS: Readonly<Record<GroupHealth, Colour>> = {
  ok: 'green',
  'at-risk': 'yellow',
  full: 'red',
  failed: 'red',
  stopped: 'red',
  unknown: 'gray',
  unopened: 'yellow',
}

export const NODE_COLUMNS: readonly TableColumn[] = [
  { title: 'NODE', min: 12 },
  { title: 'STATE', min: 10 },
  { title: 'UP' },
  { title: 'RTT', align: 'right' },
  { title: 'VERSION', min: 5 },
  { title: 'OFFERS', min: 10 },
]

export const STREAM_COLUMNS: readonly TableColumn[] = [
  { title: 'STREAM', min: 12 },
  { title: 'FROM', min: 8 },
  { title: 'TO', min: 8 },
  { title: 'PER SECOND', align: 'right' },
  { title: 'BYTES/S', align: 'right' },
  { title: 'QUEUED', align: 'right' },
  { title: 'DROPPED', align: 'right' },
]

export const FUNCTION_COLUMNS: readonly TableColumn[] = [
  { title: 'FUNCTION', min: 12 },
  { title: 'HANDLERS', min: 8 },
  { title: 'CALLERS', min: 8 },
  { title: 'CALLS/S', align: 'right' },
  { title: 'P50', align: 'right' },
  { title: 'P99', align: 'right' },
  { title: 'FAILED', align: 'right' },
]

export const GROUP_COLUMNS: readonly TableColumn[] = [
  { title: 'GROUP', min: 12 },
  { title: 'KIND' },
  { title: 'STATE' },
  { title: 'LEADER', min: 10 },
  { title: 'TERM', align: 'right' },
  { title: 'VOTERS UP', align: 'right' },
  { title: 'MAY LOSE', align: 'right' },
]

export const COLLECTION_COLUMNS: readonly TableColumn[] = [
  { title: 'COLLECTION', min: 12 },
  { title: 'KIND' },
  { title: 'SIZE', align: 'right' },
  { title: 'MEMORY', align: 'right' },
  { title: 'VERSION', align: 'right' },
  { title: 'COPIES', align: 'right' },
  { title: 'STATE' },
  { title: 'ACTIVITY', min: 8 },
  { title: 'OPTIONS', min: 8 },
]

/** Summarizes the network in one line: the numbers of nodes, of groups and streams with problems, and of warnings. */
export function headline({ nodes, groups, streams, functions, warnings }: Overview, paint: Paint): string {
  const listed = nodes.filter(({ isVisitor }) => !isVisitor)
  const members = listed.filter(({ isClient }) => isClient !== true)
  const gone = members.filter(({ status }) => status === 'unreachable').length
  const { stopped = [], failed = [], full = [], 'at-risk': risky = [] } = Object.groupBy(groups, ({ health }) => health)
  const unchecked = groups.filter(({ isUnchecked }) => isUnchecked)
  const dropping = streams.filter(isDropping).length
  const failing = functions.filter(isFailing).length
  const parts = [
    plural(members.length - gone, 'node') + (gone > 0 ? ' up' : ''),
    listed.length > members.length && plural(listed.length - members.length, 'client'),
    gone > 0 && paint('red', `${gone} unreachable`),
    ...Object.entries({ stopped, failed, full, unchecked }).map(
      ([state, { length }]) => length > 0 && paint('red', `${plural(length, 'group')} ${state}`),
    ),
    risky.length > 0 && paint('yellow', `${plural(risky.length, 'group')} at risk`),
    dropping > 0 && paint('red', `${plural(dropping, 'stream')} dropping`),
    failing > 0 && paint('red', `${plural(failing, 'function')} failing`),
    warnings.length > 0 && paint('yellow', `${plural(warnings.length, 'warning')} in the last hour`),
  ]
  return parts.filter((part) => part !== false).join(' · ')
}

export function nodeRows(overview: Overview): readonly Row[] {
  return overview.nodes
    .filter(({ isVisitor }) => !isVisitor)
    .toSorted((a, b) => Number(a.isClient === true) - Number(b.isClient === true))
    .map((node) => {
      const { name, status, startedAt, rtt, version } = node
      const up = status === 'unreachable' ? '-' : formatDuration(Date.now() - startedAt)
      return [sanitize(name), stateOf(node), up, formatLatency(rtt), sanitize(version ?? '-'), offersOf(node, overview)]
    })
}

function stateOf({ status, unreachableSince, problem }: NodeState): Cell {
  if (status === 'up') return { text: 'up', colour: 'green' }
  if (unreachableSince !== undefined) return { text: `unreachable for ${formatDuration(Date.now() - unreachableSince)}`, colour: 'red' }
  return {
    text: problem?.code === 'ERR_NOT_SERVED' ? 'sends no report' : 'no answer',
    colour: problem?.code === 'ERR_NOT_SERVED' ? 'gray' : 'yellow',
  }
}

/** Lists the groups that a node leads or votes in, the streams that it produces, the functions it serves, and its replicas. */
function offersOf({ peerId }: NodeState, { groups, streams, functions, clients }: Overview): string {
  const led = groups.filter(({ leader }) => leader === peerId).map(nameOrId)
  const produced = streams.filter(({ producers }) => producers.some((end) => end.peerId === peerId)).map(nameOrId)
  const joined = groups
    .filter(({ leader, members }) => leader !== peerId && members.some((member) => member.peerId === peerId && member.standing === 'voter'))
    .map(nameOrId)
  const served = functions.filter(({ handlers }) => handlers.some((end) => end.peerId === peerId)).map(functionTitle)
  const serves = served.length === 0 ? [] : [sanitize(formatList(served))]
  const parts = Object.entries({ leads: led, 'votes in': joined, sends: produced, serves }).filter(([, names]) => names.length > 0)
  const used = clients.filter((client) => client.peerId === peerId).map((client) => sanitize(describeClient(client)))
  return [...parts.map(([does, names]) => `${does} ${names.join(', ')}`), ...used].join('; ')
}

export function streamRows({ streams }: Overview): readonly Row[] {
  return streams.map((stream) => {
    const { producers, consumers, rate, total } = stream
    const queued = Math.max(0, ...producers.map((end) => end.queued), ...consumers.map((end) => end.queued))
    return [
      nameOrId(stream),
      endsOf(producers),
      endsOf(consumers),
      rate === undefined ? '-' : formatCount(rate.items),
      rate === undefined ? '-' : formatBytes(rate.bytes),
      formatCount(queued),
      { text: formatCount(total?.dropped ?? 0), ...(isDropping(stream) && { colour: 'red' }) },
    ]
  })
}

export function functionRows({ functions }: Overview): readonly Row[] {
  return functions.map((state) => {
    const { handlers, callers, rate, total, latency } = state
    return [
      sanitize(functionTitle(state)),
      { text: endsOf(handlers), ...(handlers.length === 0 && { colour: 'red' }) },
      callers.length === 0 && state.mayHaveOtherCallers ? 'unknown' : endsOf(callers),
      rate === undefined ? '-' : formatCount(rate.calls),
      formatLatency(latency?.p50),
      formatLatency(latency?.p99),
      { text: total === undefined ? '-' : formatCount(total.failed), ...(isFailing(state) && { colour: 'red' }) },
    ]
  })
}

export function groupRows({ groups, nodes }: Overview): readonly Row[] {
  return groups.map((group) => {
    const { kind, health, leader, term, voters, mayLose } = group
    const colour = HEALTH_COLOURS[health]
    const isKnown = health !== 'unknown' && group.members.length + term > 0
    return [
      nameOrId(group),
      sanitize(kind),
      { text: group.conflict !== undefined ? 'conflict' : health === 'at-risk' ? 'at risk' : health, colour },
      leader === undefined ? { text: 'none', colour: 'red' } : nameIn(nodes, leader),
      isKnown ? String(term) : '-',
      isKnown ? `${voters.up} of ${voters.total}` : '-',
      isKnown ? { text: mayLose < 0 ? `${-mayLose} missing` : `${mayLose} more`, colour } : '-',
    ]
  })
}

export function collectionRows({ collections, groups }: Overview): readonly Row[] {
  return collections.map((collection) => {
    const { kind, size, bytes, version, replicas, definition, strangers, group, displaced } = collection
    const health = groups.find(({ id }) => id === group)?.health ?? 'unknown'
    const state = health === 'at-risk' ? 'at risk' : health
    const options = [
      ...(collection.database === undefined ? [] : [`database ${nameOrId(collection.database)}`]),
      // Backups and logs name such a database or standalone collection by the id of its group.
      ...(collection.database === undefined && collection.name === undefined ? [`group ${nameOrId({ name: undefined, id: group })}`] : []),
      ...flat(definition.options),
      ...(definition.hasSecret ? ['secret'] : []),
      ...(definition.validators > 0 ? ['tickets'] : []),
      ...(strangers.length > 0 ? ['defined differently on other nodes'] : []),
    ]
    return [
      nameOrId(collection),
      sanitize(kind),
      formatCount(size),
      bytes === undefined ? '-' : formatBytes(bytes),
      String(version),
      String(replicas.length),
      { text: displaced === undefined ? state : `${state}, ${formatCount(displaced.count)} displaced`, colour: HEALTH_COLOURS[health] },
      activityOf(collection),
      { text: sanitize(options.join(', ')), ...(strangers.length > 0 && { colour: 'yellow' }) },
    ]
  })
}

/** Flattens options into `name value` strings, including those nested in `consensus` and `sync`. */
function flat(options: object, prefix = ''): readonly string[] {
  return Object.entries(options).flatMap(([name, value]) =>
    typeof value === 'object'
      ? flat(value as object, name === 'retention' || name === 'backoff' ? `${name}.` : '')
      : `${prefix}${name} ${value}`,
  )
}

/** Returns the name of a group, stream or collection. If no node reports the name, returns a prefix of the id. */
export function nameOrId({ name, id }: Pick<GroupState, 'name'> & { readonly id: string }): string {
  return name === undefined ? id.slice(0, 10) : sanitize(name)
}

export function nameIn(nodes: readonly NodeState[], peer: PeerId): string {
  return sanitize(nodes.find(({ peerId }) => peerId === peer)?.name ?? shortPeer(peer))
}

/** Finds a node by its name, its label or the end of its peer id. Throws `ERR_NOT_FOUND` unless exactly one matches. */
export function nodeCalled(name: string, { nodes }: Overview): PeerId {
  const found = nodes.filter(
    (node) => node.name === name || node.label === name || (name.length >= 4 && node.peerId.endsWith(name.replace('…', ''))),
  )
  const [first, ...others] = found
  if (first !== undefined && others.length === 0) return first.peerId
  const known = nodes.map((node) => node.name)
  const problem = first === undefined ? `there is no node ${quoted(name)}` : `${found.length} nodes are called ${quoted(name)}`
  throw new MosaikError('ERR_NOT_FOUND', problem + suggestNames(name, known))
}

function endsOf(ends: readonly { readonly name: string }[]): string {
  const [first] = ends
  return first === undefined ? 'nobody' : ends.length === 1 ? sanitize(first.name) : `${sanitize(first.name)} and ${ends.length - 1} more`
}
