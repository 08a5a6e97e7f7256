import type { CallOptions } from '@mosaik/raft'
import type { LocalCopy } from '../../../host/local-copy.ts'
import { storedSizeOf } from '../../../logic/values/stored.ts'
import type { Committed } from '../../../types/index.ts'
import type { KeyWrite } from '../machine/arguments.ts'
import { BATCHER } from '../machine/commands.ts'

/** Limits of one batch. A larger write is sent alone, so that its size cannot fail another call. */
const [MAX_WRITES, MAX_BYTES] = [1_024, 256 * 1024]

interface Batch<V> extends PromiseWithResolvers<Committed<undefined>> {
  readonly writes: KeyWrite<V>[]
  readonly options: CallOptions | undefined
  bytes: number
  /** Whether it has both stores and removals. */
  isMixed: boolean
}

/** Sends the arguments of a `transaction` command, as the handle sends any write. */
type Send = (args: readonly unknown[], options: CallOptions | undefined) => Promise<Committed<unknown>>

/**
 * Collects a handle's consecutive calls of `set` and `delete` into *batches*. A batch is a `transaction` without reads, which
 * members of every release can apply. The log sends the open batch before any other call, so all calls keep their order.
 */
export class WriteBatches<V> {
  readonly #replica: LocalCopy<unknown>
  readonly #send: Send
  #open: Batch<V> | undefined
  /** Size of the mixed batches that have no outcome yet. */
  #mixedBytes = 0

  constructor(replica: LocalCopy<unknown>, send: Send) {
    this.#replica = replica
    this.#send = send
  }

  /** Returns the outcome of the write's batch. With `isAlone`, the write is sent now. */
  add(write: KeyWrite<V>, options: CallOptions | undefined, isAlone: boolean): Promise<Committed<undefined>> {
    const { log, host } = this.#replica
    const bytes = write.text.length + storedSizeOf(write.value)
    const batch = this.#open !== undefined && this.#accepts(this.#open, write, bytes, options) ? this.#open : this.#begin(options)
    batch.isMixed ||= isOfOtherType(batch, write)
    batch.writes.push(write)
    batch.bytes += bytes
    // At the memory limit each write is judged by itself, and in its caller's async context (see `JobCredit`).
    if (isAlone || host.memory.isFull(log)) log.sendGathered()
    return batch.promise
  }

  #accepts(batch: Batch<V>, write: KeyWrite<V>, bytes: number, options: CallOptions | undefined): boolean {
    const { log, host } = this.#replica
    if (batch.writes.length === MAX_WRITES || batch.bytes + bytes > MAX_BYTES || host.memory.isFull(log)) return false
    if (batch.options?.timeout !== options?.timeout || batch.options?.signal !== options?.signal) return false
    return this.#mixedBytes < MAX_BYTES || !isOfOtherType(batch, write)
  }

  #begin(options: CallOptions | undefined): Batch<V> {
    const batch: Batch<V> = { ...Promise.withResolvers(), writes: [], options, bytes: 0, isMixed: false }
    this.#replica.log.gather(() => void this.#close(batch))
    return (this.#open = batch)
  }

  async #close({ writes, options, bytes, isMixed, resolve, reject }: Batch<V>): Promise<void> {
    this.#open = undefined
    const args = [[], writes, BATCHER, 0]
    // A removal must never be refused for lack of room. The stores beside it pass too, so `#accepts` limits their amount.
    const waived = isMixed ? bytes : 0
    if (isMixed) this.#replica.host.memory.jobCredit.waive(args)
    this.#mixedBytes += waived
    try {
      resolve({ version: (await this.#send(args, options)).version, result: undefined })
    } catch (error) {
      reject(error)
    } finally {
      this.#mixedBytes -= waived
    }
  }
}

function isOfOtherType<V>({ writes }: Batch<V>, { value }: KeyWrite<V>): boolean {
  return writes.length > 0 && (writes[0]?.value === undefined) !== (value === undefined)
}
