import { type EventFields, list, Option, type Output } from '@mosaik/cli'
import type { Emit } from '../roles/protocol.ts'

const PRINT_EVERY_MS = 2_000
/** Events that are emitted periodically. */
const PERIODIC_EVENTS = ['status', 'streams']

/**
 * Returns a function that prints events. With `--json` it prints every event in full. Otherwise each event becomes one
 * line of its scalar fields. Periodic events then appear at most once every two seconds.
 */
export function printEvents(output: Output): Emit {
  const saidAt = new Map<string, number>()
  return (event, fields = {}) => {
    output.event(event, fields as EventFields)
    if (output.isJson) return
    const now = performance.now()
    if (PERIODIC_EVENTS.includes(event)) {
      if (now - (saidAt.get(event) ?? Number.NEGATIVE_INFINITY) < PRINT_EVERY_MS) return
      saidAt.set(event, now)
    }
    const short = Object.entries(fields).filter(([, value]) => value !== undefined && (typeof value !== 'object' || value === null))
    output.say([event, ...short.map(([name, value]) => `${name} ${value}`)].join('  '))
  }
}

/** The default trading pairs. The sample order file uses them too. */
const PAIRS = ['APPLE/EUR', 'PEAR/EUR']

/** Creates a new `--pairs` flag with this description. */
export function pairsFlag(what: string): Option {
  return new Option('--pairs <names>', what).argParser((value: string) => list(value)).default(PAIRS, PAIRS.join(','))
}
