import type { VNode } from 'preact'
import type { NodeReport } from '@mosaik/inspect'
import type { PageNode, Picture } from '../../src/ui/types.ts'
import { bytes, count, duration, latency } from '../../src/terminal/units.ts'
import { NodeStatus } from '../lists.tsx'
import { useAnswer } from '../live.ts'
import { HEALTH, Link, State, titleOf } from '../parts.tsx'
import { Timeline } from '../timeline.tsx'
import { Cause, Facts, Sheet } from './sheet.tsx'

export function NodeDetails({ node, picture }: { readonly node: PageNode; readonly picture: Picture }): VNode {
  const { peerId, name, version, mosaik, startedAt, rtt, problem, status } = node
  const { now, groups, streams } = picture
  const report = useAnswer<NodeReport>(`api/node?id=${peerId}`, now)
  const joined = groups.flatMap((group) => group.members.filter((member) => member.peerId === peerId).map((member) => ({ group, member })))
  const flows = streams.filter(({ producers, consumers }) => [...producers, ...consumers].some((end) => end.peerId === peerId))
  return (
    <Sheet kind="node" title={name} state={<NodeStatus node={node} now={now} />}>
      <Cause picture={picture} kind="node" id={peerId} />
      <Facts
        facts={{
          'Running for': status === 'unreachable' ? undefined : duration(now - startedAt),
          'Round trip': rtt === undefined ? undefined : latency(rtt),
          Version: version,
          Mosaik: mosaik,
          Platform: report?.node.platform,
          Links: report && count(report.links.length),
          Disks: report?.disks.map(({ free, size }) => `${bytes(free)} free of ${bytes(size)}`).join(', ') || undefined,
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
                <Link kind="group" id={group.id}>
                  {titleOf(group)}
                </Link>
                <span>{member.isLeader ? 'leads' : member.standing}</span>
                <State tone={HEALTH[group.health].tone}>{HEALTH[group.health].text}</State>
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
                <Link kind="stream" id={stream.id}>
                  {titleOf(stream)}
                </Link>
                <span>{stream.producers.some((end) => end.peerId === peerId) ? 'sends' : 'receives'}</span>
                <span>{stream.rate === undefined ? '' : `${count(stream.rate.items)}/s`}</span>
              </li>
            ))}
          </ul>
        </>
      )}
      <h3>Timeline</h3>
      <Timeline events={picture.timeline.filter(({ nodes }) => nodes.some((each) => each.peerId === peerId))} now={now} />
    </Sheet>
  )
}
