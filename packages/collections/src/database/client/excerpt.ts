import type { PeerId } from '@mosaik/core'
import type { ApplyContext } from '@mosaik/raft'
import { COLLECTION_KINDS } from '../../kinds/index.ts'
import type { ExcerptWriter } from '../../kinds/remote.ts'
import type { ExcerptRecord, Notice } from '../feed/records.ts'
import type { Slot } from '../machine/slots.ts'
import type { DatabaseState } from '../machine/state.ts'

/** The users of one key. `number` is that of the notice with which the client has begun to follow it. */
interface Use {
  followers: number
  keepers: number
  number: number
}

/** The keys that a client follows or keeps in one collection. They outlast its excerpts. */
export class UsedKeys {
  readonly #uses = new Map<string, Use>()
  /** The changes that the replica has yet to be told. */
  readonly #changes = new Map<string, boolean>()
  /** Number of the last notice. */
  #number = 0
  onChanged: ((isAwaited: boolean) => void) | undefined
  onUnused: ((key: string) => void) | undefined

  has(key: string): boolean {
    return this.#uses.has(key)
  }

  /** Returns the number of the notice that makes the replica send this key, or `Infinity` if the key is not followed. */
  numberOf(key: string): number {
    return this.#uses.get(key)?.number ?? Infinity
  }

  /** Counts a user of a key, and returns the function that ends this use. */
  use(key: string, role: 'followers' | 'keepers'): () => void {
    const use = this.#uses.get(key) ?? { followers: 0, keepers: 0, number: Infinity }
    this.#uses.set(key, use)
    if (++use[role] === 1 && role === 'followers') this.#change(key, use, true)
    return () => {
      if (--use[role] === 0 && role === 'followers') this.#change(key, use, false)
      if (use.followers + use.keepers > 0) return
      this.#uses.delete(key)
      this.onUnused?.(key)
    }
  }

  /** Returns the changes since the last notice. With `isWhole`, it returns all used keys instead, and no longer follows the kept ones. */
  take(isWhole: boolean): readonly [keys: string[], unfollowed: string[], number: number] {
    const changes = isWhole ? Array.from(this.#uses, ([key]) => [key, true] as const) : [...this.#changes]
    this.#changes.clear()
    if (isWhole) for (const [key, { followers }] of this.#uses) if (followers === 0) this.#change(key, this.#uses.get(key) as Use, false)
    const keysOf = (isFollowed: boolean): string[] => changes.flatMap(([key, is]) => (is === isFollowed ? [key] : []))
    return [keysOf(true), keysOf(false), ++this.#number]
  }

  get hasChanges(): boolean {
    return this.#changes.size > 0
  }

  #change(key: string, use: Use, isFollowed: boolean): void {
    use.number = isFollowed ? this.#number + 1 : Infinity
    this.#changes.set(key, isFollowed)
    this.onChanged?.(isFollowed)
  }
}

/** Keeps a client's excerpt of one collection in that collection's slot. See `KindRemote`. */
export class Excerpt {
  readonly id: number
  readonly slot: Slot
  /** Whether the replica has sent the excerpt. */
  isOnline = false
  readonly #state: DatabaseState
  readonly #keys: UsedKeys
  readonly #writer: ExcerptWriter | undefined
  #followedUpTo = 0

  constructor(id: number, slot: Slot, state: DatabaseState, keys: UsedKeys, me: PeerId) {
    this.id = id
    this.slot = slot
    this.#state = state
    this.#keys = keys
    this.#writer = COLLECTION_KINDS[slot.kind].remote?.excerpt?.(slot.machine.state, me, (key) => keys.has(key))
  }

  holds(key: string): boolean {
    return this.#keys.numberOf(key) <= this.#followedUpTo
  }

  forget(key: string): void {
    this.#writer?.forget(key)
    this.#state.changed(this.slot)
  }

  /** Returns the notice that subscribes to this excerpt on a link. */
  subscription(): Notice {
    const [keys, , number] = this.#keys.take(true)
    return ['excerpt', this.id, this.slot.address, keys, number]
  }

  /** Returns the notice about the keys that have been followed or released since the last one. */
  changes(): Notice[] {
    return this.#keys.hasChanges ? [['follow', this.id, ...this.#keys.take(false)]] : []
  }

  receive(record: ExcerptRecord): void {
    const { slot } = this
    const state = this.#state
    if (record[0] === 'reset') slot.machine.receiver().commit()
    else if (record[0] === 'change') {
      slot.machine.scope.context = { index: record[2] } as ApplyContext
      this.#writer?.apply(record[3])
    } else {
      const [, , serial, followedUpTo] = record
      if (serial === 0 && state.slots.existing.get(slot.identity) === slot) state.slots.existing.delete(slot.identity)
      else if (serial > 0) state.slots.existing.set(slot.identity, slot)
      // Without the collection's changes, the only version that this client knows is that of the database.
      Object.assign(slot, { serial, changedAt: Infinity })
      this.#followedUpTo = followedUpTo
      this.isOnline = true
    }
    state.changed(slot)
  }
}
