import { CHARGED_BYTES, MapBounds } from '../logic/bounds.ts'
import { LeasedKeys } from '../logic/leased-keys.ts'
import type { MapCounter } from '../logic/counter.ts'
import { keyTextOfBytes } from '../../../logic/keys/key-text.ts'
import { NO_STAMP } from '../../../logic/stamps/stamp-table.ts'
import { createKeyTree, treeSource } from '../../../logic/structures/key-tree.ts'
import { RecordTree } from '../logic/record-tree.ts'
import type { Stored } from '../../../logic/values/stored.ts'
import { decodeNote } from './notes.ts'
import { createMachine } from '../../../machine/machine.ts'
import { MapEntries, type MapTypes } from './entries.ts'
import { mapMethods, prepareMapPart } from './commands.ts'
import { decodeMapEntry, mergeableMap } from './merge.ts'
import { type Section, treeSection, valueSection } from '../../../machine/sections.ts'
import { leaseArgument } from '../../../machine/time/timekeeper.ts'
import type { KindMachine, MachineOptions } from '../../../machine/types.ts'

/** The heap that an entry takes, and what a counter or a lease adds to that. */
const ENTRY_BYTES = 48
const NOTED_BYTES = 260

/** Creates the state machine of a Map. Throws `ERR_INVALID_OPTION` for invalid types. */
export function mapMachine<K, V>(options: MachineOptions, types: MapTypes<K, V> = {}): KindMachine<MapEntries<K, V>> {
  const state = new MapEntries(types, options.shared, options.id)
  const { value, stamper, scope, time } = state
  return createMachine(options, {
    kind: 'map',
    state,
    methods: () => mapMethods(state),
    *dropping(index) {
      yield* state.coverNotes()
      for (const listener of state.history.listeners) yield* listener.dropping?.(index) ?? []
    },
    prepare: (commands, index) => prepareMapPart(state, commands, index),
    // An eviction in the middle of a transaction could take a number that the transaction still increments.
    afterCommand: ({ isFollowed }) => (isFollowed === true ? undefined : state.afterCommand()),
    result: value,
    stamper,
    scope,
    time,
    sections: () => [leasedSection(state), ...boundsSections(state)],
    entries: () => mergeableMap(state),
    size: () => state.size,
    heapBytes: () =>
      (state.bounds === undefined ? ENTRY_BYTES : CHARGED_BYTES.entry) * state.size +
      NOTED_BYTES * (state.counters.size + state.leased.byKey.size),
    bufferBytes: () => state.tree.bytes,
    source: () => treeSource(state.tree, value.dataOf),
    loader: (misfit, stamps) => {
      const [tree, counters] = [new RecordTree<Stored<V>>(), createKeyTree<MapCounter>()]
      return {
        add: (key, bytes, stamp) => {
          const text = keyTextOfBytes(key)
          tree.set(text, decodeMapEntry(state, text, bytes, misfit, stamps.isOwn), stamp)
          const { counter } = decodeNote(stamps.note)
          if (counter !== undefined) counters.set(text, counter, NO_STAMP)
        },
        commit: () => {
          state.tree = tree
          state.counters = counters
          state.history.replace()
        },
      }
    },
  })
}

/** Returns the snapshot section that holds the lease of each leased entry. */
function leasedSection<K, V>(state: MapEntries<K, V>): Section {
  return treeSection(
    () => state.leased.byKey,
    (lease) => lease,
    () => {
      const [leased, { receive }] = [new LeasedKeys(), leaseArgument()]
      return {
        add: (text, data) => {
          const lease = receive(data)
          leased.set(text, lease)
          return lease
        },
        commit: () => void (state.leased = leased),
      }
    },
  )
}

/** Returns the snapshot sections with the order of the writes, and with the limits. Both are empty without a limit. */
function boundsSections<K, V>(state: MapEntries<K, V>): Section[] {
  return [
    treeSection(
      () => state.bounds?.byKey ?? createKeyTree<number>(),
      (serial) => serial,
      () => {
        const bounds = new MapBounds()
        return { add: (text, serial) => (bounds.put(text, serial as number), serial as number), commit: () => void (state.bounds = bounds) }
      },
    ),
    valueSection(
      () => state.bounds && [state.bounds.serial, ...state.limits],
      (data) => {
        const [serial, ...limits] = (data ?? []) as readonly number[]
        state.bounds = serial === undefined ? undefined : Object.assign(state.bounds as MapBounds, { serial, limits })
      },
    ),
  ]
}
