import { canonical, decodeCanonical } from '@mosaik/core'
import type { SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { unknownFeature } from '../../logic/invalid.ts'
import { bytesOfLatin1, latin1 } from '../../logic/keys/latin1.ts'
import { LENGTHS_BYTES, NO_BYTES, type PackResult } from '../../logic/structures/key-tree.ts'
import { packInto, receiverWithSections, type Section, sourceWithSections, valueSection } from '../../machine/sections.ts'
import type { Slot } from './slots.ts'
import type { DatabaseState } from './state.ts'

// A database's snapshot is a series of numbered parts, and each key begins with the number of its part. Part 0 is the shared
// state. Each collection then has two parts: an odd one with its head, and an even one with the items that its standalone
// snapshot would have. The stamps, which merges need, have one part for each collection. See docs/protocol/database.md.

export const PART_BYTES = 4

/** The single item that describes a collection. The fields are those of `Slot`, and `size` is the number of entries. */
export type SlotHead = readonly [address: Uint8Array, serial: number, changedAt: number, size: number]

/** Returns a snapshot of `slots`, each with the items that `itemsOf` selects. By default it is the whole database. */
export function databaseSource(
  state: DatabaseState,
  slots: Iterable<Slot> = state.slots.existing.values(),
  itemsOf: (slot: Slot) => SnapshotSource = ({ machine }) => machine.source(),
): SnapshotSource {
  const parts = [sourceWithSections({ count: 0, items: () => [] }, sharedSections(state))]
  for (const slot of slots) {
    const { address, serial, changedAt } = slot
    const { size } = slot.machine
    parts.push({ count: 1, items: () => [[NO_BYTES, canonical([bytesOfLatin1(address), serial, changedAt, size])]] }, itemsOf(slot))
  }
  return concatenated(parts)
}

export function databaseStamps({ slots }: DatabaseState): SnapshotSource {
  return concatenated(Array.from(slots.existing.values(), ({ machine }) => machine.stamps()))
}

/** Returns a receiver that replaces the whole database when it commits, and then calls `replaced`. */
export function databaseReceiver(
  state: DatabaseState,
  replaced: () => void,
  stamps?: readonly SnapshotItem[],
  isOwn?: boolean,
): SnapshotReceiver {
  const stampsByPart = stamps && new Map(splitParts(stamps))
  const refuse = (): never => {
    throw unknownFeature('a section of a snapshot')
  }
  const shared = receiverWithSections({ add: refuse, commit: () => {} }, sharedSections(state), () => {})
  const received = new Map<Slot, { readonly serial: number; readonly changedAt: number; readonly receiver: SnapshotReceiver }>()
  let receiver = shared
  const begin = ([head, ...others]: readonly SnapshotItem[]): void => {
    const [address, serial, changedAt, , ...more] = decodeCanonical((head as SnapshotItem)[1]) as SlotHead
    if (others.length + more.length > 0) refuse()
    const slot = state.slots.at(latin1(address))
    receiver =
      stampsByPart === undefined ? slot.machine.receiver() : slot.machine.stampedReceiver(stampsByPart.get(received.size) ?? [], isOwn)
    received.set(slot, { serial, changedAt, receiver })
  }
  return {
    add: (items) => {
      for (const [part, own] of splitParts(items)) {
        if (part % 2 === 1) begin(own)
        else receiver.add(own)
      }
    },
    commit: () => {
      shared.commit()
      state.history.hasGaps = true
      // Even a collection that is missing before and after may have been created and dropped in between, so its readers must look again.
      for (const slot of state.slots.all()) if (!received.has(slot)) state.empty(slot, Infinity)
      state.slots.existing.clear()
      for (const [slot, each] of received) {
        each.receiver.commit()
        state.create(slot, each.changedAt, each.serial)
      }
      replaced()
    },
  }
}

function sharedSections(state: DatabaseState): Section[] {
  const counters = valueSection(
    () => [state.serial, state.token, state.attempt, state.holds, state.gate.term, state.gate.lineage, state.gate.isOpen],
    (data) => {
      const [serial, token, attempt, holds, term, lineage, isOpen] = data as readonly unknown[]
      Object.assign(state, { serial, token, attempt, holds, gate: { term, lineage, isOpen } })
    },
  )
  return [...state.time.sections(), counters]
}

export function partOf(key: Uint8Array): number {
  let part = 0
  for (let i = 0; i < PART_BYTES; i++) part = 256 * part + (key[i] ?? 0)
  return part
}

function keyIn(part: number, key: Uint8Array): Uint8Array {
  const whole = Buffer.allocUnsafe(PART_BYTES + key.length)
  whole.writeUInt32BE(part)
  whole.set(key, PART_BYTES)
  return whole
}

/** Groups consecutive items by their part, and removes the part's number from their keys. */
function splitParts(items: readonly SnapshotItem[]): [part: number, items: SnapshotItem[]][] {
  const runs: [number, SnapshotItem[]][] = []
  for (const [key, value] of items) {
    const part = partOf(key)
    if (runs.at(-1)?.[0] !== part) runs.push([part, []])
    runs.at(-1)?.[1].push([key.subarray(PART_BYTES), value])
  }
  return runs
}

function concatenated(parts: readonly SnapshotSource[]): SnapshotSource {
  return {
    count: parts.reduce((sum, { count }) => sum + count, 0),
    *items(from = NO_BYTES) {
      for (let part = partOf(from), rest = from.subarray(PART_BYTES); part < parts.length; part++, rest = NO_BYTES)
        for (const [key, value] of (parts[part] as SnapshotSource).items(rest)) yield [keyIn(part, key), value]
    },
    packItems: (from, target, maxItems) => packParts(parts, from, target, maxItems),
  }
}

/** Lets each part pack its items, and then moves them apart to make room for the number of the part. */
function packParts(parts: readonly SnapshotSource[], from: Uint8Array, target: Uint8Array, maxItems: number): PackResult {
  const view = new DataView(target.buffer, target.byteOffset, target.length)
  let [length, left] = [0, maxItems]
  for (let part = partOf(from), rest = from.subarray(PART_BYTES); part < parts.length; part++, rest = NO_BYTES) {
    const source = parts[part] as SnapshotSource
    const room = target.subarray(length)
    const packed = source.packItems?.(rest, room, left) ?? packInto(source.items(rest), room, 0, left)
    let next = packed.next && keyIn(part, packed.next)
    const starts: number[] = []
    let end = length
    while (end < length + packed.length) {
      const valueAt = end + LENGTHS_BYTES + view.getUint32(end)
      const after = valueAt + view.getUint32(end + 4)
      if (after + PART_BYTES * (starts.length + 1) > target.length) {
        next = keyIn(part, target.subarray(end + LENGTHS_BYTES, valueAt))
        break
      }
      starts.push(end)
      end = after
    }
    length = end + PART_BYTES * starts.length
    left -= starts.length
    for (let i = starts.length - 1; i >= 0; end = starts[i--] as number) {
      const start = starts[i] as number
      const [keyLength, valueLength, at] = [view.getUint32(start), view.getUint32(start + 4), start + PART_BYTES * i]
      target.copyWithin(at + LENGTHS_BYTES + PART_BYTES, start + LENGTHS_BYTES, end)
      view.setUint32(at, PART_BYTES + keyLength)
      view.setUint32(at + 4, valueLength)
      view.setUint32(at + LENGTHS_BYTES, part)
    }
    if (next !== undefined) return { length, next }
  }
  return { length, next: undefined }
}
