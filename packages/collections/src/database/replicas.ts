import { closedError, createWatch, MosaikError, type WatchSource } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import { GroupReplica } from '../host/group-replica.ts'
import type { MemoryBudget } from '../host/memory-budget.ts'
import { type RenewalBatch, CollectionReplica, type Execution, type ReplicaInit } from '../host/replica.ts'
import type { CollectionCommand, CollectionMachine } from '../machine/types.ts'
import type { DatabaseCommand } from './machine/commands.ts'
import type { Slot } from './machine/slots.ts'
import type { DatabaseState } from './machine/state.ts'

/** This node's replica of a whole database. */
export class DatabaseReplica extends GroupReplica<DatabaseState> {
  readonly #renewalBatches = new Map<number, RenewalBatch>()

  override renewalBatchOf(timeout: number): RenewalBatch {
    if (!this.#renewalBatches.has(timeout)) this.#renewalBatches.set(timeout, new Set())
    return this.#renewalBatches.get(timeout) as RenewalBatch
  }

  /** An empty collection takes memory too. A replica that is behind cannot tell which collections are missing. */
  override grows(command: DatabaseCommand): boolean {
    return super.grows(command) || (this.membership.isCaughtUp && createsData(command))
  }

  override collections(): Iterable<CollectionMachine<unknown>> {
    return this.machine.state.slots.existing.values().map(({ machine }) => machine)
  }

  /** The database keeps the leases of all its collections, so their commands go to it. */
  override submit(command: DatabaseCommand, options?: CallOptions): Execution {
    const { method, args, to } = command
    if (method === '~open') return super.submit({ method, args: [...args, to?.address ?? ''] }, options)
    if (method === '~renew') return super.submit({ method, args: [args] }, options)
    return super.submit(method === '~revoke' ? { method, args } : command, options)
  }
}

/** Whether a command creates a collection other than Locks, which must work while memory is full. */
function createsData(command: DatabaseCommand): boolean {
  const { to, method, args } = command
  if (to === undefined) return method === 'transaction' && (args[0] as readonly DatabaseCommand[]).some(createsData)
  return !to.exists && to.kind !== 'locks' && to.machine.creates(command)
}

/** The replica of one collection in a database. It wakes only when that collection or the membership changes. */
export class HostedReplica extends CollectionReplica<unknown> {
  readonly database: DatabaseReplica
  readonly slot: Slot
  readonly #wakeups: WatchSource<number>
  /** The slot's serial when the replica was last not replaying. */
  #serial = 0
  #drops = 0
  #hasWarned = false

  constructor(init: ReplicaInit<unknown>, database: DatabaseReplica, slot: Slot) {
    const wakeups = createWatch(0)
    super({ ...init, wakeups })
    this.database = database
    this.slot = slot
    this.#wakeups = wakeups
  }

  get memory(): MemoryBudget {
    return this.database.memory
  }
  override get isDroppable(): boolean {
    return true
  }
  override get exists(): boolean {
    return this.slot.exists
  }
  override get mayShowDropped(): boolean {
    return this.membership.isReplaying
  }
  override get mismatch(): Error | undefined {
    const mismatch = this.mayShowDropped ? undefined : this.database.state.slots.mismatchOf(this.slot)
    return mismatch && new MosaikError('ERR_MACHINE_MISMATCH', mismatch.refused)
  }
  override get drops(): number {
    this.#noteDrop()
    return this.#drops
  }
  override get isHeld(): boolean {
    return this.database.state.isHeld
  }
  protected override get changedAt(): number {
    return this.slot.changedAt
  }

  override renewalBatchOf(timeout: number): RenewalBatch {
    return this.database.renewalBatchOf(timeout)
  }

  addressed({ method, args, sent, encoded }: CollectionCommand): DatabaseCommand {
    return { method, args, sent, encoded, to: this.slot }
  }

  assertRoom(command: CollectionCommand): void {
    this.database.assertRoom(this.addressed(command))
  }

  submit(command: CollectionCommand, options?: CallOptions): Execution {
    return this.database.submit(this.addressed(command), options)
  }

  wake(): void {
    this.#noteDrop()
    if (!this.#hasWarned && this.mismatch !== undefined) {
      this.#hasWarned = true
      const text =
        'collection %s: its database has it with another kind or capacity, so this node cannot use it; give all programs the same definition'
      this.logger.warn(text, this.publicName)
    }
    this.onWakeup()
    this.#wakeups.set(this.#wakeups.value + 1)
  }

  close(): Promise<void> {
    this.end(this.database.ended ?? closedError(`the collection ${this.name}`))
    return Promise.resolve()
  }

  #noteDrop(): void {
    if (this.#serial === this.slot.serial || this.mayShowDropped) return
    if (this.#serial !== 0) this.#drops++
    this.#serial = this.slot.serial
  }
}
