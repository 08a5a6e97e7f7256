import { LISTENER_TAG, VISITOR_TAG, WATCHER_TAG } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import type { StreamsContext } from '../context.ts'
import { Downstream, type DownstreamOptions } from './downstream.ts'

/** Size of a watcher's queue, in items. No send waits for a watcher, so its queue must hold a whole burst. */
const WATCHER_ITEMS = 65_536

/** Whether a peer only watches the streams of this node. */
export function isWatcher({ discovery }: StreamsContext, peer: PeerEntry): boolean {
  return peer.hasTag(WATCHER_TAG) && !(peer.hasTag(LISTENER_TAG) && discovery.me.hasTag(VISITOR_TAG))
}

/** A producer's subscriptions that get copies of its items, and have no influence on it. A slow one misses items, and counts them itself. */
export class Watchers {
  /** The array is replaced on each change, so running loops are not affected. */
  #all: readonly Downstream[] = []

  get all(): readonly Downstream[] {
    return this.#all
  }

  add(options: Pick<DownstreamOptions, 'context' | 'metrics' | 'link' | 'entry' | 'key' | 'matches' | 'credit'>): Downstream {
    const watcher = new Downstream({
      ...options,
      bufferSize: WATCHER_ITEMS,
      lagging: 'drop',
      lag: 0,
      from: options.context.newSeries(),
      host: {
        onRoom: () => {},
        onSuspended: () => {},
        onEnded: (ended) => (this.#all = this.#all.filter((other) => other !== ended)),
        onLost: () => {},
      },
    })
    this.#all = [...this.#all, watcher]
    return watcher
  }

  show(datum: unknown, bytes: Uint8Array): void {
    for (const watcher of this.#all) if ((watcher.matches?.(datum) ?? true) && !watcher.push(bytes)) watcher.miss()
  }
}
