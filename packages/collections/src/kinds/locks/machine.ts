import { canonical, decodeCanonical } from '@mosaik/core'
import { Unfinished } from '@mosaik/core/internal'
import type { PreparedMerge, Steps } from '@mosaik/raft/internal'
import { eachInSteps, STEP_SIZE } from '../../logic/steps.ts'
import { Stamper } from '../../logic/stamps/stamper.ts'
import { createKeyTree, type KeyTree, treeLoader, treeSource } from '../../logic/structures/key-tree.ts'
import { holderOf, type LockRequest, LockTable } from './logic/lock-table.ts'
import { checkedArgument, countArgument, flagArgument, textArgument } from '../../logic/values/argument.ts'
import { elementOf } from '../../logic/values/element.ts'
import type { LockHolder } from './types.ts'
import { CHANGES_BACKLOG, CommandScope } from '../../machine/command-scope.ts'
import { type GateDecision, LocksState } from './state.ts'
import { createMachine } from '../../machine/machine.ts'
import { mergeableKeyed, treeDraft } from '../../machine/merge/by-key.ts'
import type { MergeContext } from '../../machine/merge/context.ts'
import { command, CUSTOM_WRITE, HOUSEKEEPING, type Method, URGENT } from '../../machine/command.ts'
import { leaseArgument, Timekeeper } from '../../machine/time/timekeeper.ts'
import type { KindMachine, MachineOptions, PreparedPart, CollectionCommand, SharedState } from '../../machine/types.ts'

export const MAX_LOCK_NAME = 1_024
/** Maximum number of requests that hold or wait in one collection. */
export const MAX_LOCK_REQUESTS = 65_536
const REQUEST_BYTES = 600
const TOKENS_PER_MS = 1_024
/** Latest wall time that counts for tokens, ms. It is in the year 2223, and leaves room below 2⁵³. */
const MAX_WALL = 8e12
/** Key of the only stamped entry, which holds the last token. A merge needs nothing else of another lineage. */
const LAST_TOKEN = 'token'

/**
 * The result of `acquire`:
 * - `accepted`: the request holds the lock or waits for it.
 * - `busy`: the request would have to wait, and has asked not to.
 * - `undecided`: the request has asked not to wait, and the leader has not decided yet whether locks may be granted.
 */
export type AcquireResult = 'accepted' | 'busy' | 'undecided' | 'full' | 'no-lease'

/** Creates the state machine of Locks. docs/protocol/locks.md describes its commands. */
export function locksMachine(options: MachineOptions): KindMachine<LocksState> {
  const locks = new Locks(options.shared)
  const { state, stamper, scope, time } = locks
  const count = countArgument('token')
  const decode = (_: string, bytes: Uint8Array): number => count.receive(decodeCanonical(bytes))
  const keyed = mergeableKeyed<number>({
    tree: () => locks.tokens,
    draft: () => treeDraft(locks.tokens, (tree) => (locks.tokens = tree)),
    encode: (token) => canonical(token),
    decode,
    displaced: undefined,
  })
  return createMachine(options, {
    kind: 'locks',
    state,
    methods: () => locks.methods(),
    result: elementOf(undefined),
    stamper,
    scope,
    time,
    sections: () => state.sections(),
    entries: () => ({
      ...keyed,
      holds: (entries) => entries.map(() => false),
      *merge(records, merge) {
        const prepared = locks.merge(records, merge, decode)
        yield
        return prepared
      },
    }),
    prepare: (commands) => locks.prepare(commands),
    use: () => (state.table.requests.size > 0 ? 'a lock is held or awaited' : undefined),
    size: () => state.table.heldLocks,
    heapBytes: () => locks.tokens.heapBytes + REQUEST_BYTES * state.table.requests.size,
    source: () => treeSource(locks.tokens, (token) => token),
    loader: () => treeLoader(decode, (tree) => (locks.tokens = tree)),
  })
}

