import { check } from '../check/options.ts'
import { type LogLine, logLineOf, PLACEHOLDER } from './log-line.ts'
import { aliasLogger, type ApplicationLogger, type Logger, ownLogger, isOwnLogger } from './logger.ts'

/**
 * Returns a `Logger` that formats each call, and gives the application's logger one whole message. Mosaik's own loggers
 * are returned as they are. Throws `ERR_INVALID_OPTION` if a method is missing.
 */
export function loggerFor(given: ApplicationLogger): Logger {
  if (isOwnLogger(given)) return given
  const target = given as Logger & Record<'log', Logger['info']>
  const info = typeof target?.info !== 'function' && typeof target?.log === 'function' ? 'log' : 'info'
  check.having('logger', target, ['debug', info, 'warn', 'error'])
  const method =
    (name: 'debug' | 'info' | 'log' | 'warn' | 'error') =>
    (...args: unknown[]): void =>
      target[name](...argumentsFor(target, logLineOf(args)))
  const logger: Logger = { debug: method('debug'), info: method(info), warn: method('warn'), error: method('error') }
  if (target.forComponent !== undefined) logger.forComponent = (name) => loggerFor(target.forComponent?.(name) ?? target)
  return aliasLogger(target, ownLogger(logger))
}

/** Puts the error where the logger looks for it. */
function argumentsFor(logger: Logger, { message, stack, error }: LogLine): unknown[] {
  if (error === undefined) return [message]
  if (Symbol.for('pino.serializers') in logger) return [error, message]
  // With a second argument, console and winston would take a user's text for a placeholder.
  if (message.search(PLACEHOLDER) >= 0) return [[message, ...stack].join('\n')]
  // winston would append the error's message once more.
  if ('transports' in logger) return stack.length === 0 ? [message] : [message, { stack: stack.map((line) => line.slice(2)).join('\n') }]
  return [message, error]
}
