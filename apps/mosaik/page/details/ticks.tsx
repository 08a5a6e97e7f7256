import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { plural } from '../../src/terminal/units.ts'
import { Button } from '../button.tsx'
import { inlineText } from '../json.ts'
import { useWriter } from '../writes.tsx'
import { Confirmation } from './confirmation.tsx'
import type { EntryFields } from './edit-plan.ts'
import { entryOf } from './editor.tsx'
import type { Row } from './opened-entry.ts'
import type { Target } from './target.ts'

export interface Ticks {
  /** The ticked entries by their keys, as they were when ticked. The server removes only those that are unchanged. */
  readonly chosen: ReadonlyMap<string, EntryFields>
  readonly toggle: (key: string, row: Row) => void
  /** The button that removes them, if there are any. */
  readonly button: ComponentChildren
  /** The question that the button has opened. */
  readonly question: ComponentChildren
  readonly problem: string
}

/** Lets the user tick entries, and remove them together. */
export function useTicks({ group, name }: Target, fields: readonly string[]): Ticks {
  const [chosen, choose] = useState<Ticks['chosen']>(new Map())
  const [isAsking, setAsking] = useState(false)
  const { isPending, problem, send } = useWriter()
  const toggle = (key: string, row: Row): void => {
    const others = [...chosen].filter(([each]) => each !== key)
    choose(new Map(chosen.has(key) ? others : [...others, [key, entryOf(fields, row)]]))
    setAsking(false)
  }
  const count = plural(chosen.size, 'entry', 'entries')
  const remove = (): void => {
    send({ path: 'api/edit', body: { group, old: [...chosen.values()] }, title: `Removing ${count} from ${name}` })
    choose(new Map())
    setAsking(false)
  }
  const button = chosen.size > 0 && (
    <Button isBlocked={isAsking || isPending} onClick={() => setAsking(true)}>
      Remove {chosen.size}
    </Button>
  )
  const question = isAsking && (
    <Confirmation
      question={`Remove ${count} from ${name} for good?`}
      names={Array.from(chosen.keys(), inlineText)}
      onKeep={() => setAsking(false)}
      onRemove={remove}
    />
  )
  return { chosen, toggle, button, question, problem }
}
