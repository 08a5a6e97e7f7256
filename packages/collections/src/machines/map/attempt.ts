import { MosaikError } from '@mosaik/core'
import { invalidDatum } from '../../logic/invalid.ts'
import { findKeyText, keyText } from '../../logic/keys/key-text.ts'
import { isSameStored, type Stored, storedOf } from '../../logic/values/stored.ts'
import type { Lifetime, MapTransaction } from '../../types/map.ts'
import type { MapEntries } from './entries.ts'

/** The value is nested three levels deep in its command, which may have 31. */
const LIMITS = { depth: 28 }

/** A write of a transaction. Its `lifetime` is null if the entry keeps the one that it has. */
export interface PlannedWrite<V> {
  readonly value: Stored<V> | undefined
  readonly lifetime: CheckedLifetime | null
}

export interface CheckedLifetime {
  /** In ms, or 0 for none. */
  readonly ttl: number
  readonly lease: boolean
}

/** The body of a transaction. `put` is like `tx.insert`, but can leave the entry's lifetime as it is. */
export type Body<K, V, R> = (tx: MapTransaction<K, V>, put: (key: K, value: V, lifetime: CheckedLifetime | null) => void) => R

/** One run of a transaction's body against this node's replica. It changes nothing. */
export class MapAttempt<K, V, R> {
  /** The stored value of each key that the body has read from the replica, by `keyText`. */
  readonly reads: Map<string, Stored<V> | undefined> = new Map()
  /** Empty if the body has thrown. */
  readonly writes: Map<string, PlannedWrite<V>> = new Map()
  readonly #outcome: { readonly result: R } | { readonly error: unknown }
  readonly #entries: MapEntries<K, V>
  readonly #keys = { has: (text: string): boolean => this.writes.has(text) || this.#entries.tree.has(text) }
  #isOver = false

  /** Runs `body`. Throws `ERR_INVALID_OPTION` if it is asynchronous. */
  constructor(entries: MapEntries<K, V>, body: Body<K, V, R>, checkLifetime: (lifetime: Lifetime | undefined) => CheckedLifetime) {
    this.#entries = entries
    const tx: MapTransaction<K, V> = {
      get: (key) => this.#get(key),
      insert: (key, value, lifetime) => this.#insert(key, value, checkLifetime(lifetime)),
      remove: (key) => this.#remove(key),
    }
    try {
      this.#outcome = { result: body(tx, (key, value, lifetime) => this.#insert(key, value, lifetime)) }
    } catch (error) {
      this.#outcome = { error }
      this.writes.clear()
    }
    this.#isOver = true
    if ('result' in this.#outcome && isPromise(this.#outcome.result)) {
      this.#outcome.result.then(undefined, () => {}) // the body fails when it uses `tx` again, but the caller already has an error
      throw notSynchronous('has returned a promise')
    }
  }

  /** Whether the replica still has the values that the body has read. */
  get isValid(): boolean {
    return this.reads.entries().every(([text, value]) => isSameStored(this.#entries.tree.get(text), value))
  }

  /** Returns what the body has returned, or throws what it has thrown. */
  result(): R {
    if ('error' in this.#outcome) throw this.#outcome.error
    return this.#outcome.result
  }

  #get(key: K): V | undefined {
    this.#assertRunning()
    const { key: element, value, tree } = this.#entries
    const text = findKeyText(element, key, this.#keys)
    if (text === undefined) return undefined
    const own = this.writes.get(text)
    const stored = own === undefined ? tree.get(text) : own.value
    if (own === undefined) this.reads.set(text, stored)
    return stored === undefined ? undefined : value.copy(stored)
  }

  #insert(key: K, given: V, lifetime: CheckedLifetime | null): void {
    this.#assertRunning()
    const { keyToPut, value: element } = this.#entries
    if (given === undefined) throw invalidDatum('cannot be stored: value is undefined; use remove() to delete an entry', given)
    const text = keyText(keyToPut.accept(key))
    // Encoding refuses what cannot be stored, and detaches the value from an object that the body may still modify.
    const value = storedOf(element, given, LIMITS)
    this.writes.set(text, { value, lifetime })
  }

  #remove(key: K): void {
    this.#assertRunning()
    const text = keyText(this.#entries.keyToFind.accept(key))
    if (this.reads.has(text) && this.reads.get(text) === undefined) this.writes.delete(text)
    else this.writes.set(text, { value: undefined, lifetime: null })
  }

  #assertRunning(): void {
    if (this.#isOver) throw notSynchronous('has used `tx` after it returned')
  }
}

export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | null | undefined)?.then === 'function'
}

function notSynchronous(what: string): MosaikError {
  return new MosaikError(
    'ERR_INVALID_OPTION',
    `the function of a transaction or update ${what}; it must be synchronous, so await what it needs before the call`,
  )
}
