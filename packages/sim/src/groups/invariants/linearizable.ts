import { isLinearizable, type TimedOperation } from '../../linearizability.ts'
import { changed, EMPTY, type Register } from '../actors/register.ts'
import type { GroupsSim, RegisterInvariant } from '../world/groups-sim.ts'
import type { LineageRecord, GroupOracle } from '../world/oracle.ts'

/**
 * Checks linearizability from what clients saw: the start, end and result of each call. Each lineage is checked
 * separately. Its operations are its own commands, the commands that it inherited from its ancestors, and the queries
 * that its own members served.
 */
export const linearizable: RegisterInvariant = {
  name: 'linearizable',
  rule: 'within a lineage, commands and strong queries of a key take effect at one moment between call and return (docs/consistency.md, promises 2 and 3)',
  watch: (sim, fail) => ({
    end: () => {
      sim.plan.groups.forEach(({ keys }, group) => {
        const oracle = sim.oracles[group] as GroupOracle
        for (const history of oracle.lineages.values()) {
          for (let key = 0; key < keys; key++) {
            const operations = operationsOf(sim, { oracle, history, key })
            if (!isLinearizable(operations, EMPTY, ({ value, count }) => `${value} ${count}`))
              fail(`the ${operations.length} operations of key ${key} in lineage ${history.id.slice(0, 8)} are not linearizable`)
          }
        }
      })
    },
  }),
}

interface Part {
  readonly oracle: GroupOracle
  readonly history: LineageRecord
  readonly key: number
}

/** Returns the operations on one key in log order. Each query is placed after the log index at which it was served. */
function operationsOf(sim: GroupsSim, { oracle, history, key }: Part): TimedOperation<Register>[] {
  const operations: (TimedOperation<Register> & { readonly index: number })[] = []
  for (const { change, entry } of oracle.changesOf(history.id)) {
    const call = sim.callOf(change.id)
    if (call?.change.key !== key) continue
    const reply = call.kind !== 'feed' && oracle.placeOf(call)?.entry === entry ? call.reply : undefined
    // Treat a call without a reply as never ending, because its command may take effect at any later time. That
    // includes every `feed` call, which already resolves when its command is appended.
    const endedAt = reply === undefined ? Number.POSITIVE_INFINITY : call.endedAt
    operations.push({
      index: entry.index,
      calledAt: call.calledAt,
      endedAt,
      step: (before) => {
        const { value, count, ok } = changed(before, call.change)
        return reply === undefined || (reply.value === value && reply.count === count && reply.ok === ok) ? { value, count } : undefined
      },
    })
  }
  for (const { run, key: read, index, isStrong, lineage, seen, calledAt, endedAt } of sim.readings) {
    if (!isStrong || read !== key || lineage !== history.id || run.oracle !== oracle) continue
    operations.push({
      index,
      calledAt,
      endedAt,
      step: (state) => (state.value === seen.value && state.count === seen.count ? state : undefined),
    })
  }
  return operations.sort((a, b) => a.index - b.index)
}
