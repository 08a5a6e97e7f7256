import { inspect } from 'node:util'
import { MosaikError } from '../check/error.ts'

/** A thrown value as text. Both fields may contain line breaks and other control characters. */
export interface RenderedError {
  /** The reason, with code, causes and the parts of an `AggregateError`. Never empty, and at most 2 000 characters. */
  readonly message: string
  /** The stacks and simple fields of the error, its parts and its causes, at most 8 000 characters. Undefined if none has a stack. */
  readonly stack: string | undefined
}

const MAX_MESSAGE = 4_096
const MAX_STACK = 8_000
/** Maximum number of values that are rendered, counting the thrown one, its parts and its causes. */
const MAX_VALUES = 10
const MAX_PARTS = 4
/** Maximum length of a message that shares its space with causes or with stack frames. */
const MAX_HEAD = 500
/** A stack frame up to the name of its file. The group is the part before the path. */
const DIRECTORY = /^( {4}at (?:[^/\\\n]*? \(|async )?).*[/\\]/gm
const UNREADABLE = 'a thrown value that cannot be read'
const RENDERED_FIELDS = new Set(['name', 'message', 'stack', 'code', 'cause'])

/**
 * Renders any thrown value, and never throws. The message of an error without code, cause or parts stays as it is. A stack
 * that `isPortable` names files without their directories, so it is the same wherever the program lies.
 */
export function renderError(thrown: unknown, isPortable: boolean = false): RenderedError {
  const seen = new Set<unknown>()
  const stacks: string[] = []
  const render = (value: unknown, label: string): string => {
    if (seen.has(value) || seen.size >= MAX_VALUES) return '…'
    try {
      if (!isError(value)) return typeof value === 'string' && value.trim() !== '' ? value : show(value)
      seen.add(value)
      if (typeof value.stack === 'string' && value.stack !== '')
        stacks.push(label + stackOf(value, isPortable ? value.stack.replaceAll(DIRECTORY, '$1') : value.stack))
      return reasonOf(value, render)
    } catch {
      return UNREADABLE // A getter or a proxy has thrown.
    }
  }
  const message = cut(render(thrown, ''), MAX_MESSAGE)
  return { message, stack: stacks.length === 0 ? undefined : cut(stacks.join('\n'), MAX_STACK) }
}

/** Returns true for an error of any realm, and for an object that only inherits from `Error`. */
export function isError(value: unknown): value is Error {
  return Error.isError(value) || value instanceof Error
}

function reasonOf(error: Error, render: (value: unknown, label: string) => string): string {
  const { message, name, code, cause, errors } = error as unknown as Readonly<Record<string, unknown>>
  const text = typeof message === 'string' ? message : message === undefined ? '' : show(message)
  const head = text.trim() === '' ? String(name) || 'Error' : text
  const shortHead = cut(head, MAX_HEAD)
  let details = ''
  // The numeric code of a DOMException only repeats its name.
  const hasCode = typeof code === 'string' ? !shortHead.includes(code) : typeof code === 'number' && !(error instanceof DOMException)
  if (hasCode) details += ` (code ${code})`
  if (Array.isArray(errors) && errors.length > 0) {
    const parts = errors.slice(0, MAX_PARTS).map((part) => cut(render(part, 'Includes: '), MAX_HEAD))
    if (errors.length > MAX_PARTS) parts.push(`${errors.length - MAX_PARTS} more`)
    details += ` [${parts.join('; ')}]`
  }
  if (cause !== undefined && cause !== null) {
    const reason = render(cause, 'Caused by: ')
    if (!shortHead.includes(reason)) details += `; caused by: ${reason}`
  }
  return cut(head, Math.max(MAX_HEAD, MAX_MESSAGE - details.length)) + details
}

function stackOf(error: Error, stack: string): string {
  const framesAt = stack.search(/\n {4}at /)
  const text = framesAt < 0 ? cut(stack, MAX_MESSAGE) : cut(stack.slice(0, framesAt), MAX_HEAD) + stack.slice(framesAt)
  // Objects are left out: HTTP clients attach whole requests, with their credentials. A MosaikError's fields are the caller's data.
  if (MosaikError.is(error)) return text
  const fields = Object.keys(error)
    .map((key) => [key, Object.getOwnPropertyDescriptor(error, key)?.value as unknown] as const)
    .filter(([key, value]) => !RENDERED_FIELDS.has(key) && value !== undefined && Object(value) !== value)
  return fields.length === 0 ? text : `${text}\n    ${cut(show(Object.fromEntries(fields)), MAX_HEAD)}`
}

function show(value: unknown): string {
  return inspect(value, { depth: 2, breakLength: Infinity, compact: true, maxArrayLength: 10, maxStringLength: MAX_HEAD }) || UNREADABLE
}

/** Shortens `text` to `max` characters. The result has no unpaired surrogate, so it can be stored. */
function cut(text: string, max: number): string {
  return (text.length > max ? `${text.slice(0, max - 1)}…` : text).toWellFormed()
}
