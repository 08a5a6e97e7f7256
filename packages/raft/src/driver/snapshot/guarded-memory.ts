import { type Codec, datumCodec, MosaikError } from '@mosaik/core'
import type { SnapshotItem, SnapshotReceiver, SnapshotSource, StateMachine } from '../../types.ts'
import { singleItem } from '../../wire/chunks.ts'
import { type GuardedMachine, isKeyed } from '../machine/guarded-machine.ts'
import { synchronous } from '../machine/synchronous.ts'

const INSTALLING = 'installing a snapshot'
const TAKING = 'taking a snapshot'
const LISTING_ITEMS = 'listing the items of a snapshot'

interface LossySource {
  readonly source: SnapshotSource
  readonly loss: Error | undefined
}

/** Calls the methods through which a machine in memory gives and takes its state. */
export class GuardedMemory {
  readonly #machine: GuardedMachine
  readonly #snapshots: Codec<unknown>
  /** The machine's state before the first command, kept for `clear`. */
  readonly #genesis: LossySource
  /** Set while the state comes from a `clear` that has lost content. No snapshot of it may replace the log. */
  #loss: Error | undefined

  constructor(machine: GuardedMachine) {
    const { codecs } = machine.unguarded as StateMachine<unknown, unknown, unknown>
    this.#machine = machine
    this.#snapshots = datumCodec(codecs?.snapshot, machine.losses.codec('snapshot()'))
    this.#genesis = this.#lossySource()
  }

  /** Resets the state to what it was before the first command. */
  clear(): void {
    const receiver = this.receiver()
    receiver.add([...this.#genesis.source.items()])
    receiver.commit()
    this.#loss = this.#genesis.loss
  }

  /** Like `source`, but if the machine gives no complete snapshot, the view throws when it is read. */
  view(): SnapshotSource {
    try {
      return this.#loss === undefined ? this.source() : failedSource(this.#loss)
    } catch (error) {
      return failedSource(error as Error)
    }
  }

  /**
   * Returns an immutable view of the current state, as snapshot items. If the state machine has no keyed items, the
   * only item is its encoded snapshot. Both this method and reading the items can throw `ERR_GROUP_FAILED`.
   * Throws `ERR_INVALID_DATUM` if the snapshot would lose content.
   */
  source(): SnapshotSource {
    const { source, loss } = this.#lossySource()
    if (loss !== undefined) throw loss
    return source
  }

  /** Like `source`, but returns the error for lost content beside the view. */
  #lossySource(): LossySource {
    const machine = this.#machine.unguarded
    const source = this.#guarded(TAKING, () =>
      isKeyed(machine)
        ? this.#guardedSource(synchronous('source', machine.source()))
        : singleItem(new Uint8Array(this.#snapshots.encode(synchronous('snapshot', machine.snapshot())))),
    )
    const lost = this.#machine.losses.take()
    const message = `a snapshot of the state machine '${machine.name}' would lose content: ${lost}; make snapshot() return plain data`
    return { source, loss: lost === undefined ? undefined : new MosaikError('ERR_INVALID_DATUM', message) }
  }

  /**
   * Returns the state machine's current state, to be passed to the application in the `superseded` event. That event
   * reports that another lineage has absorbed this member's lineage.
   *
   * The result is the machine's `snapshot()`, or its `source()` if it stores its state as keyed items. Throws
   * `ERR_GROUP_FAILED`.
   */
  state(): unknown {
    const machine = this.#machine.unguarded
    return this.#guarded(TAKING, () => (isKeyed(machine) ? machine.source() : machine.snapshot()))
  }

  /**
   * Prepares to install a snapshot. The returned receiver builds a new state from the snapshot's items. The current
   * state is untouched until the receiver's `commit` is called. This method and the receiver throw `ERR_GROUP_FAILED`.
   */
  receiver(stamps?: readonly SnapshotItem[], isOwn?: boolean): SnapshotReceiver {
    const machine = this.#machine.unguarded
    const doing = INSTALLING
    const receiver = this.#guarded(doing, () => {
      if (stamps !== undefined && this.#machine.merging !== undefined) return this.#machine.merging.receiver(stamps, isOwn)
      return isKeyed(machine) ? synchronous('receiver', machine.receiver()) : this.#valueReceiver(machine)
    })
    return {
      add: (items) => this.#guarded(doing, () => synchronous('add', receiver.add(items))),
      commit: () => {
        this.#guarded(doing, () => synchronous('commit', receiver.commit()))
        this.#loss = undefined
      },
    }
  }

  #guardedSource(source: SnapshotSource): SnapshotSource {
    const items = (from?: Uint8Array): Iterable<SnapshotItem> => this.#guardedItems(source, from)
    const pack = source.packItems?.bind(source)
    if (pack === undefined) return { count: source.count, items }
    return {
      count: source.count,
      items,
      packItems: (...args) => this.#guarded(LISTING_ITEMS, () => synchronous('packItems', pack(...args))),
    }
  }

  *#guardedItems(source: SnapshotSource, from: Uint8Array | undefined): Generator<SnapshotItem, void, undefined> {
    try {
      let given = 0
      for (const item of synchronous('items', source.items(from))) {
        given++
        yield item
      }
      if (from === undefined && given !== source.count)
        throw new Error(`the snapshot source has a count of ${source.count}, but returned ${given} items`)
    } catch (cause) {
      throw this.#machine.failure(LISTING_ITEMS, cause)
    }
  }

  #valueReceiver(machine: StateMachine<unknown, unknown, unknown, unknown, unknown>): SnapshotReceiver {
    let state: unknown
    return {
      add: ([item]) => {
        state = this.#snapshots.decode((item as SnapshotItem)[1])
      },
      commit: () => synchronous('install', machine.install(state)),
    }
  }

  #guarded<T>(doing: string, work: () => T): T {
    try {
      return work()
    } catch (cause) {
      throw this.#machine.failure(doing, cause, doing === INSTALLING ? this.#machine.adviceOnState : '')
    }
  }
}

/** Returns a view that throws `error` when it is read. */
function failedSource(error: Error): SnapshotSource {
  const items = (): never => {
    throw error
  }
  return { count: 0, items }
}
