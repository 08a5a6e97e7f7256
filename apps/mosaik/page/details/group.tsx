import type { VNode } from 'preact'
import { adviceFor } from '../../src/monitor/advice.ts'
import type { GroupState, MemberState } from '../../src/monitor/index.ts'
import type { Picture } from '../../src/ui/types.ts'
import { count, duration } from '../../src/terminal/units.ts'
import { HEALTH, Link, State, titleOf } from '../parts.tsx'
import { Timeline } from '../timeline.tsx'
import { Facts, Sheet } from './sheet.tsx'

const MOST = 100

export function GroupDetails({ group, picture }: { readonly group: GroupState; readonly picture: Picture }): VNode {
  const { id, kind, health, term, committed, voters, mayLose, members, missing } = group
  const { tone, text } = HEALTH[health]
  const advice = adviceFor(group, picture.now)
  const collection = picture.collections.find((each) => each.group === id)
  return (
    <Sheet kind={kind === 'group' ? 'group' : `group of a ${kind}`} title={titleOf(group)} state={<State tone={tone}>{text}</State>}>
      {advice.length > 0 && (
        <ul class={`cause ${tone === 'bad' ? 'critical' : ''}`}>
          {advice.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
      <Facts
        facts={{
          'May lose': mayLose < 0 ? `nobody: ${-mayLose} must come back` : mayLose === 0 ? 'nobody' : `${mayLose} more`,
          Voters: `${voters.up} of ${voters.total} up, ${voters.needed} needed`,
          Term: count(term),
          Entries: `${count(committed)} committed`,
          Contents: collection && (
            <Link kind="collection" id={id}>
              {count(collection.size)} {collection.size === 1 ? 'entry' : 'entries'}
            </Link>
          ),
          Waiting: missing,
        }}
      />
      <table>
        <thead>
          <tr>
            <th scope="col">Member</th>
            <th scope="col">Role</th>
            <th scope="col" class="number">
              Behind by
            </th>
          </tr>
        </thead>
        <tbody>
          {members.slice(0, MOST).map((member) => (
            <tr key={member.peerId}>
              <td>
                <Link kind="node" id={member.peerId}>
                  {member.name}
                </Link>
              </td>
              <td>{roleOf(member, picture.now)}</td>
              <td class="number">{member.lag === undefined ? '–' : count(member.lag)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {members.length > MOST && <p class="empty">{members.length - MOST} more.</p>}
      <h3>Timeline</h3>
      <Timeline events={picture.timeline.filter(({ groups }) => groups.some((each) => each.id === id))} now={picture.now} />
    </Sheet>
  )
}

function roleOf({ standing, isLeader, isReachable, missingSince }: MemberState, now: number): VNode {
  if (!isReachable)
    return <State tone="bad">{missingSince === undefined ? 'unreachable' : `unreachable for ${duration(now - missingSince)}`}</State>
  if (isLeader) return <State tone="good">leader</State>
  if (standing === 'apart') return <State tone="warn">not connected to the leader</State>
  return <State tone={standing === 'voter' ? 'good' : 'quiet'}>{standing}</State>
}
