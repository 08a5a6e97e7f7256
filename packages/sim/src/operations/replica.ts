import { mapWatch, MosaikError } from '@mosaik/core'
import type { Change, Collection, Committed, Version } from '@mosaik/node'
import { checkEnd, isRejectedForFlaw, optionsOf } from '../calls.ts'
import type { CallConditions } from '../calls.ts'
import { CallResults } from './oracle/answers.ts'
import { writeText, versionText } from './oracle/calls.ts'
import type { RecordedCall } from './oracle/calls.ts'
import { snapshotContentOf, valueNumberOf } from './oracle/content.ts'
import type { Content } from './oracle/content.ts'
import type { DataCopy, Oracle } from './oracle/oracle.ts'
import type { OperationsRun } from './run.ts'
import type { DrawnWrite } from './writes.ts'

type Method = (...args: unknown[]) => Promise<Committed<unknown>>
type Displaced = readonly { readonly kept?: unknown; readonly value: unknown }[]

/** The default timeout of a call. */
export const REPLICA_CALL_MS = 15_000
const UNKNOWN_OUTCOMES = ['ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_CLOSED'] as const

/**
 * One collection on one simulated process. It makes the calls, and reports everything that the handle shows to the
 * checker (oracle).
 */
export class ObservedReplica {
  readonly name: string
  readonly handle: Collection<unknown>
  readonly oracle: Oracle
  readonly copy: DataCopy
  content: Content
  /** Virtual time at which the replica first came online. */
  onlineAt = Infinity
  /**
   * Whether the replica is switching to another lineage because of a merge. It becomes true when the replica enters a
   * lineage that is not a child (a direct continuation) of its previous one. It becomes false when the replica is
   * online again.
   */
  isMerging = false
  readonly #run: OperationsRun
  /** The pending calls. The value is true if the replica had been online at some time before the call was made. */
  readonly #pending = new Map<RecordedCall, boolean>()
  /**
   * Snapshots of the replica's recent states, keyed by version. When the handle reports a `reset` change, the simulator
   * needs the state at the version of that reset. The handle may have applied later writes by then, so the simulator
   * looks the state up here.
   */
  readonly #states = new Map<string, unknown>()
  /** The snapshot of the handle when it was opened. */
  readonly #empty: unknown
  readonly #answers: CallResults
  #callCount = 0
  #lineage: string | undefined
  #isCurrent = false
  #hasLagged = false
  #isKilled = false

