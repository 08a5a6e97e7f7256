// Every node of a network may read every report, also a node that a database keeps out. This file decides what a report
// shows of a warning or a reason. Errors and the messages of schemas may quote the application's values, so it shows none.
import { format } from 'node:util'
import { MosaikError } from '../check/error.ts'
import { PLACEHOLDER } from './log-line.ts'
import { isError } from './render-error.ts'

const IN_LOG = "details in the node's log"
const MAX_TEXT = 2_000
const MAX_CAUSES = 4

class LogOnly {
  readonly source: unknown

  constructor(source: unknown) {
    this.source = source
  }

  toString(): string {
    return isError(this.source) ? this.source.message : String(this.source)
  }
}

/** Marks the value of a `%s` that may quote the application's data. The log shows the text, or the error's message. */
export function logOnly(textOrError: unknown): object {
  return new LogOnly(textOrError)
}

/** Returns the arguments of a log call as the node's own log gets them. */
export function loggedArguments(args: readonly unknown[]): unknown[] {
  return args.map((arg) => (arg instanceof LogOnly ? String(arg) : arg))
}

/**
 * Returns what a report shows of a log call: the first line of its format string, with the plain values of `%s` and `%d`.
 * It withholds errors and other objects, the values of `%o` and `%j`, and whatever `logOnly` marks.
 */
export function reportedWarning([template, ...values]: readonly unknown[]): string {
  if (typeof template !== 'string') return withheld(template)
  let next = 0
  const fill = (kind: string): string => {
    if (kind === '%%') return '%'
    const value = values[next++]
    const isPlain = (kind === '%s' || kind === '%d') && Object(value) !== value
    return isPlain ? format(kind, value) : withheld(value instanceof LogOnly ? value.source : value)
  }
  return reportedText(values.length === 0 ? template : template.replace(PLACEHOLDER, fill))
}

/** Returns what a report shows of a text: its first line. The application's data belongs on the following lines. */
export function reportedText(text: string): string {
  const [first = '', rest = ''] = text.slice(0, MAX_TEXT).split('\n', 2)
  return rest === '' || first.includes(IN_LOG) ? first : `${first} (${IN_LOG})`
}

function withheld(value: unknown): string {
  const codes = codesOf(value)
  return codes.length === 0 ? `(${IN_LOG})` : `(${codes.join(', ')}; ${IN_LOG})`
}

/** Returns the codes that Mosaik or the operating system has given to an error and its causes. An application's own code may be data. */
function codesOf(thrown: unknown): string[] {
  const codes = new Set<string>()
  try {
    let error = thrown
    for (let depth = 0; depth < MAX_CAUSES && isError(error); depth++, error = error.cause) {
      const { code, syscall } = error as NodeJS.ErrnoException
      if ((MosaikError.is(error) || syscall !== undefined) && /^E[A-Z_]+$/.test(code ?? '')) codes.add(String(code))
    }
  } catch {
    // A handler may throw a value whose getters throw.
  }
  return [...codes]
}
