import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { useArmed } from '../writes.tsx'

interface QuestionProps {
  readonly question: string
  /** The buttons that go on with the action. */
  readonly answers: readonly { readonly label: string; readonly look?: string; readonly onChoose: () => void }[]
  /** The label of the button that does not. It has the focus at first, and Esc does the same. */
  readonly refusal: string
  readonly onRefuse: () => void
  readonly children?: ComponentChildren
}

/** Asks before a write. It goes below the button that has opened it, and ignores clicks at first, so that a double click cannot answer it. */
export function Question({ question, answers, refusal, onRefuse, children }: QuestionProps): VNode {
  const isArmed = useArmed()
  const refuse = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== 'Escape') return
      event.stopPropagation()
      refuse.current?.click()
    }
    refuse.current?.focus()
    addEventListener('keydown', onKey, { capture: true })
    return () => removeEventListener('keydown', onKey, { capture: true })
  }, [])
  return (
    <div class="confirmation" role="alertdialog" aria-label={question}>
      <b>{question}</b>
      {children}
      <div class="tools">
        {answers.map(({ label, look, onChoose }) => (
          <button key={label} type="button" class={look} disabled={!isArmed} onClick={onChoose}>
            {label}
          </button>
        ))}
        <button type="button" ref={refuse} onClick={onRefuse}>
          {refusal}
        </button>
      </div>
    </div>
  )
}

interface ConfirmationProps {
  readonly question: string
  /** The names of what is removed, unless the question has them. */
  readonly names?: readonly string[]
  /** Describes what is removed besides `names`. */
  readonly others?: string | undefined
  readonly onKeep: () => void
  readonly onRemove: () => void
}

/** Asks before a removal. */
export function Confirmation({ question, names, others, onKeep, onRemove }: ConfirmationProps): VNode {
  return (
    <Question question={question} answers={[{ label: 'Yes, remove', look: 'bad', onChoose: onRemove }]} refusal="Keep" onRefuse={onKeep}>
      {names !== undefined && (
        <ul>
          {names.map((name) => (
            <li>{name}</li>
          ))}
        </ul>
      )}
      {others !== undefined && <p>{others}</p>}
    </Question>
  )
}
