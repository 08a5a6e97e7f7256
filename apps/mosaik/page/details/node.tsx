import type { VNode } from 'preact'
import type { NodeReport } from '@mosaik/inspect'
import type { PageNode, PageState } from '../../src/ui/types.ts'
import { formatBytes, formatCount, formatDuration, formatLatency } from '../../src/terminal/units.ts'
import { NodeStatusLabel } from '../lists.tsx'
import { useFetch } from '../live.ts'
import { DetailsLink, displayName, HEALTH, StatusLabel } from '../parts.tsx'
import { TimelineList } from '../timeline.tsx'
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
                <StatusLabel tone={HEALTH[group.health].tone}>{HEALTH[group.health].text}</StatusLabel>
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
      <h3>Timeline</h3>
      <TimelineList events={page.timeline.filter(({ nodes }) => nodes.some((each) => each.peerId === peerId))} now={now} />
    </Sheet>
  )
}
