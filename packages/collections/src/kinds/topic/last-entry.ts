import type { LocalCopy } from '../../host/local-copy.ts'
import type { TopicState } from './state.ts'

/** The entry behind which a `read` loop continues. Restored volumes give its position to another entry, within the same lineage. */
export class LastEntry<T> {
  readonly #replica: LocalCopy<TopicState<T>>
  #position = -1
  #time: number | undefined
  /** The client's `setbacks` when the entry was noted. */
  #setbacks: number | undefined
  #value: Uint8Array = new Uint8Array()

  constructor(replica: LocalCopy<TopicState<T>>) {
    this.#replica = replica
  }

  /** Whether the entry is gone, or is another one. An entry that retention has removed counts only if the group has lost entries since. */
  get isLost(): boolean {
    const { machine, isOnline } = this.#replica
    const { log } = machine.state
    if (this.#position < 0) return false
    if (this.#position < log.start) return this.#setbacks !== this.#replica.log.client?.setbacks
    if (this.#position >= log.end) return isOnline
    return log.timeAt(this.#position) !== this.#time || Buffer.compare(log.valueAt(this.#position), this.#value) !== 0
  }

  /** Remembers the entry at `position`, if the topic has it. */
  note(position: number): void {
    const { log } = this.#replica.machine.state
    if (position < log.start || position >= log.end) return
    this.#position = position
    this.#setbacks = this.#replica.log.client?.setbacks
    this.#time = log.timeAt(position)
    this.#value = log.valueAt(position)
  }
}
