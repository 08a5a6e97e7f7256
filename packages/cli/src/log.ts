import { format } from 'node:util'
import { AUDIT_COMPONENT } from '@mosaik/core/internal'
import type { Logger } from '@mosaik/node'
import { printableLines } from './printable.ts'

const nothing = (): void => {}

/**
 * Creates a logger that writes to stderr. By default it logs warnings, errors and the audit trail; `-v` adds info, `-vv` adds debug
 * output, and `-q` leaves only errors. Terminal control characters are replaced with �.
 */
export function createLog({ quiet, verbose }: { readonly quiet: boolean; readonly verbose: number }): Logger {
  const write = (level: string, component: string, args: readonly unknown[]): void => {
    process.stderr.write(`${new Date().toISOString()} ${level} ${component} ${printableLines(format(...args))}\n`)
  }
  const at = (level: string, component: string, wanted: boolean): ((...args: unknown[]) => void) =>
    wanted ? (...args) => write(level, component, args) : nothing
  const loggerFor = (component: string): Logger => ({
    debug: at('DEBUG', component, verbose >= 2),
    info: at('INFO ', component, verbose >= 1 || (component === AUDIT_COMPONENT && !quiet)),
    warn: at('WARN ', component, !quiet),
    error: at('ERROR', component, true),
    forComponent: loggerFor,
  })
  return loggerFor('mosaik')
}