/** Declares the command with which a leader says whether locks may be granted in its term. */
export function gateMethod(decide: (gate: GateDecision, wall: number) => boolean): Method {
  const args = [countArgument('term'), textArgument('lineage', 64), flagArgument('isOpen'), countArgument('wall')] as const
  return command(args, { role: URGENT, level: 0, grows: 'never', result: 'plain' }, (term, lineage, isOpen, wall) =>
    decide({ term, lineage, isOpen }, wall),
  )
}

/** The rules of Locks. Each `wall` is the wall time of the node that sent the command, ms. */
class Locks {
  readonly state: LocksState
  readonly #shared: SharedState | undefined
  readonly stamper = new Stamper()
  readonly scope = new CommandScope()
  readonly time = new Timekeeper({ level: 0, leaseEnded: (id, wall) => this.#endLease(id, wall) })
  tokens: KeyTree<number> = createKeyTree()

  constructor(shared: SharedState | undefined) {
    this.#shared = shared
    this.state = new LocksState(shared)
  }

  /** Checks that the locks of a transaction's `holds` commands are still held. */
  prepare(commands: readonly CollectionCommand[]): PreparedPart {
    const isHeld = commands.every(({ args }) => this.state.table.find(args[0] as string, args[1] as number)?.grant?.isOutdated === false)
    return isHeld ? {} : { refusal: { code: 'ERR_LEASE_LOST', refused: 'the lock is no longer held; acquire it again' } }
  }

  methods(): Record<string, Method> {
    const [lease, number, wall] = [leaseArgument(), countArgument('number'), countArgument('wall')]
    const mode = checkedArgument<LockHolder['mode']>('mode', 'exclusive or shared', (data) => data === 'exclusive' || data === 'shared')
    const request = [lease, number, textArgument('name', MAX_LOCK_NAME), mode, flagArgument('mayWait'), wall] as const
    const holds = command([lease, number], { role: HOUSEKEEPING, level: 2, grows: 'never', result: 'plain' }, () => {})
    const removal = { ...CUSTOM_WRITE, creates: false }
    return {
      // The memory limit does not apply: requests have a limit of their own, and a program may need a lock to remove data.
      acquire: command(request, { role: CUSTOM_WRITE, level: 0, grows: 'never', result: 'plain' }, (...args) =>
        this.#acquire({ lease: args[0], number: args[1], name: args[2], mode: args[3] }, args[4], args[5]),
      ),
      ...(this.#shared && { holds }),
      release: command([lease, number, wall], { role: removal, level: 0, grows: 'never', result: 'plain' }, (id, n, now) => {
        const found = this.state.table.find(id, n)
        if (found !== undefined) this.#remove([found], now)
        return found !== undefined
      }),
      '~gate': gateMethod((gate, now) => this.#decide(gate, now)),
    }
  }

  /**
   * Adopts the last fencing token of a lineage that has ended. An external store may have seen that token, and would then always
   * refuse the lower tokens of this lineage's holders. Those holders are told to release their locks. They keep them until they
   * do, because they may not have heard of the merge yet.
   */
  merge(records: Iterable<Uint8Array>, merge: MergeContext, decode: (key: string, bytes: Uint8Array) => number): PreparedMerge {
    const theirs = Array.from(records, (record) => merge.read(record))
      .flat()
      .find(({ key }) => key === LAST_TOKEN)
    const token = (theirs?.value && merge.decode(() => decode(LAST_TOKEN, theirs.value as Uint8Array))?.value) ?? 0
    const isHigher = token > this.#lastToken
    const isAbsent = this.#shared !== undefined && this.#lastToken === 0
    if (theirs === undefined || !((isHigher && !isAbsent) || merge.isNewToUs(theirs.stamp))) return { isChanged: false, commit: () => {} }
    const outdating = this.state.outdate(token)
    const stamp = merge.table.pack(theirs.stamp.session, theirs.stamp.number, 0, true)
    const commit = (): void => {
      if (isHigher) this.tokens.set(LAST_TOKEN, token, stamp)
      if (this.#shared !== undefined) this.#shared.token = Math.max(this.#shared.token, token)
      outdating.commit()
    }
    return { isChanged: isHigher || outdating.isChanged, commit }
  }

  get #lastToken(): number {
    return this.tokens.get(LAST_TOKEN) ?? 0
  }

  get #mayGrant(): boolean {
    const { term, isOpen } = this.state.gate
    return isOpen && term === this.scope.context.term
  }

  #acquire(asked: Pick<LockRequest, 'lease' | 'number' | 'name' | 'mode'>, mayWait: boolean, wall: number): AcquireResult {
    const { lease, number, name, mode } = asked
    const { state } = this
    const peer = this.time.leases.get(lease)?.peer
    if (peer === undefined) return 'no-lease'
    if (state.table.find(lease, number) !== undefined) return 'accepted'
    const isBusy = state.table.isBusy(name, mode)
    const mustWait = isBusy || !this.#mayGrant
    if (mustWait && !mayWait) return isBusy || state.gate.term === this.scope.context.term ? 'busy' : 'undecided'
    if (state.table.requests.size >= MAX_LOCK_REQUESTS) return 'full'
    const request: LockRequest = { serial: ++state.serial, name, mode, peer, lease, number, grant: undefined }
    if (mustWait) state.table.put(request)
    else this.#grant(request, wall)
    return 'accepted'
  }

  /** Removes requests, and grants their locks to the next waiters in the same command. */
  #remove(requests: readonly LockRequest[], wall: number): void {
    for (const request of requests) {
      this.state.table.remove(request)
      if (request.grant !== undefined) this.#publish('release', request)
    }
    for (const { name } of requests) this.#advance(name, wall)
  }

  #endLease(id: string, wall: number): Unfinished<void> | void {
    const requests = this.state.table.ofLease(id)
    return requests.length > STEP_SIZE ? new Unfinished(this.#removeInSteps(id, requests, wall)) : this.#remove(requests, wall)
  }

  /** Has the effect of `#remove` for all requests of a lease. Only the last step changes the state. */
  *#removeInSteps(id: string, requests: readonly LockRequest[], wall: number): Steps<void> {
    const table = new LockTable()
    const freed = new Set<string>()
    yield* eachInSteps(this.state.table.requests.values(), (request) => request.lease === id || table.put(request))
    yield* eachInSteps(requests, ({ name }) => table.next(name) === undefined || freed.add(name))
    this.state.table = table
    const released = requests.filter(({ grant }) => grant !== undefined)
    const skipped = Math.max(0, released.length - CHANGES_BACKLOG)
    released.slice(skipped).forEach((request, i) => this.#publish('release', request, i === 0 ? skipped : 0))
    for (const name of freed) this.#advance(name, wall)
  }

  #decide(gate: GateDecision, wall: number): boolean {
    if (gate.term !== this.scope.context.term) return false
    this.state.gate = gate
    const waiting = [...this.state.table.requests.values()].filter(({ grant }) => grant === undefined)
    for (const { name } of waiting) this.#advance(name, wall)
    return true
  }

  #advance(name: string, wall: number): void {
    if (!this.#mayGrant) return
    const { table } = this.state
    for (let next = table.next(name); next !== undefined; next = table.next(name)) this.#grant(next, wall)
  }

  #grant(waiter: LockRequest, wall: number): void {
    const token = Math.max(this.#lastToken + 1, (this.#shared?.token ?? 0) + 1, Math.min(wall, MAX_WALL) * TOKENS_PER_MS)
    if (this.#shared !== undefined) this.#shared.token = token
    this.stamper.set(this.tokens, LAST_TOKEN, token)
    const request = { ...waiter, grant: { token, index: this.scope.context.index, isOutdated: false } }
    this.state.table.put(request)
    this.#publish('grant', request)
    for (const listener of this.state.onGrant) listener(request)
  }

  #publish(method: 'grant' | 'release', request: LockRequest, skipped?: number): void {
    this.scope.publish(() => ({ method, name: request.name, holder: holderOf(request) }), skipped)
  }
}
