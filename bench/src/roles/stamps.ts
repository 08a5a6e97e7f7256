import { uniqueId } from '@mosaik/node'
import type { ApplyContext } from '@mosaik/node'
import * as current from '../../../packages/collections/src/kinds/machines.ts'
import type { CollectionMachine, CollectionCommand } from '../../../packages/collections/src/kinds/machines.ts'
import { release } from '../../../packages/raft/test/releases/released.ts'
import { flatKeyOf, keyOf, scattered } from './entries.ts'
import { collectGarbage } from './garbage.ts'
import { tell, threadCpuSeconds } from './role.ts'

export type StampedKind = 'Map' | 'Set' | 'Vec' | 'PriorityQueue'

export interface StampOptions {
  readonly kind: StampedKind
  readonly entries: number
}

/** The costs of stamps. Each pair has the figure of a release without stamps, and then that of the current machine. */
export interface StampCosts {
  /** Heap bytes per entry. */
  readonly bytes: readonly [number, number]
  /** CPU nanoseconds to decode and apply a command. */
  readonly insert: readonly [number, number]
  /** CPU nanoseconds of a read. */
  readonly read: readonly [number, number]
  /** CPU milliseconds of a whole merge. */
  readonly merge: number
  /** The 99th percentile of the merge's steps, in CPU milliseconds. */
  readonly step: number
  /** CPU milliseconds to clear the collection. */
  readonly clear: number
}

type Machine = CollectionMachine<{ get(key: unknown): unknown; has(key: unknown): boolean }>
type Machines = typeof current

interface Kind {
  create(machines: Machines): CollectionMachine<unknown>
  insert(n: number): CollectionCommand
  /** Returns the argument of the `n`th read. */
  readonly place: (n: number) => unknown
}

const id = uniqueId('bench')
const CLEAR: CollectionCommand = { method: 'clear', args: [] }
const CONTEXT = {} as ApplyContext
const SESSIONS = ['a', 'b', 'c'].map((letter) => letter.repeat(32))
/** Number of calls after which the two machines alternate, so that a busy moment slows both. */
const TURN = 10_000
/** An empty coverage. The group keeps the real one, so its cost is not measured here. */
const NOTHING = { has: () => false, add: () => {} }

const KINDS: Readonly<Record<StampedKind, Kind>> = {
  Map: { create: (machines) => machines.mapMachine({ id }), insert: (n) => ({ method: 'insert', args: [keyOf(n), n] }), place: flatKeyOf },
  Set: { create: (machines) => machines.setMachine({ id }), insert: (n) => ({ method: 'insert', args: [keyOf(n)] }), place: flatKeyOf },
  Vec: { create: (machines) => machines.vecMachine({ id }), insert: (n) => ({ method: 'pushBack', args: [n] }), place: (n) => n },
  PriorityQueue: {
    create: (machines) => machines.priorityQueueMachine({ id }),
    insert: (n) => ({ method: 'insert', args: [n % 1_000, keyOf(n), n] }),
    place: flatKeyOf,
  },
}

/** Fills a released machine and a current one with the same entries, then merges and clears the current one. */
export async function run({ kind: name, entries }: StampOptions): Promise<void> {
  const kind = KINDS[name]
  const machines = [release('5ff6c4d').machines as Machines, current].map((each) => kind.create(each) as Machine)
  const stamped = machines[1] as Machine
  const codecs = machines.map(
    ({ codecs: all }) => all?.command as { encode(command: CollectionCommand): Uint8Array; decode(bytes: Uint8Array): CollectionCommand },
  )
  const insert = inTurns(
    entries,
    (n) => codecs[0]?.encode(kind.insert(scattered(n, entries))) as Uint8Array,
    (side, bytes, n) => {
      const command = codecs[side]?.decode(bytes) as CollectionCommand
      if (side === 0) machines[0]?.apply(command, CONTEXT)
      else stamped.merging.apply(command, CONTEXT, SESSIONS[n % SESSIONS.length] as string, n, NOTHING)
    },
  )
  const read = inTurns(
    entries,
    (n) => kind.place(scattered(entries - n, entries)),
    (side, place) => {
      const { state } = machines[side] as Machine
      if (name === 'Set' ? !state.has(place) : state.get(place) === undefined) throw new Error(`${name} has lost an entry`)
    },
  )
  const [merge, step] = mergeInto(kind.create(current), stamped)
  collectGarbage() // one collection may not free all that the merge has left
  const heaps = [heapAfterCollection()]
  machines[0]?.apply(CLEAR, CONTEXT)
  heaps.push(heapAfterCollection())
  const clearMs = cpuMs(() => stamped.merging.apply(CLEAR, CONTEXT, 'last', 1, NOTHING))
  heaps.push(heapAfterCollection())
  const bytes = [0, 1].map((side) => ((heaps[side] as number) - (heaps[side + 1] as number)) / entries)
  tell({ type: 'measured', bytes, insert, read, merge, step, clear: clearMs })
}

/** Returns the CPU nanoseconds of one call, for each side. */
function inTurns<T>(count: number, prepare: (n: number) => T, call: (side: number, input: T, n: number) => void): [number, number] {
  const total: [number, number] = [0, 0]
  for (let first = 0; first < count; first += TURN) {
    const inputs = Array.from({ length: TURN }, (_, i) => prepare(first + i))
    for (const side of (first / TURN) % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
      total[side] += (cpuMs(() => inputs.forEach((input, i) => call(side, input, first + i))) * 1e6) / count
    }
  }
  return total
}

/**
 * Merges `full` into `empty`, to which every entry is new. Returns the total time and the 99th percentile of the steps,
 * in CPU milliseconds.
 */
function mergeInto(empty: CollectionMachine<unknown>, full: Machine): [number, number] {
  const steps = empty.merging.merge([...full.merging.records()], { ours: NOTHING, theirs: NOTHING, merged: NOTHING })
  const times: number[] = []
  while (empty.size === 0) times.push(cpuMs(() => steps.next().value?.commit()))
  empty.apply(CLEAR, CONTEXT)
  return [times.reduce((sum, ms) => sum + ms), times.toSorted((a, b) => a - b)[Math.floor(times.length * 0.99)] as number]
}

function cpuMs(work: () => unknown): number {
  const begun = threadCpuSeconds()
  work()
  return (threadCpuSeconds() - begun) * 1e3
}

function heapAfterCollection(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}
