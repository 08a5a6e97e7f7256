import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { useArmed } from '../writes.tsx'

interface ConfirmationProps {
  readonly question: string
  /** The names of what is removed. */
  readonly names: readonly string[]
  /** Describes what is removed besides `names`. */
  readonly others?: string | undefined
  readonly onKeep: () => void
  readonly onRemove: () => void
}

/**
 * Asks before a removal. It goes below the button that has opened it, and ignores clicks at first, so that a double
 * click cannot answer it.
 */
export function Confirmation({ question, names, others, onKeep, onRemove }: ConfirmationProps): VNode {
  const isArmed = useArmed()
  const keep = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => keep.current?.focus(), [])
  return (
    <div class="confirmation" role="alertdialog" aria-label={question}>
      <b>{question}</b>
      <ul>
        {names.map((name) => (
          <li>{name}</li>
        ))}
      </ul>
      {others !== undefined && <p>{others}</p>}
      <div class="tools">
        <button class="bad" disabled={!isArmed} onClick={onRemove}>
          Yes, remove
        </button>
        <button ref={keep} onClick={onKeep}>
          Keep
        </button>
      </div>
    </div>
  )
}
