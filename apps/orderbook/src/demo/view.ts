import { styleText } from 'node:util'
import type { Child, ChildState } from './child.ts'
import { ITEM_GAP, type StatusItem, type StatusLine, statusLinesOf } from './status-lines.ts'

/** The demo's output. Its status display is redrawn in place on a terminal, and printed periodically elsewhere. */
export interface DemoView {
  /** Prints a line about an event. Unlike the status display, the line is not overwritten later. */
  say(line: string): void
  /** Prints a warning from a child process to stderr. */
  warn(line: string): void
  /** Updates the status display with the current state of the processes. */
  show(children: readonly Child[]): void
  end(): void
}

const PLAIN_EVERY_MS = 2_000
const REDRAW_MS = 100
/** The terminal size to assume if the terminal does not report its size. */
const USUAL = { columns: 80, rows: 24 }
const COLOURS = { running: 'green', stopped: 'yellow', killed: 'red', done: 'gray', failed: 'red' } as const satisfies Record<
  ChildState,
  string
>

export function createView(out: NodeJS.WriteStream, err: NodeJS.WritableStream): DemoView {
  return out.isTTY ? liveView(out, err) : plainView(out, err)
}

/** Returns a view that prints only warnings. */
export function silentView(err: NodeJS.WritableStream): DemoView {
  return { say: () => {}, warn: (line) => void err.write(`${line}\n`), show: () => {}, end: () => {} }
}

/** Returns a function that converts a running total of fills to fills per second, over about the last second. */
function createRate(): (fills: number) => number {
  let last = { at: performance.now(), fills: 0, rate: 0 }
  return (fills) => {
    const now = performance.now()
    const seconds = (now - last.at) / 1000
    if (seconds >= 1) last = { at: now, fills, rate: Math.round((fills - last.fills) / seconds) }
    return last.rate
  }
}

function stamp(): string {
  return `${(performance.now() / 1000).toFixed(1).padStart(5)} s`
}

function textOf(line: StatusLine, style: (item: StatusItem) => string = ({ text }) => text): string {
  return line.map(style).join(ITEM_GAP)
}

function plainView(out: NodeJS.WriteStream, err: NodeJS.WritableStream): DemoView {
  const rateOf = createRate()
  let shownAt = performance.now()
  return {
    ...silentView(err),
    say: (line) => void out.write(`${stamp()}  ${line}\n`),
    show: (children) => {
      if (performance.now() - shownAt < PLAIN_EVERY_MS) return
      shownAt = performance.now()
      const lines = statusLinesOf(children, rateOf, Number.POSITIVE_INFINITY)
      out.write(lines.map((line) => `         ${textOf(line)}\n`).join(''))
    },
  }
}

function liveView(out: NodeJS.WriteStream, err: NodeJS.WritableStream): DemoView {
  const rateOf = createRate()
  let children: readonly Child[] = []
  let drawn: readonly number[] = []
  let timer: NodeJS.Timeout | undefined
  let hasEnded = false
  const size = (): typeof USUAL => ({ columns: out.columns || USUAL.columns, rows: out.rows || USUAL.rows })
  const styled = ({ text, state }: StatusItem): string => (state === undefined ? text : styleText(COLOURS[state], text, { stream: out }))
  /**
   * Returns escape codes that erase the status display. If the terminal has become narrower, some lines have wrapped,
   * and the extra rows are erased too.
   */
  const erase = (): string => {
    const { columns } = size()
    const rows = drawn.reduce((sum, width) => sum + Math.max(1, Math.ceil(width / columns)), 0)
    drawn = []
    return `\r${rows > 0 ? `\u001B[${rows}A` : ''}\u001B[0J`
  }
  /**
   * Prints the text `above`, which stays on screen, and redraws the status display below it. Uses a single write to
   * prevent flicker. The status display leaves the terminal's last column and last row free for the cursor.
   */
  const draw = (above = ''): void => {
    clearTimeout(timer)
    timer = undefined
    const { columns, rows } = size()
    const lines = children.length === 0 ? [] : statusLinesOf(children, rateOf, Math.max(1, columns - 1)).slice(0, rows - 1)
    out.write(`${erase()}${above}${lines.map((line) => `${textOf(line, styled)}\n`).join('')}`)
    drawn = lines.map((line) => textOf(line).length)
  }
  return {
    say: (line) => draw(`${stamp()}  ${styleText('bold', line, { stream: out })}\n`),
    warn: (line) => {
      out.write(erase())
      err.write(`${line}\n`)
      draw()
    },
    show: (now) => {
      children = now
      if (!hasEnded) timer ??= setTimeout(() => draw(), REDRAW_MS)
    },
    end: () => {
      if (!hasEnded) draw()
      hasEnded = true
    },
  }
}
