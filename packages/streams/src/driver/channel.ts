import type { Clock, CloseReason, PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { Countable } from '@mosaik/discovery/internal'
import type { ChannelDescription, ChannelInfo, PeerView } from '../types.ts'

/** The services of the node that a channel uses. */
export interface ChannelContext {
  readonly clock: Clock
  viewOf(entry: PeerEntry): PeerView
}

/**
 * The state and statistics of one subscription, as a producer or consumer sees it. A channel starts as `connecting`,
 * may become `connected`, and terminates once. A later subscription gets a new channel.
 */
export class Channel implements Countable {
  readonly peerId: PeerId
  readonly info: ChannelDescription
  /** The peer's newest catalog entry. */
  entry: PeerEntry
  datums = 0
  bytes = 0
  dropped = 0
  connectedAt: number | undefined
  /** Returns the number of items queued on this node: unsent ones at a producer, unread ones at a consumer. */
  queued: () => number = () => 0
  #state: ChannelInfo['state'] = 'connecting'
  readonly #context: ChannelContext
  readonly #closed = Promise.withResolvers<CloseReason>()

  constructor(context: ChannelContext, entry: PeerEntry) {
    this.#context = context
    this.peerId = entry.peerId
    this.entry = entry
    this.info = facade(this)
  }

  get state(): ChannelInfo['state'] {
    return this.#state
  }

  get connected(): boolean {
    return this.#state === 'connected'
  }

  get peer(): PeerView {
    return this.#context.viewOf(this.entry)
  }

  get uptime(): number | undefined {
    return this.connected && this.connectedAt !== undefined ? this.#context.clock.monotonic() - this.connectedAt : undefined
  }

  get closed(): Promise<CloseReason> {
    return this.#closed.promise
  }

  connect(): void {
    if (this.#state !== 'connecting') return
    this.#state = 'connected'
    this.connectedAt = this.#context.clock.monotonic()
  }

  /**
   * Puts the channel back into the `connecting` state while the subscription waits for a lost connection to be
   * restored.
   */
  suspend(): void {
    if (this.#state === 'connected') this.#state = 'connecting'
  }

  /** Terminates the channel at once. `reason` may be a promise if the close reason is not known yet. */
  terminate(reason: CloseReason | Promise<CloseReason>): void {
    this.#state = 'terminated'
    this.#closed.resolve(reason)
  }
}

function facade(channel: Channel): ChannelDescription {
  return {
    get peerId() {
      return channel.peerId
    },
    get peer() {
      return channel.peer
    },
    get state() {
      return channel.state
    },
    get stats() {
      const { datums, bytes, dropped, uptime } = channel
      return { datums, bytes, dropped, uptime }
    },
    get queued() {
      return channel.queued()
    },
    get closed() {
      return channel.closed
    },
  }
}
