import { AsyncLocalStorage } from 'node:async_hooks'
import { type Codec, type Gauge, type Labels, type Logger, type MetricsScope, MosaikError } from '@mosaik/core'
import { reasonOfError, withReason } from '@mosaik/core/internal'
import { chargedBytes, SELF_LIMITED } from '../kinds/map/logic/bounds.ts'
import { MapEntries } from '../kinds/map/machine/entries.ts'
import type { MapRoom } from '../kinds/map/types.ts'
import type { CollectionCommand, CollectionMachine, Obstacle } from '../machine/types.ts'
import type { CollectionLog } from './log.ts'

/** Fractions of the memory limit. The node warns when its usage reaches `warn`, and again only after it has been below `calm`. */
const SHARES = { calm: 0.7, warn: 0.8 }

/**
 * What a collection may keep only for convenience: from the warning on a `share` of the limit, but at most half of the room that other
 * data leaves, and `bytes` while writes are refused.
 */
const SPARE = { share: 1 / 16, bytes: 64 * 1024 }
const CANNOT_GROW = ' cannot grow: '

/** The credit with which a node starts, and the most that it can save, in bytes. */
const MAX_CREDIT_BYTES = 1024 * 1024

/**
 * Lets the handlers of jobs write at the memory limit, so that a backlog can drain. Their writes spend a *credit*, and each job that
 * they complete earns its size back. Handlers therefore add at most `MAX_CREDIT_BYTES` and one write more than their jobs held.
 */
class JobCredit {
  /** Has a value in the handlers that have started at the limit. Other handlers do not pay for a context. */
  readonly #inHandler = new AsyncLocalStorage<true>()
  /** The `args` of the writes that have been paid for. A write is checked again when it is sent, outside its handler's context. */
  readonly #paid = new WeakSet<object>()
  #bytes = MAX_CREDIT_BYTES

  /** Calls a handler whose writes may spend the credit. */
  run<R>(handler: () => R): R {
    return this.#inHandler.run(true, handler)
  }

  earn(bytes: number): void {
    this.#bytes = Math.min(MAX_CREDIT_BYTES, this.#bytes + bytes)
  }

  /** Lets the write with these arguments pass without paying. */
  waive(args: object): void {
    this.#paid.add(args)
  }

  hasPaid(args: object): boolean {
    return this.#paid.has(args)
  }

