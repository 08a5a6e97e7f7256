import { styleText } from 'node:util'
import type { Output } from '@mosaik/cli'
import { type Cell, type Colour, type Paint, type TableColumn, tableOf } from './table.ts'

/** Where people read: tables that fit, and colours where they are wanted. Says nothing with `--quiet` or `--json`. */
export interface Screen {
  /** Undefined unless it is a terminal. */
  readonly width: number | undefined
  readonly paint: Paint
  /** Text of the program, which may have colours. Texts of users in it must be `shown` first. */
  line(text?: string): void
  /** Beside the answer: to stderr, so that a pipe has only that. */
  note(text: string): void
  table(columns: readonly TableColumn[], rows: readonly (readonly (Cell | string)[])[]): void
}

/** Where nothing is cut. */
const ENDLESS = Number.POSITIVE_INFINITY

export function createScreen(output: Output, { quiet }: { readonly quiet: boolean }, out: NodeJS.WriteStream = process.stdout): Screen {
  const isRead = !output.isJson && !quiet
  // Asks the stream whether it is a terminal, and the environment for NO_COLOR.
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

/** One line that is replaced in place, on a terminal only. */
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
