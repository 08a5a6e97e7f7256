import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { PageState } from '../src/ui/types.ts'
import { formatDuration } from '../src/terminal/units.ts'
import type { Tone } from './health.ts'

const FIRST = 8

const TONES: Readonly<Record<PageState['timeline'][number]['type'], Tone | 'lead'>> = {
  joined: 'good',
  returned: 'good',
  merged: 'good',
  left: 'quiet',
  elected: 'lead',
  founded: 'warn',
  recovered: 'warn',
  lost: 'bad',
}

/** Lists events, the latest first. A long list is collapsed at first. `now` is the server's time. */
export function TimelineList({ events, now }: { readonly events: PageState['timeline']; readonly now: number }): VNode {
  const [isWhole, setWhole] = useState(false)
  const shown = isWhole ? events : events.slice(0, FIRST)
  if (events.length === 0) return <p class="empty">No events have been reported.</p>
  return (
    <>
      <ol class="timeline">
        {shown.map(({ at, type, text }) => (
          <li class={TONES[type]}>
            <i class="dot" />
            <span>{text}</span>
            <time dateTime={new Date(at).toISOString()} title={new Date(at).toLocaleString()}>
              {formatDuration(now - at)} ago
            </time>
          </li>
        ))}
      </ol>
      {shown.length < events.length && (
        <button class="more" onClick={() => setWhole(true)}>
          Show all {events.length}
        </button>
      )}
    </>
  )
}
