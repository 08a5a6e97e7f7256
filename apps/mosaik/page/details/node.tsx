import type { VNode } from 'preact'
import type { NodeReport } from '@mosaik/inspect'
import type { PageFunction, PageNode, PageState } from '../../src/ui/types.ts'
import { formatBytes, formatCount, formatDuration, formatLatency } from '../../src/terminal/units.ts'
import { NodeStatusLabel } from '../lists.tsx'
import { useFetch } from '../live.ts'
import { DetailsLink, displayName, HealthLabel } from '../parts.tsx'
import { TimelineList } from '../timeline.tsx'
import { ClientTable } from './clients.tsx'
import { Cause, FactList, Sheet } from './sheet.tsx'

export function NodeDetails({ node, page }: { readonly node: PageNode; readonly page: PageState }): VNode {
  const { peerId, name, version, mosaik, startedAt, rtt, problem, status } = node
  const { now, groups, streams } = page
  const report = useFetch<NodeReport>(`api/node?id=${peerId}`, now)
  const joined = groups.flatMap((group) => group.members.filter((member) => member.peerId === peerId).map((member) => ({ group, member })))
  const flows = streams.filter(({ producers, consumers }) => [...producers, ...consumers].some((end) => end.peerId === peerId))
  return (
    <Sheet kind="node" title={name} state={<NodeStatusLabel node={node} now={now} />}>
      <Cause page={page} kind="node" id={peerId} />
      <FactList
        facts={{
          'Running for': status === 'unreachable' ? undefined : formatDuration(now - startedAt),
          'Round trip': rtt === undefined ? undefined : formatLatency(rtt),
          Version: version,
          Mosaik: mosaik,
          Platform: report?.node.platform,
          Links: report && formatCount(report.links.length),
          Disks: report?.disks.map(({ free, size }) => `${formatBytes(free)} free of ${formatBytes(size)}`).join(', ') || undefined,
          Problem: problem?.message,
          'Peer id': <code>{peerId}</code>,
        }}
      />
      {joined.length > 0 && (
        <>
          <h3>Groups</h3>
          <ul class="plain">
            {joined.map(({ group, member }) => (
              <li key={group.id}>
                <DetailsLink kind="group" id={group.id}>
                  {displayName(group)}
                </DetailsLink>
                <span>{member.isLeader ? 'leads' : member.standing}</span>
                <HealthLabel group={group} />
              </li>
            ))}
          </ul>
        </>
      )}
      {flows.length > 0 && (
        <>
          <h3>Streams</h3>
          <ul class="plain">
            {flows.map((stream) => (
              <li key={stream.id}>
                <DetailsLink kind="stream" id={stream.id}>
                  {displayName(stream)}
                </DetailsLink>
                <span>{stream.producers.some((end) => end.peerId === peerId) ? 'sends' : 'receives'}</span>
                <span>{stream.rate === undefined ? '' : `${formatCount(stream.rate.items)}/s`}</span>
              </li>
            ))}
          </ul>
        </>
      )}
      <ClientTable clients={page.clients.filter((client) => client.peerId === peerId || client.replica?.peerId === peerId)} />
      <NodeFunctions peerId={peerId} functions={page.functions} />
      <h3>Timeline</h3>
      <TimelineList events={page.timeline.filter(({ nodes }) => nodes.some((each) => each.peerId === peerId))} now={now} />
    </Sheet>
  )
}

const MAX_FUNCTIONS = 50

/** Lists the functions that a node serves or calls, each with the node's own rate. */
function NodeFunctions({ peerId, functions }: { readonly peerId: string; readonly functions: readonly PageFunction[] }): VNode | null {
  const rows = functions.flatMap(({ id, title, handlers, callers }) =>
    Object.entries({ serves: handlers, calls: callers }).flatMap(([role, ends]) =>
      ends.filter((end) => end.peerId === peerId).map(({ rate }) => ({ id, title, role, rate })),
    ),
  )
  if (rows.length === 0) return null
  return (
    <>
      <h3>Functions</h3>
      <ul class="plain">
        {rows.slice(0, MAX_FUNCTIONS).map(({ id, title, role, rate }) => (
          <li key={role + id}>
            <DetailsLink kind="function" id={id}>
              {title}
            </DetailsLink>
            <span>{role}</span>
            <span>{rate === undefined ? '' : `${formatCount(rate.calls)}/s`}</span>
          </li>
        ))}
      </ul>
      {rows.length > MAX_FUNCTIONS && <p class="empty">{rows.length - MAX_FUNCTIONS} more.</p>}
    </>
  )
}
