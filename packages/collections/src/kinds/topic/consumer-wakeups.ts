import type { LocalCopy } from '../../host/local-copy.ts'
import type { TopicState } from './state.ts'

export interface WokenConsumer {
  /** The `keyText` of its cursor. */
  readonly key: string
  /** Looks at the state again. Returns whether the consumer is *idle*: it owns its cursor, and waits at the end of the topic. */
  onChange(): boolean
}

/**
 * Passes the replica's changes to the consumers of one handle. An idle consumer hears only of those that can concern it, so
 * that storing one cursor costs nothing for the consumers of the others.
 */
export class ConsumerWakeups<T> {
  readonly #replica: LocalCopy<TopicState<T>>
  readonly #awake = new Set<WokenConsumer>()
  /** The idle consumers by their keys. A cursor has one owner. */
  readonly #idle = new Map<string, WokenConsumer>()
  /** The latest result of `#commonState`. */
  #seen: readonly unknown[] = []
  #listening: AbortController | undefined

  constructor(replica: LocalCopy<TopicState<T>>) {
    this.#replica = replica
  }

  add(consumer: WokenConsumer): void {
    this.#awake.add(consumer)
    if (this.#listening !== undefined) return
    this.#listening = new AbortController()
    this.#replica.listen(() => this.#onChange(), this.#listening.signal)
    this.#replica.machine.state.cursorListeners.add(this.#onCursor)
  }

  /** Notes that a consumer may no longer be idle. */
  rouse(consumer: WokenConsumer): void {
    if (this.#idle.get(consumer.key) === consumer) this.#onCursor(consumer.key)
  }

  delete(consumer: WokenConsumer): void {
    this.rouse(consumer)
    this.#awake.delete(consumer)
    if (this.#awake.size + this.#idle.size > 0) return
    this.#listening?.abort()
    this.#listening = undefined
    this.#replica.machine.state.cursorListeners.delete(this.#onCursor)
  }

  readonly #onCursor = (key: string): void => {
    const consumer = this.#idle.get(key)
    if (consumer === undefined) return
    this.#idle.delete(key)
    this.#awake.add(consumer)
  }

  #onChange(): void {
    const common = this.#commonState()
    if (common.some((part, i) => part !== this.#seen[i])) {
      for (const consumer of this.#idle.values()) this.#awake.add(consumer)
      this.#idle.clear()
    }
    this.#seen = common
    for (const consumer of this.#awake) {
      if (!consumer.onChange() || this.#idle.has(consumer.key)) continue
      this.#awake.delete(consumer)
      this.#idle.set(consumer.key, consumer)
    }
  }

  /** Returns all that an idle consumer depends on, apart from its own cursor and lease. A snapshot replaces `cursors`. */
  #commonState(): readonly unknown[] {
    const { machine, log } = this.#replica
    return [machine.state.log.end, machine.state.cursors, log.lineage, log.client?.lacksCopy]
  }
}
