import type { ComponentChildren, VNode } from 'preact'
import { troubleOfClient } from '../src/monitor/clients.ts'
import type { PageState } from '../src/ui/types.ts'
import { groupStatus, isDown, type Tone } from './health.ts'
import { noticesOf } from './notices.ts'
import { HOME, hrefOf } from './route.ts'

/** The top bar, which summarizes the network in one line. */
export function Headline({ page, children }: { readonly page: PageState; readonly children: ComponentChildren }): VNode {
  const { network, groups, warnings, omitted, canWrite } = page
  const nodes = page.nodes.filter(({ isClient }) => isClient !== true)
  const clients = page.nodes.length - nodes.length
  const troubled = page.clients.find((client) => troubleOfClient(client) !== undefined)
  const up = nodes.filter((node) => !isDown(node)).length
  // Without a running node, the absence of trouble means nothing.
  const calm = up > 0 ? 'good' : 'quiet'
  const notices = noticesOf(page)
  const count = notices.length + warnings.length + omitted.warnings
  const alarm = notices.some(({ severity }) => severity === 'critical') ? 'bad' : 'warn'
  return (
    <header class="top">
      <a class="name" href={HOME}>
        <svg width="18" height="18" viewBox="0 0 18 18" aria-hidden="true">
          <path d="M0 0h8v8H0zM10 0h8v8h-8zM0 10h8v8H0z" />
          <path class="accent" d="M10 10h8v8h-8z" />
        </svg>
        <h1>{network}</h1>
      </a>
      <nav aria-label="State of the network">
        <Figure
          href="#/nodes"
          tone={up < nodes.length || up === 0 ? 'bad' : 'good'}
          value={up < nodes.length ? `${up} of ${nodes.length}` : up}
          text={nodes.length === 1 ? 'node up' : 'nodes up'}
        />
        {clients > 0 && (
          <Figure
            href={troubled ? hrefOf('node', troubled.peerId) : page.clients[0] ? hrefOf('group', page.clients[0].group) : HOME}
            tone={troubled ? 'warn' : 'good'}
            value={clients}
            text={clients === 1 ? 'client' : 'clients'}
          />
        )}
        {(up > 0 || groups.length > 0) && <GroupFigures groups={groups} calm={calm} />}
        <Figure href="#/warnings" tone={count > 0 ? alarm : calm} value={count} text={count === 1 ? 'warning' : 'warnings'} />
      </nav>
      {canWrite && (
        <span class="badge" title="Started with --write">
          can write
        </span>
      )}
      {children}
    </header>
  )
}

/** Counts the groups in each state other than healthy, the worst first. */
function GroupFigures({ groups, calm }: Pick<PageState, 'groups'> & { readonly calm: Tone }): VNode {
  const unwell = groups.map((group) => ({ id: group.id, ...groupStatus(group) })).filter(({ tone }) => tone !== 'good')
  if (unwell.length === 0) return <Figure href="#/groups" tone={calm} value={0} text="groups at risk" />
  const figures = Array.from(
    Map.groupBy(unwell, ({ text }) => text),
    ([text, those]) => {
      const [{ id, tone }] = those as [(typeof unwell)[number]]
      return (
        <Figure
          key={text}
          href={hrefOf('group', id)}
          tone={tone}
          value={those.length}
          text={`${those.length === 1 ? 'group' : 'groups'} ${text}`}
        />
      )
    },
  )
  return <>{figures}</>
}

function Figure({
  href,
  tone,
  value,
  text,
}: {
  readonly href: string
  readonly tone: Tone
  readonly value: string | number
  readonly text: string
}): VNode {
  return (
    <a class={`figure ${tone}`} href={href}>
      <i class="dot" />
      <b>{value}</b> {text}
    </a>
  )
}
