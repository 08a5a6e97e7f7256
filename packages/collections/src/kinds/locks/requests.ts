import { MosaikError, type PeerId } from '@mosaik/core'
import { showAs, timeSlice, withoutContext, unwatchAbort, watchAbort } from '@mosaik/core/internal'
import type { LockRequest } from './logic/lock-table.ts'
import type { LocksState } from './state.ts'
import { type AcquireResult, MAX_LOCK_REQUESTS } from './machine.ts'
import type { HeldLock, LockHolder } from './types.ts'
import { type Lease, type LeaseKeeper, wallTime } from '../../host/time/lease-keeper.ts'
import { MAX_LOCK_LEASE_MS } from '../../host/logic/gate.ts'
import { addListener, type LocalCopy, endsLeases } from '../../host/local-copy.ts'
import { callChannel, traceCall } from '../../host/tracing.ts'

/** The default timeout of `tryAcquire`, ms. */
const TRY_TIMEOUT_MS = 15_000
/** One-time extension of that default for a call that has waited for a closed gate (see `host/logic/gate.ts`), ms. */
const GATE_TIMEOUT_MS = MAX_LOCK_LEASE_MS + 5_000
const GATE_IS_CLOSED =
  'free locks are not granted for up to 20 s, because a holder in another Raft log (lineage) may still be at work; calls wait until then. %s'

/** The checked arguments of `acquire` or `tryAcquire`. */
export interface AcquireArguments {
  readonly name: string
  readonly mode: LockHolder['mode']
  /** False for `tryAcquire`. */
  readonly mayWait: boolean
  /** Time limit of the call, ms. Undefined for the default. */
  readonly timeout: number | undefined
  readonly signal: AbortSignal | undefined
}

/** One call of `acquire` or `tryAcquire` that is still pending. */
interface Call extends AcquireArguments {
  resolve(lock: HeldLock | undefined): void
  reject(error: unknown): void
  /** The call's current request. A call makes a new one when it loses its lease. */
  request?: OwnRequest
  hasMetClosedGate?: boolean
}

/** A request of this handle. Its lease and number identify it in the replicated state. */
interface OwnRequest {
  readonly lease: Lease
  readonly number: number
  readonly call: Call
  /** Set when the grant has arrived. See `LocalCopy.arrival`. */
  mayDeliver?: () => boolean
  lock?: GrantedLock
}

/** The requests of one Locks handle, from `acquire` until their release. */
export class LockRequests {
  readonly #replica: LocalCopy<LocksState>
  readonly #leases: LeaseKeeper
  readonly #requests = new Map<number, OwnRequest>()
  /** Grants to this handle's lease that have been applied, but have not been delivered to their calls yet. */
  #granted: LockRequest[] = []
  #lease: Lease | undefined
  #lastNumber = 0
  /** Number of locks whose release has not been committed yet. */
  #releasing = 0
  /** Whether the current wait for the gate has been logged. */
  #isWaitLogged = false

