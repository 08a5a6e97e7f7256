import { figure } from '../stats.ts'
import { failed, progress } from '../table.ts'

/** Measurements by name. Each call returns one figure; `row` names the measurement in errors. */
export type Trials = Readonly<Record<string, (row: string) => Promise<number>>>
/** The figures of each trial, by run. */
export type Figures = ReadonlyMap<string, readonly number[]>

/** Runs the trials in turn, `runs` times, and every other time in reverse. A trial that fails is reported and has no figures. */
export async function alternate(title: string, runs: number, trials: Trials): Promise<Figures> {
  const all = new Map<string, number[]>(Object.keys(trials).map((name) => [name, []]))
  for (let run = 1; run <= runs; run += 1) {
    const order = Object.entries(trials).filter(([name]) => all.has(name))
    for (const [name, trial] of run % 2 === 1 ? order : order.toReversed()) {
      try {
        const value = await trial(`${title}, ${name}`)
        all.get(name)?.push(value)
        progress(`  ${run}/${runs} ${name}: ${figure(value)}`)
      } catch (error) {
        failed(error)
        all.delete(name)
      }
    }
  }
  return all
}
