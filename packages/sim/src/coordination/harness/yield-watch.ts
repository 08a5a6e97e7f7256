import type { LogStore } from '@mosaik/raft'
import { readStoredEntry, readStoredState } from '@mosaik/raft/internal'

/** Learns from a member's store whether its log has the `yield` entry that ends its lineage. */
export class YieldWatch {
  #lineage: string | undefined
  #yieldIndex: number | undefined

  /** Returns `store` itself, so that no write takes longer. */
  watch(store: LogStore): LogStore {
    const write = store.write.bind(store)
    store.write = (change) => {
      const { hardState, truncateFrom = Infinity, entries = [] } = change
      const lineage = hardState === undefined ? this.#lineage : readStoredState(hardState).lineage?.id
      if (lineage !== this.#lineage || truncateFrom <= (this.#yieldIndex ?? 0)) this.#yieldIndex = undefined
      this.#lineage = lineage
      this.#yieldIndex ??= entries.find((entry) => readStoredEntry(entry).kind === 'yield')?.index
      return write(change)
    }
    return store
  }

  hasEnded(lineage: string | undefined): boolean {
    return this.#yieldIndex !== undefined && this.#lineage === lineage
  }
}
