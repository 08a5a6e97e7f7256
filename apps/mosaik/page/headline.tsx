import type { ComponentChildren, VNode } from 'preact'
import { isCritical } from '../src/monitor/advice.ts'
import { troubleOfClient } from '../src/monitor/clients.ts'
import type { PageState } from '../src/ui/types.ts'
import { HOME, hrefOf } from './route.ts'
import type { Tone } from './parts.tsx'

/** The top bar, which summarizes the network in one line. */
export function Headline({ page, children }: { readonly page: PageState; readonly children: ComponentChildren }): VNode {
  const { network, groups, warnings, omitted, canWrite } = page
  const nodes = page.nodes.filter(({ isClient }) => isClient !== true)
  const clients = page.nodes.length - nodes.length
  const troubled = page.clients.find((client) => troubleOfClient(client) !== undefined)
  const up = nodes.filter(({ status }) => status !== 'unreachable').length
  const inNeed = groups.filter((group) => group.health === 'at-risk' || isCritical(group))
  const [first] = inNeed
  const isStopped = inNeed.some(isCritical)
  const logged = warnings.length + omitted.warnings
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
          href="#/"
          tone={up < nodes.length ? 'bad' : 'good'}
          value={up < nodes.length ? `${up} of ${nodes.length}` : up}
          text="nodes up"
        />
        {clients > 0 && (
          <Figure
            href={troubled ? hrefOf('node', troubled.peerId) : page.clients[0] ? hrefOf('group', page.clients[0].group) : HOME}
            tone={troubled ? 'warn' : 'good'}
            value={clients}
            text={clients === 1 ? 'client' : 'clients'}
          />
        )}
        <Figure
          href={first === undefined ? HOME : hrefOf('group', first.id)}
          tone={first === undefined ? 'good' : isStopped ? 'bad' : 'warn'}
          value={inNeed.length}
          text={inNeed.length === 1 ? 'group at risk' : 'groups at risk'}
        />
        <Figure href={HOME} tone={logged > 0 ? 'warn' : 'good'} value={logged} text={logged === 1 ? 'warning' : 'warnings'} />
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
