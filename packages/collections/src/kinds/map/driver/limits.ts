import { MosaikError } from '@mosaik/core'
import { warnOnce } from '@mosaik/core/internal'
import type { CallOptions } from '@mosaik/raft'
import { chargedBytes, SELF_LIMITED } from '../logic/bounds.ts'
import type { MapEntries } from '../machine/entries.ts'
import type { MapLimiter } from '../types.ts'
import { isTransient } from '../../../host/log.ts'
import type { LocalCopy } from '../../../host/local-copy.ts'

/** `maxEntries` and `maxBytes` of a definition. A limit that it omits is null, and stays as another program has set it. */
export type GivenLimits = readonly [entries: number | null, bytes: number | null]

/** Sends the limits of a writer's definition ahead of its writes, unless the Map has them already. */
export class MapLimitSender<K, V> {
  readonly #replica: LocalCopy<MapEntries<K, V>>
  readonly #given: GivenLimits
  #isSending = false
  #hasWarned = false
  /** Whether a write has created the Map again while the limits were being sent. */
  #mustResend = false

  constructor(replica: LocalCopy<MapEntries<K, V>>, given: GivenLimits) {
    this.#replica = replica
    this.#given = given
  }

  /** Lets the caller manage the limits. It is for a definition without limits, and turns off the warning about that. */
  handOver(): MapLimiter {
    const replica = this.#replica
    const { client } = replica.log
    this.#hasWarned = true
    return {
      selfLimited: SELF_LIMITED,
      current: () => replica.machine.state.limits,
      bytes: () => chargedBytes(replica.machine.state.tree, replica.machine.state.time.timers.size),
      room: (maxBytes) => (client === undefined ? replica.host.memory.roomOf(replica.machine, maxBytes) : undefined),
      fetchRoom: client && (async (maxBytes, options) => (await client.room(replica.slot as object, maxBytes, options)) as never),
      set: (limits, options) => this.#set(limits, options),
    }
  }

  beforeWrite(): void {
    const { machine, logger, publicName } = this.#replica
    const { bounds, limits } = machine.state
    const [entries, bytes] = this.#given
    if (entries === null && bytes === null) {
      if (bounds === undefined || this.#hasWarned || (limits[0] === Infinity && limits[1] === SELF_LIMITED)) return
      this.#hasWarned = true
      const text = `the Map ${publicName} evicts entries beyond maxEntries ${limits[0]} or maxBytes ${limits[1]}, which another definition has set; name these limits in this one too, or lift them with Infinity`
      return warnOnce(logger, text)
    }
    if (!this.#isSending && ((entries ?? limits[0]) !== limits[0] || (bytes ?? limits[1]) !== limits[1])) void this.#send()
  }

  /** Sends the limits again if `write` has reached the log behind a drop that this replica had not applied yet. */
  afterWrite(write: Promise<unknown>): void {
    if (this.#given[0] === null && this.#given[1] === null) return
    const replica = this.#replica
    const { drops } = replica
    const isKnown = replica.exists && !replica.mayShowDropped
    const review = (): void => {
      if ((isKnown && drops === replica.drops) || !replica.exists || replica.machine.state.bounds !== undefined) return
      this.#mustResend = this.#isSending
      this.beforeWrite()
    }
    write.then(review, () => {}) // the caller gets the error
  }

  async #send(): Promise<void> {
    this.#isSending = true
    await this.#set(this.#given)
    this.#isSending = false
    if (!this.#mustResend) return
    this.#mustResend = false
    this.beforeWrite()
  }

  async #set(limits: GivenLimits, options?: CallOptions): Promise<void> {
    const replica = this.#replica
    try {
      replica.assertRoom({ method: 'limit', args: limits })
      do await replica.execute('limit', limits, options)
      while (replica.machine.state.excess !== undefined)
    } catch (error) {
      // The next write tries again.
      if (!isTransient(error) && !MosaikError.is(error, 'ERR_FULL') && replica.ended === undefined)
        warnOnce(replica.logger, `the limits of the Map ${replica.publicName} do not apply yet: ${(error as Error).message}`)
    }
  }
}
