import type { Violation } from '../outcome.ts'
import type { Mutation } from './mutation.ts'

/** Simulates a seed and returns its first violation. Rejects if the code does not load, crashes or hangs. */
export type Play = (seed: number) => Promise<Violation | undefined>

export type Verdict =
  | { readonly type: 'caught'; readonly seed: number; readonly violation: Violation }
  | { readonly type: 'survived' }
  | { readonly type: 'invalid'; readonly reason: string }

/**
 * Matches the errors that indicate a broken mutation. A simulation that fails with one of them does not count as having
 * caught the mutation.
 *
 * A mutation is a deliberate bug, inserted by replacing some source text. After the source has changed, the replacement
 * may no longer fit the code around it. It then causes one of these errors instead of the intended bug.
 */
const MISTAKE = /SyntaxError|ReferenceError|is not defined|is not a function|is not iterable|Cannot read properties of/

/**
 * Checks that the simulator catches a mutation, by finding a seed that fails with it and passes without it. Tries the
 * mutation's recorded seed first, then `search` seeds in a row.
 */
export async function checkMutation(
  mutation: Pick<Mutation, 'seed' | 'from'>,
  search: number,
  mutated: Play,
  original: Play,
): Promise<Verdict> {
  const seeds = new Set([mutation.seed, ...Array.from({ length: search }, (_, i) => i + (mutation.from ?? 1))])
  try {
    for (const seed of seeds) {
      const violation = await mutated(seed)
      if (violation === undefined) continue
      if (MISTAKE.test(violation.what)) return { type: 'invalid', reason: `seed ${seed}: ${violation.what}` }
      if ((await original(seed)) === undefined) return { type: 'caught', seed, violation }
    }
    return { type: 'survived' }
  } catch (error) {
    return { type: 'invalid', reason: String(error) }
  }
}
