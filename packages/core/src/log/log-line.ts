import { format } from 'node:util'
import { isError, renderError } from './render-error.ts'
import { singleLine } from './single-line.ts'

export const PLACEHOLDER: RegExp = /%[%cdfijoOs]/g

/** One call of a `Logger`, formatted. No text in it can pass for another log line. */
export interface LogLine {
  /** One line, with the reason of each error. */
  readonly message: string
  /** The stacks of the values for `%o`, which stands for something that was thrown. Each line is indented. */
  readonly stack: readonly string[]
  /** The first error among the values. */
  readonly error: Error | undefined
}

/** Formats a format string and its values. */
export function logLineOf([first, ...values]: readonly unknown[]): LogLine {
  if (typeof first !== 'string') return logLineOf(['%o', first, ...values])
  const kinds = (first.match(PLACEHOLDER) ?? []).filter((kind) => kind !== '%%')
  const stack: string[] = []
  let error: Error | undefined
  const shown = values.map((value, i) => {
    if (isError(value)) error ??= value
    else if (kinds[i] !== '%o') return value
    const rendered = renderError(value)
    if (kinds[i] === '%o') for (const line of rendered.stack?.split('\n') ?? []) stack.push(singleLine(`  ${line}`))
    return singleLine(rendered.message)
  })
  const template = values.length === 0 ? first : first.replace(PLACEHOLDER, (kind) => (kind === '%o' ? '%s' : kind))
  // A warning puts the user's data after a line break, which keeps that data out of `endpoint.warnings()`.
  return { message: singleLine(format(template, ...shown).replace('\n', '; ')), stack, error }
}
