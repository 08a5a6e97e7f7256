/** Asks before an editor with changes is closed, by whatever means. */
import { useLayoutEffect } from 'preact/hooks'

/** A panel has at most one editor for a new entry, and one for an existing entry. */
export type EditorRole = 'new' | 'opened'

/** What each editor with changes is about, such as `ETH in prices`. */
const unsaved = new Map<EditorRole, string>()

/** Guards an editor for as long as it has changes. `subject` names them in the question, and is undefined without any. */
export function useUnsaved(role: EditorRole, subject: string | undefined): void {
  useLayoutEffect(() => {
    if (subject === undefined) return undefined
    const askFirst = (event: BeforeUnloadEvent): void => event.preventDefault()
    unsaved.set(role, subject)
    addEventListener('beforeunload', askFirst)
    return () => {
      unsaved.delete(role)
      removeEventListener('beforeunload', askFirst)
    }
  }, [role, subject])
}

/** Returns whether an editor, or by default all editors, may be closed. It asks the user if that would lose changes. */
export function mayDiscard(role?: EditorRole): boolean {
  const subjects = [...unsaved].filter(([each]) => role === undefined || each === role).map(([, subject]) => subject)
  return subjects.length === 0 || confirm(`Discard your changes to ${subjects.join(' and ')}?`)
}
