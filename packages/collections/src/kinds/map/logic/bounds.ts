import type { Steps } from '@mosaik/raft/internal'
import { numberText } from '../../../logic/keys/order.ts'
import { createKeyTree, type KeyTree } from '../../../logic/structures/key-tree.ts'
import type { RecordTree } from './record-tree.ts'

/** `Infinity` stands for no limit. */
export type MapLimits = readonly [entries: number, bytes: number]
export const UNLIMITED: MapLimits = [Infinity, Infinity]
/** The `maxBytes` of a Map that evicts nothing, because its writers keep it small. It counts as a small Map in `MemoryBudget.roomOf`. */
export const SELF_LIMITED: number = Number.MAX_SAFE_INTEGER

/** What an entry and its `ttl` count towards `maxBytes`, besides the record. Members must agree, so these never change. */
export const CHARGED_BYTES = { entry: 200, ttl: 240 } as const

/**
 * The limits of a Map, and the order in which its entries were written. Only a Map with a limit keeps that order. Entries
 * from before the limit count as the oldest, in the order of their keys.
 */
export class MapBounds {
  limits: MapLimits = UNLIMITED
  /** Number of the last write. */
  serial = 0
  /** The number of each entry's last write. It is negated for an entry that exceeds the limit alone, which thus goes first. */
  byKey: KeyTree<number> = createKeyTree()
  #bySerial: KeyTree<string> = createKeyTree()
  /** All keys below this one are in `byKey`. */
  #orderedUntil: string | undefined

  /** Returns an independent copy in O(1). */
  clone(): MapBounds {
    const copy = Object.assign(new MapBounds(), { limits: this.limits, serial: this.serial, byKey: this.byKey.clone() })
    copy.#bySerial = this.#bySerial.clone()
    copy.#orderedUntil = this.#orderedUntil
    return copy
  }

  /** Makes an entry the newest. `bytes` is the size of its record. */
  wrote(text: string, bytes: number, hasTtl: boolean): void {
    const isOversized = bytes + CHARGED_BYTES.entry + (hasTtl ? CHARGED_BYTES.ttl : 0) > this.limits[1]
    this.put(text, isOversized ? -++this.serial : ++this.serial)
  }

  put(text: string, serial: number): void {
    this.#unlist(this.byKey.set(text, serial, 0))
    this.#bySerial.set(numberText(serial), text, 0)
  }

  removed(text: string): void {
    this.#unlist(this.byKey.delete(text))
  }

  /** Keeps only the keys for which `keeps` holds. */
  *retain(keeps: (text: string) => boolean): Steps<void> {
    this.byKey = yield* this.byKey.filtered(keeps)
    this.#bySerial = yield* this.#bySerial.filtered((_, text) => keeps(text))
  }

  clear(): void {
    this.byKey = createKeyTree()
    this.#bySerial = createKeyTree()
  }

  /** Returns the key to evict next, or undefined if the entries and their timers are within the limits. */
  excess(tree: RecordTree<unknown>, timers: number): string | undefined {
    if (tree.size <= this.limits[0] && chargedBytes(tree, timers) <= this.limits[1]) return undefined
    const oldest = this.#bySerial.first()
    if (this.byKey.size === tree.size || (oldest !== undefined && (this.byKey.get(oldest) as number) < 0)) return oldest
    return (this.#orderedUntil = tree.entries(this.#orderedUntil).find(([text]) => !this.byKey.has(text))?.[0])
  }

  #unlist(serial: number | undefined): void {
    if (serial !== undefined) this.#bySerial.delete(numberText(serial))
  }
}

export function chargedBytes(tree: RecordTree<unknown>, timers: number): number {
  return tree.bytes + CHARGED_BYTES.entry * tree.size + CHARGED_BYTES.ttl * timers
}
