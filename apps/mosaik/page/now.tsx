import type { VNode } from 'preact'
import type { Alert } from '../src/monitor/alerts.ts'
import type { PageState } from '../src/ui/types.ts'
import { formatDuration } from '../src/terminal/units.ts'
import { isDown } from './health.ts'
import { allClearText, noticesOf } from './notices.ts'
import { Rates } from './rates.tsx'
import { DetailsLink } from './parts.tsx'
import { TimelineList } from './timeline.tsx'

interface NowProps {
  readonly page: PageState
  /** Whether the server has stopped sending new data. */
  readonly isOld: boolean
}

/** The id of the card that the header's count leads to: the notices if there are any, and otherwise the logged warnings. */
const WARNINGS = 'warnings'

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
    <section class="card notices" id={notices.length > 0 ? WARNINGS : undefined} aria-live="polite">
      <h2>Needs attention</h2>
      {isDeserted && (
        <p class="cause critical">
          Start the network's nodes, or check its name, its addresses and its secret. No node of this network answers. If the nodes run, a
          wrong or missing network secret is a likely cause, and the log of <code>mosaik ui</code> then says so.
        </p>
      )}
      {isOld && <p class="empty">This may have changed, because the data is old.</p>}
      {notices.length === 0 && !isDeserted && !isOld && <p class="well">{allClearText(page)}</p>}
      <ul>
        {notices.map(({ severity, about, title, text }, i) => (
          <li key={keyOf(notices, i)} class={severity}>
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

/** Identifies a notice while its text changes. A node can have several notices. */
function keyOf(notices: readonly Alert[], index: number): string {
  const subjects = notices.slice(0, index + 1).map(({ about }) => about.kind + about.id)
  const subject = subjects.at(-1)
  return `${subject} ${subjects.filter((each) => each === subject).length}`
}

/** Shows the most severe notice in one line, above the details that take the place of the list of notices. */
export function FirstNotice({ page }: { readonly page: PageState }): VNode | null {
  const [first, ...others] = noticesOf(page)
  if (first === undefined) return null
  return (
    <a class={`first-notice ${first.severity}`} href={`#/${WARNINGS}`}>
      <b>{first.title}</b>
      {others.length > 0 && <span>and {others.length} more</span>}
    </a>
  )
}

function Warnings({ page }: { readonly page: PageState }): VNode {
  const { warnings, now, omitted } = page
  return (
    <section class="card" id={noticesOf(page).length > 0 ? undefined : WARNINGS}>
      <h2>
        Logged in the last hour <small>{warnings.length + omitted.warnings}</small>
      </h2>
      {warnings.length === 0 && <p class="empty">No node has logged a warning.</p>}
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
