import { format } from 'node:util'
import weald from 'weald'
import { logLineOf } from '../log/log-line.ts'
import { AUDIT_COMPONENT, type Logger, ownLogger } from '../log/logger.ts'

/**
 * The default logger. It writes each warning and error to stderr as one line, followed by the stack of an exception.
 * It also writes the audit trail, unless `DEBUG` has `-mosaik:audit`. The `DEBUG` environment variable enables more output by namespace, as in libp2p.
 *
 * Each component has one namespace per log level. For example, discovery uses `mosaik:discovery` for info. It appends
 * `:trace` to that name for debug messages, `:warn` for warnings and `:error` for errors.
 *
 * - `DEBUG='mosaik*'` shows everything except debug messages.
 * - To see debug messages, name `:trace` explicitly, as in `DEBUG='mosaik:discovery*,mosaik:*:trace'`.
 * - `DEBUG='-mosaik:*'` silences everything, even warnings and errors.
 */
export const systemLogger: Logger = namespaceLogger('mosaik')

type Line = (...args: unknown[]) => void

/**
 * Writes one line to stderr. If the pipe is closed or the disk is full, the line is dropped silently, because there is
 * nowhere to report the failure.
 */
function print(...args: unknown[]): void {
  const { stderr } = process
  stderr.write(`${format(...args)}\n`, (error) => {
    // After a failed write, stderr emits an `error` event, which would crash the process without a listener.
    if (error instanceof Error && stderr.listenerCount('error') === 0) stderr.once('error', () => {})
  })
}

function debugLine(namespace: string): ReturnType<typeof weald> {
  return Object.assign(weald(namespace), { log: print })
}

function namespaceLogger(namespace: string): Logger {
  return ownLogger({
    debug: traceLine(`${namespace}:trace`),
    info: namespace === AUDIT_COMPONENT ? warningLine(namespace) : line(namespace),
    warn: warningLine(`${namespace}:warn`),
    error: warningLine(`${namespace}:error`),
    forComponent: namespaceLogger,
  })
}

function line(namespace: string): Line {
  const write = debugLine(namespace)
  return (...args) => {
    if (write.enabled) write(args[0], ...args.slice(1))
  }
}

/**
 * Returns a log function for warnings, errors or the audit trail. It writes even if the `DEBUG` variable does not select `namespace`. In
 * that case it prints a plain line, without time or colour.
 */
function warningLine(namespace: string): Line {
  const write = debugLine(namespace)
  return (...args) => {
    if (write.enabled) write('%s', warningText(args))
    else if (!weald.skips.some((skipped) => skipped.test(namespace))) print('%s %s', namespace, warningText(args))
  }
}

function warningText(args: readonly unknown[]): string {
  const { message, stack } = logLineOf(args)
  return [message, ...stack].join('\n')
}

/**
 * Returns a log function that writes only if a `DEBUG` pattern contains `:trace`. A bare `*` does not enable traces.
 */
function traceLine(namespace: string): Line {
  const write = line(namespace)
  return (...args) => {
    if (weald.names.some((selected) => selected.source.includes(':trace'))) write(...args)
  }
}
