import { seededPrng } from '@mosaik/core'

/** Number of rounds of each kill test. The campaign asks for more. */
export const ROUNDS: number = Number(process.env['KILL_ROUNDS'] ?? 4)

/** Returns a source of integers below `end`. The seed chooses victims and delays, but not the timing of the processes. */
export function seededBelow(name: string): (end: number) => number {
  const prng = seededPrng(`${name} ${process.env['KILL_SEED'] ?? 'gate'}`)
  return (end) => Math.floor(prng.float() * end)
}
