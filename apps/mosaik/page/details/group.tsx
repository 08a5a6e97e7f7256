import type { VNode } from 'preact'
import { describeEntries, describeRules, urgentAdvice } from '../../src/monitor/advice.ts'
import type { GroupState, MemberState } from '../../src/monitor/index.ts'
import { withNames } from '../../src/monitor/observed-node.ts'
import type { PageState } from '../../src/ui/types.ts'
import { formatCount } from '../../src/terminal/units.ts'
import { groupStatus } from '../health.ts'
import { DetailsLink, displayName, HealthLabel, StatusLabel, Unreachable } from '../parts.tsx'
import { TimelineList } from '../timeline.tsx'
import { usageFacts } from '../usage.tsx'
import { ClientTable } from './clients.tsx'
import { FactList, Sheet } from './sheet.tsx'

const MOST = 100

export function GroupDetails({ group, page }: { readonly group: GroupState; readonly page: PageState }): VNode {
  const { id, kind, term, voters, members, missing } = group
  const { tone } = groupStatus(group)
  const advice = urgentAdvice(group, page.now)
  const rules = describeRules(group)
  const collection = page.collections.find((each) => each.group === id && each.database === undefined)
  const database = page.databases.find((each) => each.group === id)
  return (
    <Sheet kind={kind === 'group' ? 'group' : `group of a ${kind}`} title={displayName(group)} state={<HealthLabel group={group} />}>
      {advice.length > 0 && (
        <ul class={`cause ${tone === 'bad' ? 'critical' : ''}`}>
          {advice.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
      <FactList
        facts={{
          'May lose': marginOf(group),
          Voters: voters.total === 0 ? undefined : `${voters.up} of ${voters.total} up, ${voters.needed} needed`,
          Term: formatCount(term),
          Entries: describeEntries(group).replace(' entries', ''),
          Rules: rules,
          Contents: collection && (
            <DetailsLink kind="collection" id={id}>
              {formatCount(collection.size)} {collection.size === 1 ? 'entry' : 'entries'}
            </DetailsLink>
          ),
          ...(database && usageFacts(database)),
          Waiting: missing && (
            <details>
              <summary>What a member reports</summary>
              {withNames(missing, members)}
            </details>
          ),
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
              <td class="party">
                <DetailsLink kind="node" id={member.peerId}>
                  {member.name}
                </DetailsLink>
                {member.zone !== undefined && <p class="note">zone {member.zone}</p>}
                {rules !== undefined && <p class="note">rules {member.rulesVersion ?? 'unknown'}</p>}
              </td>
              <td>
                {roleOf(member, page.now)}
                {member.reason !== undefined && <p class="note">{member.reason}</p>}
              </td>
              <td class="number">{member.lag === undefined ? '–' : formatCount(member.lag)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {members.length > MOST && <p class="empty">{members.length - MOST} more.</p>}
      <ClientTable clients={page.clients.filter((client) => client.group === id)} />
      <h3>Timeline</h3>
      <TimelineList events={page.timeline.filter(({ groups }) => groups.some((each) => each.id === id))} now={page.now} />
    </Sheet>
  )
}

function marginOf({ health, voters, mayLose }: GroupState): string | undefined {
  if (voters.total === 0) return undefined
  if (mayLose < 0) return `nobody: ${-mayLose} must come back`
  if (health === 'stopped') return 'nobody: it has stopped'
  return mayLose === 0 ? 'nobody' : `${mayLose} more`
}

function roleOf({ standing, isLeader, isReachable, missingSince }: MemberState, now: number): VNode {
  if (!isReachable) return <Unreachable ms={missingSince === undefined ? undefined : now - missingSince} />
  if (isLeader) return <StatusLabel tone="good">leader</StatusLabel>
  if (standing === 'apart') return <StatusLabel tone="warn">not connected to the leader</StatusLabel>
  return <StatusLabel tone={standing === 'voter' ? 'good' : 'quiet'}>{standing}</StatusLabel>
}
