import { inSteps, Unfinished } from '@mosaik/core/internal'
import type { ApplyContext, SnapshotReceiver } from '@mosaik/raft'
import { unpackItems } from '../../machine/packed-items.ts'
import type { CopyRecord, Leases, Shared, SnapshotRecord } from '../feed/records.ts'
import type { Slot } from '../machine/slots.ts'
import type { DatabaseState } from '../machine/state.ts'

/** A snapshot that is arriving, and the changes that follow it. */
interface Load {
  readonly head: SnapshotRecord & { 0: 'begin' }
  readonly slot: Slot | undefined
  readonly receiver: SnapshotReceiver | undefined
  readonly later: CopyRecord[]
  bytes: number
  isComplete: boolean
}

/** A client's copy of the collection with one name and version, whatever its kind. */
export class Copy {
  readonly id: number
  readonly identity: string
  /** Whether the copy has ever been complete. It can then be read, even while it is loaded again. */
  isReadable = false
  /** Whether the copy waits for a snapshot. Changes from before that snapshot are ignored. */
  isLoading = true
  readonly #state: DatabaseState
  #load: Load | undefined

  constructor(id: number, identity: string, state: DatabaseState) {
    this.id = id
    this.identity = identity
    this.#state = state
  }

  get isLoaded(): boolean {
    return this.#load?.isComplete === true
  }

  /** The size of what has arrived for the load. */
  get loadBytes(): number {
    return this.#load?.bytes ?? 0
  }

  get slot(): Slot | undefined {
    return this.#state.slots.existing.get(this.identity)
  }

  reload(): void {
    this.isLoading = true
    this.#load = undefined
  }

  receiveSnapshot(record: SnapshotRecord): void {
    if (record[0] === 'begin') {
      const slot = record[2] === null ? undefined : this.#state.slots.at(record[2])
      this.#load = { head: record, slot, receiver: slot?.machine.receiver(), later: [], bytes: 0, isComplete: false }
    } else if (this.#load !== undefined) {
      if (record[2].length > 0) this.#load.receiver?.add([...unpackItems(record[2])])
      this.#load.bytes += record[2].length
      this.#load.isComplete = record[3]
    }
  }

  /** Applies a change, or keeps it until the snapshot is complete. `bytes` is its size. */
  receive(record: CopyRecord, bytes: number): Unfinished<unknown> | undefined {
    if (!this.isLoading) return applyRecord(this.#state, record)
    this.#load?.later.push(record)
    if (this.#load !== undefined) this.#load.bytes += bytes
    return undefined
  }

  /** Replaces the copy with the snapshot, and returns the changes that must follow at once. */
  commit(): readonly CopyRecord[] {
    const state = this.#state
    const { head, slot, receiver, later } = this.#load as Load
    const [, , , serial, changedAt, leases] = head
    if (this.slot !== slot) this.clear()
    receiver?.commit()
    if (slot !== undefined) state.create(slot, changedAt, serial)
    state.serial = Math.max(state.serial, serial)
    state.history.hasGaps = true
    replaceLeases(state, leases, ({ owner }) => owner !== undefined && state.slots.at(owner).identity === this.identity)
    this.#load = undefined
    this.isLoading = false
    this.isReadable = true
    return later
  }

  clear(): void {
    const { slot } = this
    if (slot !== undefined) this.#state.empty(slot, Infinity)
  }
}

export function replaceLeases({ time: { leases } }: DatabaseState, list: Leases, isReplaced: (lease: Leases[number][1]) => boolean): void {
  for (const [id, lease] of [...leases.entries()]) if (isReplaced(lease)) leases.delete(id)
  for (const [id, lease] of list) leases.set(id, lease, 0)
}

export function adoptShared(state: DatabaseState, [token, attempt, holds, tickId, now, gate, level = 0]: Shared): void {
  state.level = level
  state.token = token
  state.attempt = attempt
  state.holds = holds
  state.gate = gate ?? state.gate
  state.time.advance(state.time.tickId, tickId, now - state.time.now)
}

/** Has the effect on the client's state that the record's command had on the replica's. */
export function applyRecord(state: DatabaseState, record: CopyRecord): Unfinished<unknown> | undefined {
  const slot = record[1] === '' ? undefined : state.slots.at(record[1])
  if (slot !== undefined) state.touched.add(slot)
  if (record[0] === 'lease') {
    const [, , id, lease, isOpen] = record
    return void (isOpen ? state.time.leases.set(id, lease, 0) : state.time.leases.delete(id))
  }
  if (slot === undefined) return undefined
  const decoder = state.slots.decoderOf(slot.kind)
  if (record[0] === 'skip') {
    slot.machine.prepare([decoder.decode(record[3])], record[2]).skipped?.(record[4])
    return undefined
  }
  const [index, offset, term] = record[0] === 'drop' ? [record[2], 0, 0] : record[2]
  state.begin({ index, offset, term } as ApplyContext, '', 0, undefined)
  const reply = record[0] === 'drop' ? inSteps(state.drop(slot)) : applyCommand(state, slot, record)
  return reply instanceof Unfinished ? reply : undefined
}

function applyCommand(state: DatabaseState, slot: Slot, [, , [index], serial, shared, bytes, part]: CopyRecord & { 0: 'apply' }): unknown {
  const command = state.slots.decoderOf(slot.kind).decode(bytes)
  adoptShared(state, shared)
  if (!slot.exists) state.create(slot, index, serial)
  state.serial = Math.max(state.serial, serial)
  return state.applyInSteps(slot, part === null ? command : { ...command, ordinal: part[0], isFollowed: part[1] })
}
