import { isRepeatedSignal, type StopRequest } from '@mosaik/core/internal'
import { FAILED, type OutputEnd } from './stdout.ts'

/**
 * The reason why a program is asked to stop. `output-closed`: the reader of stdout has left. `output-failed`: stdout cannot
 * be written, as on a full disk. `output-stalled`: more than 16 MiB of output is unread.
 */
export type EndingReason = 'SIGHUP' | 'SIGINT' | 'SIGTERM' | 'output-closed' | 'output-failed' | 'output-stalled'

/** Tracks the first request to stop the program. */
export interface Shutdown {
  /** Aborts with an `AbortError` when the program is asked to stop. */
  readonly signal: AbortSignal
  /** The reason for the first request to stop. Undefined until a stop has been requested. */
  readonly reason: EndingReason | undefined
  /**
   * Writes to stdout. If too much output is still unread, for example in a pipe to a stalled program, it requests a
   * graceful stop of this program.
   */
  write(text: string): void
  /**
   * Marks the program as finished and sets its exit code. If something still keeps the process alive, the next signal
   * makes it exit.
   */
  finish(code: number): void
}

/** Maximum number of unread bytes on stdout. Output to a pipe is buffered in memory until it is read. */
const MAX_WAITING_BYTES = 2 ** 24

/**
 * Installs handlers that request a graceful stop on SIGINT, SIGTERM or SIGHUP, and when stdout ends or stalls. A
 * second SIGINT or SIGTERM exits immediately with code 1; a repeated SIGHUP does not.
 *
 * The handlers are never removed. Without them, a signal that arrives just after the program has finished would kill
 * the process and replace its exit code. The handlers do not keep the process alive.
 */
export function watchForShutdown(outputEnded: AbortSignal): Shutdown {
  const controller = new AbortController()
  let reason: EndingReason | undefined
  let isFinished = false
  let first: StopRequest | undefined
  const requestStop = (why: EndingReason): void => {
    if (isFinished) return
    reason ??= why
    controller.abort(new DOMException(`the program was asked to end (${reason})`, 'AbortError'))
  }
  const stop = (signal: 'SIGINT' | 'SIGTERM'): void => {
    if (isFinished) process.exit()
    const request = { signal, at: performance.now() }
    if (first !== undefined && !isRepeatedSignal(first, request)) process.exit(FAILED)
    first ??= request
    requestStop(signal)
  }
  // A closing terminal sends SIGHUP more than once, through the shell and the kernel. A repeated SIGHUP therefore does
  // not force an exit.
  const hangUp = (): void => {
    if (isFinished) process.exit()
    requestStop('SIGHUP')
  }
  process.on('SIGINT', () => stop('SIGINT')).on('SIGTERM', () => stop('SIGTERM'))
  process.on('SIGBREAK', () => stop('SIGINT')) // Ctrl+Break on Windows
  process.on('SIGHUP', hangUp)
  outputEnded.addEventListener('abort', () => requestStop(outputEnded.reason as OutputEnd))
  return {
    signal: controller.signal,
    get reason() {
      return reason
    },
    write: (text) => {
      process.stdout.write(text)
      if (process.stdout.writableLength > MAX_WAITING_BYTES) requestStop('output-stalled')
    },
    finish: (code) => {
      isFinished = true
      process.exitCode = code
      // Force the exit, because output that nobody reads would keep the process alive.
      if (reason === 'output-stalled') process.exit()
      // Exit explicitly once the event loop is empty, instead of letting Node exit by itself. When Node exits by
      // itself, it removes the signal handlers before the process ends. A signal that arrived in between would change
      // the exit code.
      process.once('beforeExit', () => process.exit())
    },
  }
}
