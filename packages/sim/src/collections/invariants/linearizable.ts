import type { LineageId } from '@mosaik/raft'
import { isLinearizable, type TimedOperation } from '../../linearizability.ts'
import type { Key, Value } from '../models/model.ts'
import type { CollectionPlan } from '../plan/types.ts'
import type { CollectionCall, CollectionsSim, CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'

/** The content of one key. `value` is undefined if the key is absent. */
type Held = { readonly value: Value | undefined }

/**
 * The effect of a write on one key: the key's new content, and the write's return value (`result`). `result` is set
 * only if the return value depends on no other key.
 */
interface Effect extends Held {
  readonly result?: Value | boolean | undefined
}

const EMPTY: Held = { value: undefined }

/**
 * Checks linearizability from what clients saw: the start, end and result of each write. For a write that returned no
 * result, the Raft logs show whether the write was applied.
 */
export const linearizableKeys: CollectionInvariant = {
  name: 'linearizable',
  rule: 'within a lineage, writes to a Map key, a Cell or a Once take effect at one moment between call and return (docs/consistency.md, promise 2)',
  watch: (sim, fail) => ({
    end: () => {
      for (const plan of sim.plan.groups) {
        for (const lineage of sim.oracles[plan.index]?.lineages.keys() ?? []) {
          for (const key of keysOf(plan)) {
            const operations = operationsOf(sim, { plan, lineage, key })
            if (!isLinearizable(operations, EMPTY, jsonOf))
              fail(`the ${operations.length} writes to ${key} in lineage ${lineage.slice(0, 8)} are not linearizable`)
          }
        }
      }
    },
  }),
}

function keysOf({ kind, keys }: CollectionPlan): readonly Key[] {
  if (kind === 'map') return keys
  return kind === 'cell' || kind === 'once' ? ['the value'] : []
}

interface Part {
  readonly plan: CollectionPlan
  readonly lineage: LineageId
  readonly key: Key
}

function operationsOf(sim: CollectionsSim, { plan, lineage, key }: Part): TimedOperation<Held>[] {
  const oracle = sim.oracles[plan.index]
  return [...(oracle?.lineages.get(lineage)?.committed.values() ?? [])].flatMap((entry): TimedOperation<Held>[] => {
    const merge = oracle?.merges.get(entry)
    if (merge !== undefined) {
      const value = merge.values.get(plan.kind === 'map' ? key : undefined) as Value | undefined
      return [{ calledAt: 0, endedAt: Number.POSITIVE_INFINITY, step: () => ({ value }) }]
    }
    const call = sim.callOf(entry.applied[0]?.change.id ?? 0)
    if (call === undefined || !isOf(call, plan, key)) return []
    const reply = oracle?.placeOf(call)?.entry === entry ? call.reply : undefined
    return [
      {
        calledAt: call.calledAt,
        endedAt: reply === undefined ? Number.POSITIVE_INFINITY : call.endedAt,
        step: (held: Held): Held | undefined => {
          const { value, ...answer } = effectOf(call, plan, key, held)
          if (reply !== undefined && 'result' in answer && reply !== jsonOf(answer)) return undefined
          return { value }
        },
      },
    ]
  })
}

/** Whether a write affects this key. */
function isOf({ change: { method, args } }: CollectionCall, { kind }: CollectionPlan, key: Key): boolean {
  const [first] = args
  if (kind !== 'map' || method === 'clear') return true
  if (method === 'extend') return (first as [Key][]).some(([one]) => one === key)
  return method === 'removeMany' ? (first as Key[]).includes(key) : first === key
}

function effectOf({ change: { method, args } }: CollectionCall, { kind }: CollectionPlan, key: Key, { value: held }: Held): Effect {
  const [a, b] = (kind === 'map' ? args.slice(1) : args) as [Value | undefined, Value | undefined]
  if (kind === 'once') return held === undefined ? { value: a, result: true } : { value: held, result: false }
  switch (method) {
    case 'compareExchange':
      return jsonOf(held) === jsonOf(a) ? { value: b, result: true } : { value: held, result: false }
    case 'extend':
      return { value: (args[0] as [Key, Value][]).findLast(([one]) => one === key)?.[1] }
    case 'removeMany':
      return { value: undefined }
    case 'clear':
      return kind === 'map' ? { value: undefined } : { value: undefined, result: held }
    default: // the remaining methods: insert, write, set and remove (whose value is undefined)
      return { value: a, result: held }
  }
}
