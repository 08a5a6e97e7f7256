/** Sends the page's writes, and keeps each in view until its outcome is known, whatever the user closes meanwhile. */
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { NO_ANSWER, post, RequestError } from './live.ts'

export interface WriteRequest {
  readonly path: string
  readonly body: object
  /** What the write does, such as `Saving ETH in prices`. */
  readonly title: string
  /**
   * Whether an equal request after a lost answer means the same write, which then runs only once. That holds for an
   * editor's draft. It does not hold for a button that can be used again, such as "Retry all".
   */
  readonly isDraft?: boolean
}

export interface Writer {
  readonly isPending: boolean
  /** False while a write is pending, and for the time of a double click after a write has begun or the buttons have appeared. */
  readonly isArmed: boolean
  /** The reason why the latest write has failed, or the empty text. */
  readonly problem: string
  /** Whether the outcome of the latest failed write is unknown, so that a change of the entry may be that write. */
  readonly mayHaveWritten: boolean
  /** Calls `onDone` if the write succeeds while its component is still shown. Does nothing while another write is pending. */
  readonly send: (request: WriteRequest, onDone?: () => void) => void
  readonly refuse: (problem: string) => void
}

interface ListedWrite {
  readonly state: 'pending' | 'done' | 'failed'
  readonly text: string
}

/** The longest time between the clicks of a double click, ms. */
const DOUBLE_CLICK_MS = 600
/** Time for which a write that has succeeded stays listed, ms. */
const DONE_MS = 4_000

/** The writes that `WriteList` shows, by the id of their request. */
const listed = new Map<string, ListedWrite>()
const changes = new EventTarget()

function list(id: string, write: ListedWrite | undefined): void {
  if (write === undefined) listed.delete(id)
  else listed.set(id, write)
  changes.dispatchEvent(new Event('change'))
}

/** Keeps the second click of a double click from pressing a button, because the first may have moved another one under the pointer. */
export function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail <= 1 || !(event.target instanceof Element) || event.target.closest('button') === null) return
  event.preventDefault()
  event.stopPropagation()
}

/** Returns false for the time of a double click after the component has appeared, or `trigger` has changed. */
export function useArmed(trigger?: unknown): boolean {
  const [armed, setArmed] = useState<{ readonly trigger: unknown }>()
  useEffect(() => {
    const timer = setTimeout(() => setArmed({ trigger }), DOUBLE_CLICK_MS)
    return () => clearTimeout(timer)
  }, [trigger])
  return armed !== undefined && armed.trigger === trigger
}

export function useWriter(): Writer {
  const [sent, setSent] = useState(0)
  const [isPending, setPending] = useState(false)
  const [problem, setProblem] = useState('')
  const [mayHaveWritten, setMayHaveWritten] = useState(false)
  const own = useRef({ isShown: true, isPending: false, unanswered: { json: '', id: '' } }).current
  useEffect(
    () => () => {
      own.isShown = false
    },
    [],
  )
  const run = async ({ path, body, title, isDraft = false }: WriteRequest, onDone?: () => void): Promise<void> => {
    const json = JSON.stringify([path, body])
    // The server runs each id once, so it is safe to repeat a request whose answer was lost.
    const id = own.unanswered.json === json ? own.unanswered.id : crypto.getRandomValues(new Uint32Array(4)).join('-')
    list(id, { state: 'pending', text: `${title} is under way, and cannot be cancelled.` })
    const answer = await post(path, { ...body, request: id }).catch((cause: RequestError) => cause)
    own.unanswered = { json: isDraft && answer instanceof RequestError && answer.code === NO_ANSWER ? json : '', id }
    own.isPending = false
    setPending(false)
    if (!(answer instanceof RequestError)) {
      list(id, { state: 'done', text: `${title}: ${answer.summary ?? 'done'}.` })
      setTimeout(() => list(id, undefined), DONE_MS)
      if (own.isShown) onDone?.()
      return
    }
    const isUnknown = answer.code === NO_ANSWER || answer.code === 'ERR_UNKNOWN'
    const text = isUnknown
      ? `${answer.message}. The write may have happened, or may still happen; check before you repeat it.`
      : answer.message
    setProblem(text)
    setMayHaveWritten(isUnknown)
    list(id, isUnknown || !own.isShown ? { state: 'failed', text: `${title}: ${text}` } : undefined)
  }
  const send: Writer['send'] = (request, onDone) => {
    if (own.isPending) return
    own.isPending = true
    setPending(true)
    setProblem('')
    setSent(sent + 1)
    void run(request, onDone)
  }
  return { isPending, isArmed: useArmed(sent) && !isPending, problem, mayHaveWritten, send, refuse: setProblem }
}

/** A `ref` callback that scrolls a new element into view. */
export function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' })
}

export function Problem({ text }: { readonly text: string }): VNode | null {
  if (text === '') return null
  return (
    <p class="problem bad" role="alert" ref={reveal}>
      {text}
    </p>
  )
}

/** Lists the writes that are under way or just done, and the failures that no panel shows or whose outcome is unknown. */
export function WriteList(): VNode {
  const [writes, setWrites] = useState([...listed])
  useEffect(() => {
    const left = new AbortController()
    const askFirst = (event: BeforeUnloadEvent): void => {
      if (listed.values().some(({ state }) => state === 'pending')) event.preventDefault()
    }
    changes.addEventListener('change', () => setWrites([...listed]), { signal: left.signal })
    addEventListener('beforeunload', askFirst, { signal: left.signal })
    return () => left.abort()
  }, [])
  return (
    <ul class="writes" aria-live="polite">
      {writes.map(([id, { state, text }]) => (
        <li key={id} class={state}>
          <span>{text}</span>
          {state === 'failed' && <button onClick={() => list(id, undefined)}>Dismiss</button>}
        </li>
      ))}
    </ul>
  )
}
