import type { Clock } from '@mosaik/core'
import { Alarm } from '@mosaik/core/internal'
import type { CollectionInfo } from '../../types/database.ts'
import { identityOf } from '../machine/slots.ts'

/** Time between two checks, ms. It doubles whenever a copy is dropped again before it has arrived, or just afterwards. */
const CHECK_MS = { min: 2_000, max: 300_000 }
/** A copy must fit this many times, so that one at the limit is not loaded and dropped in turns. */
const MARGIN = 1.1

interface DroppedContext {
  /** Resolves with the replica's list of collections, which includes those with these names. */
  list(names: string[]): Promise<readonly CollectionInfo[]>
  /** Starts to load a copy of this size again, if it fits. */
  offer(identity: string, bytes: number, heapBytes: number): void
}

/** Watches the sizes of the collections whose copies a client has dropped for lack of memory. */
export class DroppedCopies {
  readonly #dropped = new Map<string, { readonly name: string; readonly heapShare: number }>()
  readonly #clock: Clock
  readonly #context: DroppedContext
  readonly #alarm: Alarm
  #pause = CHECK_MS.min
  #returnedAt = -Infinity

  constructor(clock: Clock, ended: AbortSignal, context: DroppedContext) {
    this.#clock = clock
    this.#context = context
    this.#alarm = new Alarm(clock, ended, () => void this.#check())
  }

  get isEmpty(): boolean {
    return this.#dropped.size === 0
  }

  has(identity: string): boolean {
    return this.#dropped.has(identity)
  }

  /** `heapShare` is the fraction of the copy's bytes that were in the heap. */
  add(identity: string, name: string, heapShare: number): void {
    const isRepeated = this.#dropped.has(identity) || this.#clock.monotonic() < this.#returnedAt + CHECK_MS.min
    this.#pause = isRepeated ? Math.min(CHECK_MS.max, 2 * this.#pause) : CHECK_MS.min
    this.#dropped.set(identity, { name, heapShare })
    this.#alarm.ringBy(this.#clock.monotonic() + this.#pause)
  }

  /** Called when a copy has arrived or is no longer wanted. */
  delete(identity: string): void {
    if (this.#dropped.delete(identity)) this.#returnedAt = this.#clock.monotonic()
  }

  async #check(): Promise<void> {
    if (this.isEmpty) return
    const asked = [...this.#dropped]
    // If the client is offline, the next check asks again.
    const list = await this.#context.list(asked.map(([, { name }]) => name)).catch(() => undefined)
    const sizes = new Map(list?.map(({ name, version, bytes }) => [identityOf(name, version ?? undefined), MARGIN * bytes]))
    for (const [identity, { heapShare }] of list === undefined ? [] : asked) {
      const bytes = sizes.get(identity) ?? 0
      if (this.#dropped.has(identity)) this.#context.offer(identity, bytes, heapShare * bytes)
    }
    this.#alarm.ringBy(this.#clock.monotonic() + this.#pause)
  }
}
