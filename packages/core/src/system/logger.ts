import { format } from 'node:util'
import weald from 'weald'
import { singleLine } from '../log/single-line.ts'
import type { Logger } from '../log/logger.ts'

/**
 * Writes warnings and errors to stderr, each in one line, and what the `DEBUG` variable selects, by namespace, as libp2p does. A part has four
 * namespaces: its name (info), `:trace` (debug), `:warn` and `:error`. `DEBUG=mosaik:*` shows all but the traces, which must be
 * asked for: `DEBUG='mosaik:discovery*,mosaik:*:trace'`. `DEBUG='-mosaik:*'` silences warnings and errors, too.
 */
export const systemLogger: Logger = namespaceLogger('mosaik')

type Line = (...args: unknown[]) => void

/** Writes one line to stderr. The line is lost when the pipe is closed or the disk is full, since there is no other place to report that. */
function print(...args: unknown[]): void {
  const { stderr } = process
  stderr.write(`${format(...args)}\n`, (error) => {
    // The stream emits the error next, which ends the process unless there is a listener.
    if (error instanceof Error && stderr.listenerCount('error') === 0) stderr.once('error', () => {})
  })
}

function debugLine(namespace: string): ReturnType<typeof weald> {
  return Object.assign(weald(namespace), { log: print })
}

function namespaceLogger(namespace: string): Logger {
  return {
    debug: traceLine(`${namespace}:trace`),
    info: line(namespace),
    warn: warningLine(`${namespace}:warn`),
    error: warningLine(`${namespace}:error`),
    forComponent: namespaceLogger,
  }
}

function line(namespace: string): Line {
  const write = debugLine(namespace)
  return (...args) => {
    if (write.enabled) write(args[0], ...args.slice(1))
  }
}

/** For people who have selected nothing: without a time, a colour or a stack, since most of it is what they can mend. */
function warningLine(namespace: string): Line {
  const write = debugLine(namespace)
  return (...args) => {
    if (write.enabled) return write(args[0], ...args.slice(1))
    if (weald.skips.some((skipped) => skipped.test(namespace))) return
    const [text, ...values] = args.map((arg) => (arg instanceof Error ? arg.message : arg))
    print('%s %s', namespace, singleLine(format(String(text).replaceAll('%o', '%s'), ...values)))
  }
}

/** A star alone does not select traces: what was chosen must name them. */
function traceLine(namespace: string): Line {
  const write = line(namespace)
  return (...args) => {
    if (weald.names.some((selected) => selected.source.includes(':trace'))) write(...args)
  }
}