  /** Works until `closed` aborts. */
  constructor(replica: LocalCopy<LocksState>, leases: LeaseKeeper, closed: AbortSignal) {
    this.#replica = replica
    this.#leases = leases
    const onGrant = (request: LockRequest): void => void (request.lease === this.#lease?.id && this.#granted.push(request))
    replica.listen(() => this.#deliverGrants(), closed)
    replica.listen(() => this.#logWait(), closed)
    replica.onReplaced((cause) => !endsLeases(cause) && this.#checkAll(), closed)
    addListener(replica.machine.state.onGrant, onGrant, closed)
  }

  get needsLease(): boolean {
    return this.#requests.size > 0 || this.#releasing > 0
  }

  acquire(given: AcquireArguments): Promise<HeldLock | undefined> {
    return new Promise((resolve, reject) => {
      const { signal, mayWait, timeout = mayWait ? undefined : TRY_TIMEOUT_MS } = given
      const { clock } = this.#replica
      signal?.throwIfAborted()
      const onAbort = (): void => this.#giveUp(call, signal?.reason)
      const expire = (ms: number): void => {
        if (given.timeout !== undefined || ms > TRY_TIMEOUT_MS || call.hasMetClosedGate !== true)
          this.#giveUp(call, this.#timeoutError(call, ms))
        else cancel = clock.after(GATE_TIMEOUT_MS, () => expire(ms + GATE_TIMEOUT_MS))
      }
      let cancel = timeout === undefined ? undefined : clock.after(timeout, () => expire(timeout))
      const cleanUp = (): void => {
        cancel?.()
        unwatchAbort(signal, onAbort)
      }
      const call: Call = { ...given, resolve: (lock) => (cleanUp(), resolve(lock)), reject: (error) => (cleanUp(), reject(error)) }
      watchAbort(signal, onAbort)
      withoutContext(() => this.#begin(call))
    })
  }

  #begin(call: Call): void {
    let lease: Lease
    try {
      lease = this.#leases.take()
    } catch (error) {
      return call.reject(error)
    }
    if (lease !== this.#lease) {
      this.#lease = lease
      lease.signal.addEventListener('abort', () => this.#onLeaseEnded(lease), { once: true })
      lease.ready().then(
        () => this.#checkAll(),
        () => {},
      )
    }
    const request: OwnRequest = { lease, number: ++this.#lastNumber, call }
    call.request = request
    this.#requests.set(request.number, request)
    this.#send(request).catch((error: unknown) => this.#isWaiting(request) && this.#giveUp(call, error))
  }

  /** Sends a request until the group has decided it. The group accepts a repeated request only once. */
  async #send(request: OwnRequest): Promise<void> {
    const { lease, number, call } = request
    const { clock, log, machine, name } = this.#replica
    const ask = async (): Promise<AcquireResult | undefined> => {
      if (!this.#isWaiting(request)) return undefined
      const args = [lease.id, number, call.name, call.mode, call.mayWait, wallTime(clock)]
      return (await this.#replica.execute<AcquireResult>('acquire', args, { signal: lease.signal })).result
    }
    const isTaken = (): boolean =>
      machine.state.table.holdersOf(call.name).some(({ mode }) => mode === 'exclusive' || call.mode === 'exclusive')
    for (;;) {
      const gateBefore = machine.state.gate
      const result = await this.#replica.retry(ask, lease.signal)
      if (result === 'full')
        throw new MosaikError('ERR_FULL', `${MAX_LOCK_REQUESTS} requests already hold or wait for the locks of ${name}; release some`)
      if (result !== 'busy' && result !== 'undecided') return
      // A closed gate also gives the result `busy`. The lock may then be free.
      const wasOpen = gateBefore.isOpen && gateBefore === machine.state.gate
      if (result === 'busy' && (wasOpen || isTaken())) return void (this.#requests.delete(number) && call.resolve(undefined))
      const mayAskAgain = (): boolean => {
        call.hasMetClosedGate ||= this.#isGateClosed
        return !this.#isWaiting(request) || (machine.state.gate.term === log.term && (machine.state.gate.isOpen || isTaken()))
      }
      await this.#replica.until(mayAskAgain, { signal: lease.signal })
    }
  }

  get #isGateClosed(): boolean {
    const { machine, log } = this.#replica
    const { term, lineage, isOpen } = machine.state.gate
    return !isOpen && term === log.term && lineage === log.lineage
  }

  /** Warns once for each time that a closed gate keeps a call of this handle waiting. */
  #logWait(): void {
    const { machine, log } = this.#replica
    if (machine.state.gate.isOpen) this.#isWaitLogged = false
    if (this.#isWaitLogged || !this.#isGateClosed || !this.#requests.values().some(({ lock }) => lock === undefined)) return
    this.#isWaitLogged = true
    const situation = log.group?.leadership.situation()
    const cause =
      situation?.isOnDisks === true || situation?.isChild === true
        ? 'This follows a recovery or a fork'
        : 'Replicas on disks start without this wait'
    this.#replica.warn(GATE_IS_CLOSED, cause)
  }

  #isWaiting(request: OwnRequest): boolean {
    return this.#requests.has(request.number) && request.lock === undefined
  }

  #giveUp(call: Call, error: unknown): void {
    const { lease, number } = call.request as OwnRequest
    this.#requests.delete(number)
    call.reject(error)
    // If the withdrawal fails, `#deliverGrants` releases the lock when it is granted.
    this.#replica.execute('release', [lease.id, number, wallTime(this.#replica.clock)], { signal: lease.signal }).catch(() => {})
  }

  #deliverGrants(): void {
    if (this.#granted.length === 0) return
    const granted = this.#granted
    this.#granted = []
    for (const { lease, number } of granted) if (lease === this.#lease?.id) this.#checkInTimeSlice(this.#lease, number)
  }

  #checkAll(): void {
    const lease = this.#lease
    if (lease === undefined) return
    const listed = this.#replica.machine.state.table.ofLease(lease.id).map(({ number }) => number)
    for (const number of new Set([...this.#requests.keys(), ...listed])) this.#checkInTimeSlice(lease, number)
  }

  /** A grant starts the program's code, so many grants share the time slice. The loss of a lock never waits. */
  #checkInTimeSlice(lease: Lease, number: number): void {
    const request = this.#requests.get(number)
    if (request === undefined || request.lock !== undefined) return this.#check(lease, number)
    timeSlice(this.#replica.clock).start(() => {
      this.#check(lease, number)
      return request.lock !== undefined
    })
  }

  /** Brings one request of this handle in line with the replica's state. */
  #check(lease: Lease, number: number): void {
    const { machine, log, name } = this.#replica
    const { table, gate } = machine.state
    const listed = table.find(lease.id, number)
    const grant = listed?.grant
    // Before a merge, a member applies entries that may not be committed. It does not advance its position for them.
    if (!lease.isValid || (grant !== undefined && grant.index > log.applied)) return
    const request = this.#requests.get(number)
    if (request === undefined) return void (grant !== undefined && this.#release(lease, number))
    const { call, lock } = request
    // A new leader also commits the entries that an earlier one had only appended, and the earlier gate grants their locks.
    // Another lineage may have granted the same locks since, so a grant is delivered only if the new leader's gate is open.
    const isNew = grant !== undefined && lock === undefined
    if (isNew && (gate.term !== log.term || gate.lineage !== log.lineage)) return void this.#granted.push(listed as LockRequest)
    if (grant?.isOutdated === true || (isNew && !gate.isOpen) || (grant === undefined && lock !== undefined)) {
      void this.#release(lease, number)
      if (lock === undefined) return this.#begin(call)
      const why = 'another Raft log (lineage) of the collection has issued a higher token; acquire the lock again'
      return lock.end(() => new MosaikError('ERR_LEASE_LOST', `the lock ${call.name} of ${name} is lost, because ${why}`))
    }
    if (grant === undefined || lock !== undefined) return
    if (!(request.mayDeliver ??= this.#replica.arrival())()) return void this.#granted.push(listed as LockRequest)
    const source = { replica: this.#replica, lease, number, release: () => this.#release(lease, number) }
    request.lock = new GrantedLock(call, grant.token, source)
    call.resolve(request.lock)
  }

  /** Resolves when the release is committed or the lease has ended, which frees the lock too. */
  async #release(lease: Lease, number: number): Promise<void> {
    const { clock } = this.#replica
    this.#requests.delete(number)
    this.#releasing++
    await this.#replica.executeUntilApplied('release', [lease.id, number, wallTime(clock)], lease.signal).catch(() => {})
    this.#releasing--
  }

  #onLeaseEnded(lease: Lease): void {
    const reason = lease.signal.reason as Error
    const ended = [...this.#requests.values()].filter((request) => request.lease === lease)
    for (const { number } of ended) this.#requests.delete(number)
    for (const { call, lock } of ended) {
      if (lock !== undefined) continue
      if (MosaikError.is(reason, 'ERR_LEASE_LOST')) this.#begin(call)
      else call.reject(reason)
    }
    for (const { lock } of ended) lock?.end(() => reason)
  }

  #timeoutError({ name, mayWait }: Call, timeout: number): MosaikError {
    const { log, machine } = this.#replica
    const { gate } = machine.state
    const missing =
      log.missing ??
      (gate.isOpen && gate.term !== log.term ? 'a leader has just been elected, and grants nothing yet; try again' : undefined)
    const holders = machine.state.table.holdersOf(name).length
    const whileOnline = gate.isOpen
      ? `it has ${holders} ${holders === 1 ? 'holder' : 'holders'}`
      : 'the collection grants nothing until the leases of any other Raft log (lineage) have run out, which takes up to 20 s without an outage or a stall; try again, or raise the timeout'
    const message = `the lock ${name} of ${this.#replica.name} was not granted within ${timeout} ms: ${missing ?? whileOnline}`
    return new MosaikError(mayWait || missing === undefined ? 'ERR_TIMEOUT' : 'ERR_OFFLINE', message)
  }
}

/** The request behind a held lock. */
interface LockSource {
  readonly replica: LocalCopy<LocksState>
  readonly lease: Lease
  readonly number: number
  release(): Promise<void>
}

export class GrantedLock implements HeldLock {
  readonly peer: PeerId
  readonly mode: LockHolder['mode']
  readonly token: number
  readonly #name: string
  readonly #source: LockSource
  // Most holders never read `signal`, so the controller and its reason are created only on demand.
  #ending: AbortController | undefined
  #reason: (() => Error) | undefined
  #released: Promise<void> | undefined

  static sourceOf(lock: unknown): LockSource | undefined {
    return lock instanceof GrantedLock ? lock.#source : undefined
  }

  constructor({ name, mode }: AcquireArguments, token: number, source: LockSource) {
    this.peer = source.replica.peer
    this.mode = mode
    this.token = token
    this.#name = name
    this.#source = source
  }

  get signal(): AbortSignal {
    const { aborted, reason } = this.#source.lease.signal
    if (aborted) this.#reason ??= () => reason as Error
    this.#ending ??= new AbortController()
    if (this.#reason !== undefined && !this.#ending.signal.aborted) this.#ending.abort(this.#reason())
    return this.#ending.signal
  }

  release(): Promise<void> {
    if (this.#released !== undefined) return this.#released
    // The command leaves this node after the current task, so the signal aborts before anyone else can get the lock.
    const { replica, release } = this.#source
    this.#released = callChannel.hasSubscribers ? traceCall(replica, 'release', release) : release()
    this.end(() => new MosaikError('ERR_CLOSED', `the lock ${this.#name} was released`))
    return this.#released
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  end(reason: () => Error): void {
    const first = (this.#reason ??= reason)
    if (this.#ending !== undefined) withoutContext(() => this.#ending?.abort(first()))
  }
}

showAs(GrantedLock, ({ peer, mode, token }) => ({ peer, mode, token }))
