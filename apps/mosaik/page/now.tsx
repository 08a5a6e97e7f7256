import type { VNode } from 'preact'
import type { Picture } from '../src/ui/types.ts'
import { duration } from '../src/terminal/units.ts'
import { Rates } from './rates.tsx'
import { Link } from './parts.tsx'
import { Timeline } from './timeline.tsx'

/** What stands beside the map while nothing is chosen: what needs attention, what happened, how much flows, and what was logged. */
export function Now({ picture }: { readonly picture: Picture }): VNode {
  return (
    <>
      <Notices notices={picture.notices} />
      <section class="card" id="timeline">
        <h2>Timeline</h2>
        <Timeline events={picture.timeline} now={picture.now} />
      </section>
      {picture.streams.length > 0 && (
        <section class="card">
          <h2>Items per second</h2>
          <Rates path="api/trend" now={picture.now} />
        </section>
      )}
      <Warnings picture={picture} />
    </>
  )
}

export function Notices({ notices }: Pick<Picture, 'notices'>): VNode {
  return (
    <section class="card notices" aria-live="polite">
      <h2>Needs attention</h2>
      {notices.length === 0 && <p class="well">Nothing. Every group may lose a member, and no stream loses items.</p>}
      <ul>
        {notices.map(({ severity, about, title, text }) => (
          <li key={about.kind + about.id} class={severity}>
            <Link kind={about.kind} id={about.id}>
              {title}
            </Link>
            <p>{text}</p>
          </li>
        ))}
      </ul>
    </section>
  )
}

function Warnings({ picture: { warnings, now, omitted } }: { readonly picture: Picture }): VNode {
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
              <Link kind="node" id={peerId}>
                {name}
              </Link>
              {` · ${duration(now - lastAt)} ago${count > 1 ? ` · ${count} times` : ''}`}
            </small>
          </li>
        ))}
      </ul>
    </section>
  )
}
