import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { isCut, MAX_TEXT } from '../../src/ui/display.ts'
import { Button } from '../button.tsx'
import { inlineText } from '../json.ts'
import { useLive } from '../live.ts'
import { Value } from './rows.tsx'

function append(before: readonly string[] | undefined, item: unknown): readonly string[] {
  // The server sends truncated JSON as a string.
  const isTruncated = typeof item === 'string' && item.length > MAX_TEXT && isCut(item)
  return [...(before ?? []), isTruncated ? item : JSON.stringify(item)]
}

/**
 * Shows the next ten items of a stream on request. The server becomes an additional consumer until they have arrived.
 */
export function Peek({ id, command }: { readonly id: string; readonly command: string }): VNode {
  const [round, setRound] = useState(0)
  const {
    value: items = [],
    isOver,
    message,
  } = useLive<readonly string[], unknown>(round === 0 ? undefined : `api/items?stream=${id}&round=${round}`, 'item', {
    merge: append,
    isFinite: true,
  })
  return (
    <div class="peek">
      <div class="tools">
        <Button isBlocked={round > 0 && !isOver} onClick={() => setRound(round + 1)}>
          {round === 0 ? 'Look at ten items' : 'Next ten'}
        </Button>
        {round > 0 && !isOver && <span role="status">{items.length} of 10 …</span>}
        {message !== undefined && <span role="alert">{message}</span>}
      </div>
      <ol>
        {items.map((json, i) => (
          <li key={i}>
            <details>
              <summary>{inlineText(json)}</summary>
              <Value json={json} command={command} />
            </details>
          </li>
        ))}
      </ol>
    </div>
  )
}
