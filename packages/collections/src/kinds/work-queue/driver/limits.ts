import { MosaikError } from '@mosaik/core'
import type { Control } from '../logic/controls.ts'
import type { WorkQueueState } from '../machine/state.ts'
import { wallTime } from '../../../host/time/lease-keeper.ts'
import { type LocalCopy, isCreationRefused } from '../../../host/local-copy.ts'

/** Stores the limits of a writer's definition when it opens. It adds them again if the queue lacks them, as after a drop. */
export class QueueLimitSender {
  readonly #replica: LocalCopy<WorkQueueState<unknown, unknown>>
  readonly #controls: readonly Control[]
  readonly #closed: AbortSignal
  #isSending = false

  constructor(replica: LocalCopy<WorkQueueState<unknown, unknown>>, controls: readonly Control[], closed: AbortSignal) {
    this.#replica = replica
    this.#controls = controls
    this.#closed = closed
    void this.#send('configure')
    replica.listen(() => this.#review(), closed)
  }

  /** Sends the limits if the queue lacks one. A limit that another program has lifted is `Infinity`, and so is not missing. */
  beforeWrite(): void {
    const { controls } = this.#replica.machine.state.queue.index
    if (!this.#isSending && this.#controls.some(({ control }) => controls[control] === undefined)) void this.#send('complement')
  }

  /** Sends the limits just ahead of a worker's registration, which may follow a drop that this replica has not seen. */
  beforeWork(): void {
    const replica = this.#replica
    // If the command fails, so does the registration, which is then repeated.
    if (replica.slot !== undefined) replica.execute('complement', [this.#controls, wallTime(replica.clock)]).catch(() => {})
  }

  /** Does nothing while the queue is dropped, because only a program's write may create it again. */
  #review(): void {
    if (this.#replica.exists && this.#replica.isOnline) this.beforeWrite()
  }

  async #send(method: 'configure' | 'complement'): Promise<void> {
    const replica = this.#replica
    const args = [this.#controls, wallTime(replica.clock)]
    this.#isSending = true
    try {
      replica.assertRoom({ method, args })
      await replica.executeUntilApplied(method, args, this.#closed)
      this.#isSending = false
      this.#review()
    } catch (error) {
      // A database that refuses the queue also refuses the handle's other writes, which then try again.
      if (isCreationRefused(error)) this.#isSending = false
      else if (!MosaikError.is(error, 'ERR_CLOSED')) replica.logError("the queue's limits could not be set:\n%o", error)
    }
  }
}
