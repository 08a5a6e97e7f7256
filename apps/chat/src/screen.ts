import { clearScreenDown, createInterface, cursorTo, moveCursor } from 'node:readline'
import { printable } from '@mosaik/cli/internal'
import { readLines } from '@mosaik/cli/files'

/** Maximum length of a line from a file or pipe, in characters. */
const MAX_LINE = 128 * 1024 * 1024

/** The terminal: reads typed lines, and prints incoming lines above the prompt. */
export interface ChatScreen extends Disposable {
  /** The input lines. They end when the input ends, the terminal disappears, or the screen is closed. */
  readonly lines: Pick<AsyncIterator<string, undefined>, 'next'>
  /** Whether this is an interactive terminal, which already shows what the user types. */
  readonly isTerminal: boolean
  /** Prints a line. Control characters appear as �. */
  print(line: string): void
}

export type Stdio = Pick<NodeJS.Process, 'stdin' | 'stdout'>

/**
 * Opens the standard input and output for chatting.
 *
 * @param write prints a line if there is no terminal
 * @param isForPeople false if a program reads the output; there is then no prompt, even on a terminal
 */
export function openScreen(write: (line: string) => void, isForPeople: boolean, { stdin, stdout }: Stdio = process): ChatScreen {
  const isTerminal = isForPeople && stdin.isTTY === true && stdout.isTTY === true
  const input = createInterface({ input: stdin, ...(isTerminal && { output: stdout, prompt: '> ' }), terminal: isTerminal })
  let isOpen = true
  const prompt = (): void => {
    if (isTerminal && isOpen) input.prompt(true)
  }
  const closed = (): void => {
    isOpen = false
    if (isTerminal) stdout.write('\n')
  }
  const close = (): void => {
    if (!isOpen) return
    // Clear `isOpen` first, because this function can be re-entered. `input.close()` resets the terminal. If the
    // terminal is gone, that emits an error, and the error handler calls `close` again.
    isOpen = false
    input.close()
  }
  input
    .on('SIGINT', () => process.kill(process.pid, 'SIGINT'))
    .on('line', prompt)
    .on('error', close)
    .once('close', closed)
  stdin.on('error', () => {}) // readline handles errors only until it closes; this listener catches later ones
  const above = (line: string): void => {
    moveCursor(stdout, 0, -input.getCursorPos().rows)
    cursorTo(stdout, 0)
    clearScreenDown(stdout)
    stdout.write(`${printable(line)}\n`)
    prompt()
  }
  const typed = input[Symbol.asyncIterator]()
  return {
    lines: { next: () => typed.next().catch(() => ({ done: true, value: undefined })) },
    isTerminal,
    print: isTerminal ? above : write,
    [Symbol.dispose]: close,
  }
}

/** Like `openScreen`, for a standard input that is a file or pipe. Reading a line that is not text throws. */
export function openPipe(print: (line: string) => void): ChatScreen {
  const closing = new AbortController()
  async function* lines(): AsyncGenerator<string, undefined> {
    for await (const records of readLines('-', { maxLine: MAX_LINE, signal: closing.signal }))
      for (const { line, text, value } of records) {
        if (value instanceof Error) throw new Error(`line ${line}: ${value.message}`)
        yield text
      }
  }
  return { lines: lines(), isTerminal: false, print, [Symbol.dispose]: () => closing.abort() }
}
