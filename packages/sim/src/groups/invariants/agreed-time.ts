import type { RegisterInvariant } from '../world/groups-sim.ts'
import type { LineageRecord } from '../world/oracle.ts'

/** The group's time stands still for a leader whose clock is behind by up to this many ms. */
const MAX_WAIT_MS = 60_000

export const agreedTime: RegisterInvariant = {
  name: 'time-is-agreed',
  rule: "from level 3 on, a command has its leader's time and a seed of its own, the same on every member (docs/protocol/groups.md, level 3)",
  watch: (sim, fail) => {
    const seeds = new Set<string>()
    const histories = new Set<LineageRecord>()
    return {
      onApply: (run, { now, seed, entry, offset }, first) => {
        const got = `${run.name} got the time ${now} and the seed ${seed} at log position ${entry.index}.${offset}`
        if (first !== undefined && (first.now !== now || first.seed !== seed)) fail(`${got}, but others ${first.now} and ${first.seed}`)
        if ((seed !== undefined) !== (sim.plan.usesTime === true)) fail(`${got}, although usesTime is ${sim.plan.usesTime}`)
        if (first !== undefined || seed === undefined) return
        if (seeds.has(seed)) fail(`${got}, but another command has that seed`)
        seeds.add(seed)
        for (const history of run.oracle.lineages.values()) histories.add(history)
      },
      end: () => {
        for (const history of histories) checkTimes(history, fail)
      },
    }
  },
}

/** Computes each command's time from the whole log of a lineage, which no snapshot has shortened. */
function checkTimes({ id, committed }: LineageRecord, fail: (problem: string) => void): void {
  let time = -Infinity
  let timedTerm: number | undefined
  for (const { data, index, term, applied } of [...committed.values()].toSorted((a, b) => a.index - b.index)) {
    if (data.kind === 'time') {
      if (data.now > time || data.now < time - MAX_WAIT_MS) time = data.now
      timedTerm = term
    }
    for (const { now } of applied.filter((one) => one !== undefined)) {
      const command = `the command at index ${index} of lineage ${id.slice(0, 8)}`
      if (timedTerm !== term) return fail(`the leader wrote no time before ${command}`)
      if (now !== time) return fail(`${command} got the time ${now}, but its log says ${time}`)
    }
  }
}
