import type { VNode } from 'preact'
import type { PageState } from '../src/ui/types.ts'
import { formatDuration } from '../src/terminal/units.ts'
import { isDown } from './health.ts'
import { noticesOf } from './notices.ts'
import { Rates } from './rates.tsx'
import { DetailsLink } from './parts.tsx'
import { TimelineList } from './timeline.tsx'

interface NowProps {
  readonly page: PageState
  /** Whether the server has stopped sending new data. */
  readonly isOld: boolean
}

/** The side panel while nothing is selected: alerts, the timeline, stream rates and warnings. */
export function Now({ page, isOld }: NowProps): VNode {
  return (
    <>
      <Notices page={page} isOld={isOld} />
      <section class="card" id="timeline">
        <h2>Timeline</h2>
        <TimelineList events={page.timeline} now={page.now} />
      </section>
      {page.streams.length > 0 && (
        <section class="card">
          <h2>Items per second</h2>
          <Rates path="api/trend" now={page.now} />
        </section>
      )}
      {page.functions.length > 0 && (
        <section class="card">
          <h2>Calls per second</h2>
          <Rates path="api/trend?function=" now={page.now} />
        </section>
      )}
      <Warnings page={page} />
    </>
  )
}

function Notices({ page, isOld }: NowProps): VNode {
  const notices = noticesOf(page)
  const isDeserted = page.nodes.every(isDown)
  return (
    <section class="card notices" aria-live="polite">
      <h2>Needs attention</h2>
      {isDeserted && <p class="cause critical">No node of this network answers.</p>}
      {isOld && <p class="empty">This may have changed, because the data is old.</p>}
      {notices.length === 0 && !isDeserted && !isOld && (
        <p class="well">Nothing. Every group may lose a member, no stream loses items, no function is failing, and no job has failed.</p>
      )}
      <ul>
        {notices.map(({ severity, about, title, text }) => (
          <li key={about.kind + about.id} class={severity}>
            <DetailsLink kind={about.kind} id={about.id}>
              {title}
            </DetailsLink>
            <p>{text}</p>
          </li>
        ))}
      </ul>
    </section>
  )
}

function Warnings({ page: { warnings, now, omitted } }: { readonly page: PageState }): VNode {
  return (
    <section class="card" id="warnings">
      <h2>
        Warnings of the last hour <small>{warnings.length + omitted.warnings}</small>
      </h2>
      {warnings.length === 0 && <p class="empty">None.</p>}
      <ul class="log">
        {warnings.map(({ peerId, name, text, lastAt, count, level }) => (
          <li key={peerId + text} class={level}>
            <p>{text}</p>
            <small>
              <DetailsLink kind="node" id={peerId}>
                {name}
              </DetailsLink>
              {` · ${formatDuration(now - lastAt)} ago${count > 1 ? ` · ${count} times` : ''}`}
            </small>
          </li>
        ))}
      </ul>
    </section>
  )
}
