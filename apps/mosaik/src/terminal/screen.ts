import { once } from 'node:events'
import { styleText } from 'node:util'
import type { Output } from '@mosaik/cli'
import { type Cell, type Colour, type Paint, type TableColumn, tableOf } from './table.ts'

/**
 * Human-readable output, with tables that fit the terminal and optional colours. It prints nothing with `--quiet` or
 * `--json`.
 */
export interface Screen {
  /** Width of the terminal in columns. Undefined if the output is not a terminal. */
  readonly width: number | undefined
  readonly paint: Paint
  /** Prints a line to stdout. It may contain colours, so text from users must pass through `sanitize` first. */
  line(text?: string): void
  /** Prints a remark to stderr, so that a pipe receives only the result. */
  note(text: string): void
  table(columns: readonly TableColumn[], rows: readonly (readonly (Cell | string)[])[]): void
}

/** The unlimited width that is used when the output is not a terminal, so that nothing is truncated. */
const ENDLESS = Number.POSITIVE_INFINITY

export function createScreen(output: Output, { quiet }: { readonly quiet: boolean }, out: NodeJS.WriteStream = process.stdout): Screen {
  const isRead = !output.isJson && !quiet
  // `styleText` checks whether the stream is a terminal, and respects NO_COLOR.
  const paint = (colour: Colour, text: string): string => styleText(colour, text, { stream: out })
  const line = (text = ''): void => {
    if (isRead) out.write(`${text}\n`)
  }
  return {
    get width() {
      return out.isTTY ? out.columns || 80 : undefined
    },
    paint,
    line,
    note: (text) => {
      if (isRead) process.stderr.write(`${text}\n`)
    },
    table: (columns, rows) => {
      for (const each of tableOf(columns, rows, (out.isTTY ? out.columns : 0) || ENDLESS, paint)) line(each)
    },
  }
}

/** Waits while the reader of stdout is behind. Without this wait, a long result would stop the program as unread output. */
export async function outputDrained(signal: AbortSignal): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain', { signal })
}

/** A status line that is overwritten in place. It appears only on a terminal. */
export interface ProgressLine extends Disposable {
  show(text: string): void
}

const EVERY_MS = 100

export function progressLine(out: NodeJS.WriteStream, isWanted: boolean): ProgressLine {
  let shownAt = Number.NEGATIVE_INFINITY
  let isShown = false
  return {
    show: (text) => {
      if (!isWanted || !out.isTTY || performance.now() - shownAt < EVERY_MS) return
      shownAt = performance.now()
      isShown = true
      out.write(`\r${text}\u001B[K`)
    },
    [Symbol.dispose]: () => {
      if (isShown) out.write('\r\u001B[K')
      isShown = false
    },
  }
}
