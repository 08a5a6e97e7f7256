import { printable, printableJson } from './printable.ts'

/** Writes a program's output to stdout: text for people or, with `--json`, JSON lines for programs. */
export interface Output {
  readonly isJson: boolean
  /** Prints a line of text, unless `--quiet` or `--json` is passed. Terminal control characters are replaced with �. */
  say(line: string): void
  /**
   * With `--json`, prints an event as one line: `{"time": …, "event": …, …}`. The time is in ISO 8601, and bigints
   * become strings. Event names are kebab-case and should never change.
   */
  event(event: string, fields?: EventFields): void
  /** With `--json`, prints a result as one line of JSON. Bigints become strings. */
  value(value: unknown): void
}

/** The fields of an event. The names `time` and `event` are reserved. */
export type EventFields = Readonly<Record<string, unknown>> & { readonly time?: never; readonly event?: never }

/**
 * Creates an {@link Output} for the given flags.
 *
 * @param write receives complete lines, each with its line break
 */
export function createOutput(
  { quiet, json }: { readonly quiet: boolean; readonly json: boolean },
  write: (text: string) => void = (text) => void process.stdout.write(text),
  now: () => Date = () => new Date(),
): Output {
  const writeJson = (value: unknown): void => write(`${printableJson(JSON.stringify(value, bigintsAsText) ?? 'null')}\n`)
  return {
    isJson: json,
    say: (line) => {
      if (!quiet && !json) write(`${printable(line)}\n`)
    },
    event: (event, fields) => {
      if (json) writeJson({ time: now().toISOString(), event, ...fields })
    },
    value: (value) => {
      if (json) writeJson(value)
    },
  }
}

function bigintsAsText(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