  constructor(run: OperationsRun, name: string, handle: Collection<unknown>, oracle: Oracle, copy: DataCopy) {
    this.#answers = new CallResults(run, `${name} ${oracle.kind}`)
    this.#run = run
    this.name = name
    this.handle = handle
    this.oracle = oracle
    this.copy = copy
    this.#empty = handle.snapshot()
    this.content = this.#read(this.#empty)
    mapWatch(handle.group.position, () => {
      if (this.#states.size > 64) this.#states.delete(this.#states.keys().next().value as string)
      this.#states.set(versionText(handle.version), this.#snapshot())
    })
    for (const following of [this.#followChanges(), this.#followEvents()]) following.catch((error: unknown) => this.#onError(error))
  }

  /**
   * Performs a write on this replica, and waits until the call has ended. Resolves to true if the call returned a
   * result, and never rejects. `given` is either the call's timeout and abort signal, or just its timeout in ms.
   */
  async call(write: DrawnWrite, given?: CallConditions | number): Promise<boolean> {
    const limits = typeof given === 'object' ? given : { timeout: given ?? REPLICA_CALL_MS, signal: undefined }
    const number = ++this.#callCount
    const [run, { group }] = [this.#run, this.handle]
    const call: RecordedCall = { ...write, caller: this.name, at: run.now, state: 'pending', endedAt: Infinity, spansLeaders: false }
    const { lineage, term } = group
    this.oracle.called(call)
    this.#pending.set(call, this.onlineAt <= run.now)
    run.count('writes')
    try {
      const method = (this.handle as unknown as Record<string, Method>)[write.method] as Method
      const sent = method.call(this.handle, ...write.args, given === undefined ? {} : optionsOf(limits))
      checkEnd(sent, limits, run.world.clock, (problem) =>
        run.violate('calls-fail-alone', `${writeText(write)} of ${this.name} ${problem}`),
      )
      const { version, result } = await sent
      if (this.#isKilled) return false
      this.#answers.returned(number, { write, version, result })
      const isRefused = this.oracle.kind !== 'set' && (result === false || (write.method === 'set' && result === undefined))
      call.version = version
      call.spansLeaders = group.lineage !== lineage || group.term !== term
      this.#end(call, isRefused ? 'refused' : 'acknowledged')
      if (!isRefused) this.oracle.acknowledged(this.copy, call)
      run.availability.answered(this.oracle.kind, version.lineage, call)
      return true
    } catch (error) {
      const isUnsent = MosaikError.is(error, 'ERR_OFFLINE') || isRejectedForFlaw(limits, error)
      const isAborted = limits.signal?.aborted === true && error === limits.signal.reason
      if (!isUnsent && !isAborted && !UNKNOWN_OUTCOMES.some((code) => MosaikError.is(error, code))) this.#onError(error)
      if (!this.#isKilled) this.#end(call, isUnsent ? 'unsent' : 'unknown')
      // A call that was aborted, or had an unusually short timeout, may still take effect after it has failed. To allow
      // for that, postpone its recorded end time, as if the call had lasted at least the normal timeout
      // (`REPLICA_CALL_MS`).
      if (isAborted || (given === limits && limits.timeout < REPLICA_CALL_MS))
        call.endedAt = Math.max(call.endedAt, call.at + REPLICA_CALL_MS)
      return false
    }
  }

  /**
   * Checks the invariants of this replica while it is running.
   *
   * The checks use this object's own record of the collection, which is updated from the handle's `changes()`. This
   * method is called from a timer, which fires after all pending changes have been delivered, so that record is up to
   * date.
   */
  observe(): void {
    const { handle, oracle } = this
    if (this.#hasLagged) this.#replace(handle.version, this.#snapshot(), [])
    for (const [call, isTimed] of this.#pending) {
      if (isTimed && this.#run.availability.checkWait(oracle.kind, call)) break
    }
    if (!handle.isOnline) this.#isCurrent = false
    if (!handle.isOnline || this.#isCurrent) return
    this.#isCurrent = true
    this.isMerging = false
    this.onlineAt = Math.min(this.onlineAt, this.#run.now)
    oracle.checkOnline(this.copy, handle.version, this.content, this.name)
  }

  /**
   * Returns the entries of this replica's collection as a string. Also checks that replaying the collection's
   * `changes()` events results in the same entries.
   */
  shown(): string {
    const text = (content: Content): string => {
      const entries = content.entries()
      return (this.oracle.kind === 'vec' ? entries : entries.sort(([a], [b]) => a - b)).join(' ')
    }
    const shown = text(this.#read(this.handle.snapshot()))
    if (shown !== text(this.content)) {
      this.#run.violate(
        'changes-tell-all',
        `${this.name} shows ${shown.slice(0, 300)}, but replaying its changes() gives ${text(this.content).slice(0, 300)}`,
      )
    }
    return shown
  }

  /** Records that the replica's process is about to close or be killed. */
  stop(isKilled: boolean): void {
    this.#isKilled = isKilled
    for (const call of this.#pending.keys()) {
      this.#pending.set(call, false)
      if (isKilled) this.#end(call, 'unknown')
    }
  }

  /** A restarted replica refuses reads while it has unloaded a large state. It is then empty, at index 0. */
  #snapshot(): unknown {
    try {
      return this.handle.snapshot()
    } catch (error) {
      if (MosaikError.is(error, 'ERR_OFFLINE') && this.handle.group.position.value.index === 0) return this.#empty
      throw error
    }
  }

  #end(call: RecordedCall, state: RecordedCall['state']): void {
    call.state = state
    call.endedAt = this.#run.now
    if (this.#pending.get(call) === true && this.#run.availability.checkWait(this.oracle.kind, call)) this.#run.count('timed writes')
    this.#pending.delete(call)
    this.#run.detail?.(`${this.name} ${this.oracle.kind}.${writeText(call)}: ${state} ${call.version ? versionText(call.version) : ''}`)
  }

  async #followChanges(): Promise<void> {
    for await (const change of this.handle.changes()) if (!this.#isKilled) this.#onChange(change)
  }

  #onChange(change: Change): void {
    if (change.type === 'lagged') {
      this.#hasLagged = true
      this.oracle.blindUntil = Math.max(this.oracle.blindUntil, this.#run.now)
    } else if (change.type === 'reset') {
      const [{ version }, { displaced = [] }] = [change, change as { displaced?: Displaced }]
      const key = versionText(version)
      if (key === versionText(this.handle.version)) this.#states.set(key, this.#snapshot())
      if (!this.#states.has(key))
        this.#run.violate('changes-tell-all', `${this.name} reports a reset to ${key}, a version that it never had`)
      else this.#replace(version, this.#states.get(key), displaced)
    } else if (!this.#hasLagged) {
      const { type: _type, result, version, method, ...named } = change
      const write = { method: method as string, args: Object.values(named) }
      this.#answers.reported({ write, version, result })
      // A compare-and-exchange whose comparison failed has no effect. Rely on the collection's reported result to tell
      // whether it failed.
      //
      // Repeating the comparison against `this.content` would give wrong answers. The simulator pads some values to
      // make them large, but `this.content` holds them without the padding.
      const isMismatch = result === false && write.method.startsWith('compareExchange')
      const effect = isMismatch ? { added: [], removed: [], touched: [] } : this.content.apply(write.method, write.args)
      this.oracle.applied(this.copy, write, version, effect, this.#isCurrent && this.handle.isOnline)
    }
  }

  #replace(version: Version, snapshot: unknown, displaced: Displaced): void {
    // Extract the value from the winner or the loser of a merge conflict. A priority queue reports each of them as an
    // array, whose last item is the value.
    const valueOf = (side: unknown): number => valueNumberOf(Array.isArray(side) ? side.at(-1) : side)
    const pairs = displaced.map(({ kept, value: loser }) =>
      kept === undefined ? ([valueOf(loser)] as const) : ([valueOf(loser), valueOf(kept)] as const),
    )
    this.content = this.#read(snapshot)
    if (this.onlineAt === Infinity && this.content.size > 0) this.#run.count('snapshots installed')
    this.#isCurrent = false
    this.#hasLagged = false
    const lost = pairs.length === 0 ? '' : `, displaced: ${pairs.map(([loser]) => loser).join()}`
    this.#run.log(`  ${this.name} ${this.oracle.kind}: reset to ${versionText(version)} with ${this.content.size} entries${lost}`)
    this.oracle.replaced(this.copy, version, this.content, pairs)
  }

  async #followEvents(): Promise<void> {
    const [run, name] = [this.#run, `${this.name} ${this.oracle.kind}`]
    for await (const event of this.handle.group.events()) {
      if (this.#isKilled) return
      if (event.type === 'failed') run.violate('nobody-fails', `${name} failed: ${event.error.stack}`)
      else if (event.type === 'diverged') run.violate('nobody-fails', `${name} diverged at index ${event.index}`)
      else if (event.type === 'lineage') this.#onLineage(event.lineage, event.parent)
      else if (event.type === 'leader') run.detail?.(`${name}: leader ${run.nameOf(event.leader)} in term ${event.term}`)
      else if (event.type !== 'membership') run.detail?.(`${name}: ${event.type}`)
      else run.detail?.(`${name}: members ${event.members.map(({ peerId, standing }) => `${run.nameOf(peerId)} ${standing}`).join(', ')}`)
    }
  }

  #onLineage(lineage: string, parent: string | undefined): void {
    const { kind } = this.oracle
    this.#run.log(`  ${this.name} ${kind}: lineage ${lineage.slice(0, 6)}${parent === undefined ? '' : `, child of ${parent.slice(0, 6)}`}`)
    if (this.onlineAt < Infinity && this.#lineage !== parent && this.#lineage !== lineage) {
      this.isMerging = true
      this.#run.count('lineage changes')
    }
    this.#lineage = lineage
    this.#isCurrent = false
    if (parent !== undefined) this.#run.availability.sawLineage(kind, lineage)
  }

  #onError(error: unknown): void {
    if (!this.#isKilled) this.#run.surprise(error)
  }

  #read(snapshot: unknown): Content {
    return snapshotContentOf(this.oracle.kind, this.#run.plan.system.capacity, snapshot)
  }
}
