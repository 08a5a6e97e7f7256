import { inspect } from 'node:util'

const MAX_SHOWN = 120

/** Formats a value on one line for an error message, truncating it if it is long. */
export function shown(value: unknown): string {
  const text = inspect(value, { breakLength: Infinity })
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text
}
