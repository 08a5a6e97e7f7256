import { MosaikError } from '@mosaik/core'
import { warnOnce } from '@mosaik/core/internal'
import type { MapEntries } from '../../machines/map/entries.ts'
import { isTransient } from '../membership.ts'
import type { CollectionReplica } from '../replica.ts'

/** `maxEntries` and `maxBytes` of a definition. A limit that it omits is null, and stays as another program has set it. */
export type GivenLimits = readonly [entries: number | null, bytes: number | null]

/** Sends the limits of a writer's definition ahead of its writes, unless the Map has them already. */
export class LimitKeeper<K, V> {
  readonly #replica: CollectionReplica<MapEntries<K, V>>
  readonly #given: GivenLimits
  #isSending = false
  #hasWarned = false
  /** The replica's `drops` at the handle's last write. */
  #drops: number | undefined

  constructor(replica: CollectionReplica<MapEntries<K, V>>, given: GivenLimits, closed: AbortSignal) {
    this.#replica = replica
    this.#given = given
    if (given.some((limit) => limit !== null)) replica.listen(() => this.#review(), closed)
  }

  beforeWrite(): void {
    const { machine, logger, publicName } = this.#replica
    const { bounds, limits } = machine.state
    const [entries, bytes] = this.#given
    if (entries === null && bytes === null) {
      if (bounds === undefined || this.#hasWarned) return
      this.#hasWarned = true
      const text = `the Map ${publicName} evicts entries beyond maxEntries ${limits[0]} or maxBytes ${limits[1]}, which another definition has set; name these limits in this one too, or lift them with Infinity`
      return warnOnce(logger, text)
    }
    if (this.#isSending) return
    this.#drops = this.#replica.drops
    if ((entries ?? limits[0]) !== limits[0] || (bytes ?? limits[1]) !== limits[1]) void this.#send()
  }

  /** A write may have reached the log behind a drop that this replica had not applied yet. */
  #review(): void {
    const { drops, exists, isOnline } = this.#replica
    if (exists && isOnline && drops !== (this.#drops ?? drops)) this.beforeWrite()
  }

  async #send(): Promise<void> {
    const replica = this.#replica
    this.#isSending = true
    try {
      replica.assertRoom({ method: 'limit', args: this.#given })
      do await replica.execute('limit', this.#given)
      while (replica.machine.state.excess !== undefined)
    } catch (error) {
      // The next write tries again.
      if (!isTransient(error) && !MosaikError.is(error, 'ERR_FULL') && replica.ended === undefined)
        warnOnce(replica.logger, `the limits of the Map ${replica.publicName} do not apply yet: ${(error as Error).message}`)
    }
    this.#isSending = false
    this.#review()
  }
}
