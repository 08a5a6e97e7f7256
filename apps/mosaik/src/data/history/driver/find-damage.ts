/** Checks the files on which a restarted archiver builds, by the rules of `mosaik history`. */
import { type BaseOrProblem, Continuity } from '../logic/moments.ts'
import { logAt } from '../wire/names.ts'
import type { Place } from './files.ts'
import { History } from './reader.ts'

/**
 * Reads the bases with these names, and their logs up to the round with the stamp `until`. Returns the reason for each base
 * from which no later round could be restored.
 */
export async function findDamage(place: Place, names: readonly string[], until: string, signal: AbortSignal): Promise<Map<string, string>> {
  const { disk, directory } = place
  const history = await History.open({ disk, directory, only: [], exclude: [], signal, onCheckingBase: () => {} })
  const { logs } = history
  const bases = new Map<string, BaseOrProblem>()
  for (const name of names) bases.set(name, await history.base(name))

  const continuity = new Continuity()
  const first = Math.min(...names.map((name) => logAt(logs, name)))
  for await (const round of history.rounds(first, logAt(logs, until), (log) => continuity.onDamaged(log))) {
    const groups = round.groups.map((group) => ({ ...group, parts: group.parts.filter(({ base }) => bases.has(base)) }))
    continuity.pass(groups, logs[round.log] as string, bases)
  }

  const damage = new Map<string, string>()
  for (const [name, base] of bases) {
    const problem = 'problem' in base ? base.problem : continuity.breakOf(name)
    if (problem !== undefined) damage.set(name, problem)
  }
  return damage
}