  /** Returns whether the credit pays for the write with these arguments, or has already. */
  pays(args: object, size: () => number): boolean {
    if (this.#paid.has(args)) return true
    if (this.#inHandler.getStore() === undefined || this.#bytes <= 0) return false
    this.#bytes -= size()
    this.#paid.add(args)
    return true
  }
}

/** Returns the error of a write that is refused for lack of room. */
export function outOfRoom({ subject, cause }: Obstacle): MosaikError {
  return withReason(new MosaikError('ERR_FULL', `${subject}${CANNOT_GROW}${cause}`), 'out-of-room')
}

/** A replica sends its client only an error's code and text, so `CANNOT_GROW` is part of the protocol. */
function reasonOfSent(error: unknown): 'out-of-room' | undefined {
  return MosaikError.is(error, 'ERR_FULL') && error.message.includes(CANNOT_GROW) ? 'out-of-room' : undefined
}

/** Whether `error`, or its cause, is a result of `outOfRoom`. A fixed limit of one collection, such as a capacity, gives none. */
export function isOutOfRoom(error: unknown): boolean {
  const causes = [error, error instanceof Error ? error.cause : undefined]
  return causes.some((each) => (reasonOfError(each) ?? reasonOfSent(each)) === 'out-of-room')
}

/** Limits for the sum of a node's collections, in bytes. */
export interface MemoryLimits {
  /** The option `memoryLimit`. */
  readonly total: number
  /** The limit for the part that is in the JavaScript heap. */
  readonly heap: number
}

/** The part of `CollectionRuntime` that the budget uses. */
interface Holder {
  readonly root: { readonly publicName: string; readonly machine: CollectionMachine<unknown> }
  readonly log: CollectionLog
  /** Undefined for a standalone collection. */
  readonly slots: object | undefined
  grows(command: CollectionCommand): boolean
  overwrites(command: CollectionCommand): boolean
  machines(): Iterable<CollectionMachine<unknown>>
}

/**
 * Adds up the memory of a node's collections. A node that reaches its limit reports that to its groups. While it is a voter,
 * every member then rejects its own callers' writes that would add data. Applying a write never depends on memory, because
 * members must agree on its outcome.
 */
export class MemoryBudget {
  readonly jobCredit: JobCredit = new JobCredit()
  readonly #limits: MemoryLimits
  readonly #logger: Logger
  readonly #share: Gauge
  readonly #onShare: (share: number) => void
  readonly #used = { total: 0, heap: 0 }
  readonly #holders = new Map<Holder, { total: number; heap: number }>()
  #isFull = false
  /** The fraction of the limit at which the last warning was logged, or 0. */
  #warned = 0
  /**
   * A cached list of the Maps that have `maxBytes`, since a database may have 100 000 collections. `#changed` counts the bytes
   * added or freed since the list was built.
   */
  #bounded: CollectionMachine<unknown>[] = []
  #changed = Infinity

  constructor(limits: MemoryLimits, logger: Logger, metrics: MetricsScope, labels: Labels, onShare: (share: number) => void = () => {}) {
    this.#onShare = onShare
    onShare(0)
    this.#limits = limits
    this.#logger = logger
    this.#share = metrics.gauge('mosaik.collections.memory.used_ratio', labels)
    metrics.gauge('mosaik.collections.memory.limit_bytes', labels).set(limits.total === Infinity ? 0 : limits.total)
  }

  /** The limit that is closest to being reached (total or heap), and the bytes that count towards it. Undefined without a limit. */
  get usage(): { readonly used: number; readonly limit: number } | undefined {
    const part = this.#nearer
    return this.#limits[part] === Infinity ? undefined : { used: this.#used[part], limit: this.#limits[part] }
  }

  /**
   * Returns the node's limit and usage, for the Map `own`. `others` is the bytes of the other Maps whose `maxBytes` is at most
   * the given one, or `SELF_LIMITED`.
   */
  roomOf(own: CollectionMachine<unknown>, maxBytes: number): MapRoom {
    const limit = Math.min(this.#limits.total, this.#limits.heap)
    if (this.#changed > limit / 64) {
      this.#changed = 0
      const all = [...this.#holders.keys()].flatMap((holder) => [...holder.machines()])
      this.#bounded = all.filter((machine) => maxBytesOf(machine) < Infinity)
    }
    const isSmall = (bytes: number): boolean => bytes <= maxBytes || bytes === SELF_LIMITED
    const others = this.#bounded.reduce((sum, machine) => sum + (machine !== own && isSmall(maxBytesOf(machine)) ? machine.bytes : 0), 0)
    const { state } = own
    return {
      own: state instanceof MapEntries ? chargedBytes(state.tree, state.time.timers.size) : 0,
      limit,
      others,
      usedShare: this.#shareOf(this.#nearer),
    }
  }

  add(holder: Holder): void {
    this.#holders.set(holder, { total: 0, heap: 0 })
  }

  /** Called when a collection may have changed. */
  update(holder: Holder, total: number = holder.root.machine.bytes, heap: number = holder.root.machine.heapBytes): void {
    const counted = this.#holders.get(holder)
    if (counted === undefined || (counted.total === total && counted.heap === heap)) return
    this.#changed += Math.abs(total - counted.total)
    this.#used.total += total - counted.total
    this.#used.heap += heap - counted.heap
    counted.total = total
    counted.heap = heap
    this.#review()
  }

  remove(holder: Holder): void {
    this.update(holder, 0, 0)
    this.#holders.delete(holder)
  }

  /** Whether this node or a voter of `log` is full. */
  isFull(log: CollectionLog): boolean {
    return log.client?.isFull ?? (this.#isFull || log.group?.leadership.fullVoter !== undefined)
  }

  /** Returns the cause and the remedy, while `isFull`. */
  whyFull({ group, client }: CollectionLog): string {
    if (client !== undefined) return 'its replica refuses writes that add data'
    const ofVoter = `the voter ${group?.leadership.fullVoter} has reached its memoryLimit; remove data, or see that node's log`
    return group?.leadership.fullDisk()?.cause ?? (this.#isFull ? this.#describe() : ofVoter)
  }

  /** Names the limit that the node would exceed with the present `state` of a client's database and `arriving` bytes, if any. */
  exceededBy(
    state: { readonly memory: { readonly bytes: number; readonly heapBytes: number } },
    arriving: number,
    inHeap: number = 0,
  ): string | undefined {
    const counted = this.#holders.entries().find(([{ root }]) => root.machine.state === state)?.[1] ?? { total: 0, heap: 0 }
    const { total, heap } = this.#limits
    if (this.#used.total - counted.total + state.memory.bytes + arriving >= total) return `memoryLimit (${mib(total)})`
    return this.#used.heap - counted.heap + state.memory.heapBytes + inHeap >= heap ? `their share of the heap (${mib(heap)})` : undefined
  }

  /** Returns how many bytes a collection of `log` may spend on data that it can drop early, such as completed jobs. It has `held` now. */
  spareBytes(log: CollectionLog, held: number): number {
    if (this.isFull(log)) return SPARE.bytes
    const part = this.#nearer
    if (this.#shareOf(part) < SHARES.warn) return Infinity
    return Math.min(SPARE.share * this.#limits[part], Math.max(SPARE.bytes, (this.#limits[part] - this.#used[part] + held) / 2))
  }

  /** Throws `ERR_FULL` if the command would grow a collection while this node or a voter is full, or overwrite while no snapshot fits. */
  assertRoom(holder: Holder, command: CollectionCommand): void {
    const voter = holder.log.group?.leadership.fullVoter
    const { client } = holder.log
    if (!(client?.isFull ?? (this.#isFull || voter !== undefined))) return
    const disk = holder.log.group?.leadership.fullDisk()
    if (!holder.grows(command) && !(disk?.isExhausted === true && holder.overwrites(command))) return
    const codec = holder.root.machine.codecs?.command as Codec<CollectionCommand>
    // A client's replica decides, unless the credit has paid.
    if (this.jobCredit.pays(command.args, () => codec.encode(command).length) || client !== undefined) return
    const subject = `the ${holder.slots === undefined ? 'collection' : 'database'} ${holder.root.publicName}`
    throw outOfRoom({ subject, cause: this.whyFull(holder.log) })
  }

  #review(): void {
    const share = Math.max(this.#shareOf('total'), this.#shareOf('heap'))
    const isFull = share >= 1
    this.#share.set(share)
    this.#isFull = isFull
    this.#onShare(share)
    if (share < SHARES.calm) this.#warned = 0
    const reached = isFull ? 1 : SHARES.warn
    if (share < reached || reached <= this.#warned) return
    this.#warned = reached
    if (this.#holders.keys().every(({ log }) => log.client !== undefined))
      return this.#logger.warn('this client will drop a copy at its limit: %s', this.#describe())
    this.#logger.warn('writes that add data %s with ERR_FULL: %s', isFull ? 'now reject' : 'will soon reject', this.#describe())
  }

  get #nearer(): keyof MemoryLimits {
    return this.#shareOf('heap') > this.#shareOf('total') ? 'heap' : 'total'
  }

  #shareOf(part: keyof MemoryLimits): number {
    return this.#used[part] / this.#limits[part]
  }

  #describe(): string {
    const part = this.#nearer
    const [largest] = [...this.#holders].reduce((a, b) => (b[1][part] > a[1][part] ? b : a))
    const limit = part === 'heap' ? 'their share of the heap' : 'memoryLimit'
    const taken = `this node's collections take ${mib(this.#used[part])}, and ${limit} is ${mib(this.#limits[part])}`
    const which = largest.slots === undefined ? '' : ', and its list() returns the size of each collection'
    return `${taken}; remove data (${largest.root.publicName} has the most${which}), or raise ${part === 'heap' ? '--max-old-space-size' : limit}`
  }
}

function maxBytesOf({ state }: CollectionMachine<unknown>): number {
  return state instanceof MapEntries ? state.limits[1] : Infinity
}

function mib(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
