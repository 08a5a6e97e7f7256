import { type CallSite, type Clock, createFifo, MosaikError } from '@mosaik/core'
import { type ApplyPosition, applyPositionOf } from '../../logic/apply-position.ts'
import { entryCountOf } from '../../logic/entry.ts'
import type { Proposal } from '../../logic/messages.ts'
import type { Index, Term } from '../../logic/types.ts'
import { YoungMap } from '../../logic/young-map.ts'
import { CommandSealer, gatherRuns } from '../../wire/run-codec.ts'
import type { DriverContext } from '../context.ts'
import { AbortTracker } from './abort-tracker.ts'
import { type CallLimits, type CallMethod, type CallOutcome, PendingCall } from './call.ts'

/** Calls that may wait for their fate on one member; one more is refused. */
export const MAX_CALLS = 65_536
/**
 * Of calls that a leader has been given and has not appended; a larger one goes alone. It fits well into what may wait for a peer: what
 * is beyond that would be lost, and sent again and again on a slow link.
 */
const WINDOW_BYTES = 8 * 1024 * 1024
/** About what a frame adds to each proposal. */
const PROPOSAL_BYTES = 24

type AnyCall = PendingCall<unknown>

/**
 * The commands of this member whose fate is not known yet. They are numbered within a session, proposed in order, and proposed again
 * until they are seen applied (or, for `feed`, appended): the numbers make sure that each counts once. The calls of one turn are
 * proposed together, when the turn is over.
 */
export class PendingProposals {
  readonly #context: DriverContext
  readonly #clock: Clock
  /** By number of the first command: in the order of the calls. */
  readonly #calls = new YoungMap<number, AnyCall>()
  /** Those that the leader has not been given, in order, with some that are over. */
  readonly #waiting = createFifo<AnyCall>()
  readonly #sealer = new CommandSealer()
  readonly #aborts: AbortTracker<AnyCall>
  #isFlushDue = false
  /** Bytes of those that it has been given and has not appended. */
  #inFlightBytes = 0
  #session: ClientSession
  #sessionCount = 0
  #next = 1
  /** Nothing below waits. */
  #low = 1
  #hasLeader = false
  /** A try came to nothing: nothing new goes out before that has gone out again, so that the order stays. */
  #mustRetry = false
  #error: Error | undefined

  constructor(context: DriverContext) {
    this.#context = context
    this.#clock = context.env.clock
    this.#aborts = new AbortTracker(this.#clock, (call, reason) => {
      this.#forget(call.data.number)
      this.#reject(call, reason)
    })
    this.#session = new ClientSession(this.#newSessionName())
  }

  #newSessionName(): string {
    return `${this.#context.newId()}.${++this.#sessionCount}`
  }

  get size(): number {
    return this.#calls.size
  }

  call<Result>(
    method: CallMethod<Result>,
    commands: readonly unknown[],
    payloads: readonly Uint8Array[],
    { timeout, signal }: CallLimits,
    site?: CallSite,
  ): Promise<Result> {
    const call = new PendingCall(method, commands, this.#clock.monotonic() + timeout, signal, site)
    const refusal = this.#refusal(signal, commands)
    if (refusal !== undefined) {
      this.#context.env.metrics.failed('command', refusal.error)
      call.reject(refusal.error)
      return call.promise
    }
    const number = this.#next
    this.#next += payloads.length
    call.data = this.#sealer.seal(this.#session.name, number, this.#lowest(number), payloads)
    if (signal !== undefined) this.#aborts.add(signal, call)
    if (this.#calls.size === 0) this.#context.wake()
    this.#calls.set(number, call)
    // Otherwise the call goes out later, with all that waits.
    if (this.#hasLeader && !this.#mustRetry) this.#enqueue(call)
    return call.promise
  }

  #enqueue(call: AnyCall): void {
    this.#waiting.push(call)
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#context.env.afterCalls(this.flush)
  }

  /** Proposes the calls of this turn now. */
  readonly flush = (): void => {
    this.#isFlushDue = false
    if (this.#hasLeader && !this.#mustRetry) this.#proposeNext()
  }

  #resolve(call: AnyCall, outcome: CallOutcome): void {
    if (call.signal?.aborted === true) return this.#reject(call, call.signal.reason)
    if (call.signal !== undefined) this.#aborts.release(call.signal, call)
    call.resolve(outcome)
  }

  #reject(call: AnyCall, cause: unknown): void {
    const error: unknown = call.signal?.aborted === true ? call.signal.reason : cause
    if (call.signal !== undefined) this.#aborts.release(call.signal, call)
    this.#context.env.metrics.failed('command', error)
    call.reject(error)
  }

  /** The first number that waits, or `next`. A map with many deleted entries is slow at telling its first. */
  #lowest(next: number): number {
    while (this.#low < next && !this.#calls.has(this.#low)) this.#low++
    return this.#low
  }

  /** Why a call is not taken, if it is not. */
  #refusal(signal: AbortSignal | undefined, commands: readonly unknown[]): { readonly error: unknown } | undefined {
    if (signal?.aborted === true) return { error: signal.reason }
    if (this.#error !== undefined) return { error: this.#error }
    if (this.#calls.size < MAX_CALLS) return undefined
    return { error: new MosaikError('ERR_OFFLINE', `${MAX_CALLS} calls wait for this group already; wait for some of them`, { commands }) }
  }

  /** There is a leader, another one, or none: what is under way goes out again, in order. */
  leaderChanged(hasLeader: boolean): void {
    this.#hasLeader = hasLeader
    this.#mustRetry = false
    for (const call of this.#calls.values()) call.accepted = false
    this.#requeue()
    if (hasLeader) this.#proposeNext(true)
  }

  /** The leader has appended it. */
  accepted(number: number, index: Index): void {
    const call = this.#calls.get(number)
    if (call === undefined) return
    this.#arrived(call)
    call.accepted = true
    call.triedAt ??= this.#clock.monotonic()
    if (call.method.kind === 'feed') {
      this.#calls.delete(number)
      this.#resolve(call, { index, replies: [] })
    }
    // Calls that the machine makes while it applies wait for the next turn, or a lone member would never return to the event loop.
    if (!this.#mustRetry && !this.#isFlushDue) this.#proposeNext()
  }

  /** A try came to nothing, or may have: on the next tick everything that waits goes out again, in order. */
  markRetry(): void {
    this.#mustRetry = true
  }

  opened(session: string): void {
    if (session === this.#session.name) this.#session.opened()
  }

  /** The replicated state is another one: a snapshot has taken the place of entries. What it says of this member has been told before. */
  restored(): void {
    const { state } = this.#context
    if (state !== undefined) this.#session.skipped(applyPositionOf(state))
  }

  /** A batch of this member has been applied here. */
  applied(session: string, number: number, outcome: CallOutcome | undefined): void {
    if (session !== this.#session.name) return
    const call = this.#forget(number)
    if (call === undefined) return
    if (outcome === undefined) this.#reject(call, unknown('what came of it is forgotten', call))
    else if (outcome.replies.length === 0 && call.method.kind === 'execute') this.#reject(call, appliedElsewhere(call))
    else this.#resolve(call, outcome)
  }

  /** The last proposal of a member that leaves: nothing of its session need be remembered. */
  closingProposal(): Proposal | undefined {
    const { isOpen, name } = this.#session
    return isOpen ? { id: 0, data: { kind: 'session-expire', session: name } } : undefined
  }

  /** The group has forgotten the session: what became of its commands cannot be told any more. */
  expired(session: string): void {
    if (session !== this.#session.name) return
    for (const call of this.#beginSession()) this.#reject(call, unknown('the session of this member has expired', call))
  }

  /** Time has passed: tries again what has had no answer, gives up what is due. */
  tick(): void {
    if (this.size === 0 && !this.#mustRetry) return
    const now = this.#clock.monotonic()
    const again: AnyCall[] = []
    for (const [number, call] of this.#calls) {
      if (now >= call.deadline) {
        this.#forget(number)
        this.#reject(call, call.sent ? unknown('its deadline has passed', call) : this.#offline(call))
      } else if (call.triedAt !== undefined && now - call.triedAt >= this.#context.env.settings.forwardTimeout) again.push(call)
    }
    if (!this.#hasLeader || (this.size > 0 && !this.#isAdmitted())) return
    const mustResend = this.#mustRetry
    this.#mustRetry = false
    if (mustResend) this.#requeue()
    else this.#propose(again)
    this.#proposeNext(mustResend)
  }

  /** Nothing comes of what waits, nor of any later call. */
  fail(error: Error): void {
    this.#error = error
    for (const call of this.#calls.values()) this.#reject(call, error)
    this.#calls.clear()
  }

  /**
   * Their history has ended. Calls of which it certainly has nothing go on in the next one. `mayHave` tells of those that have been sent, by session
   * and number. With `keepsStamps` the session continues, so that a call adds once even if a deposed leader contributes a copy of it later.
   */
  supersede(error: Error, mayHave: (session: string, number: number) => boolean, keepsStamps = false): void {
    for (const call of this.#calls.values()) call.sent &&= mayHave(call.data.session, call.data.number)
    for (const call of keepsStamps ? this.#reopenSession() : this.#beginSession()) this.#reject(call, error)
  }

  /** Continues the session in another lineage with the calls that have never been sent. Returns the others. */
  #reopenSession(): readonly AnyCall[] {
    const sent = [...this.#calls.values()].filter((call) => call.sent)
    for (const { data } of sent) this.#calls.delete(data.number)
    this.#session = new ClientSession(this.#session.name)
    this.#requeue()
    return sent
  }

  /** Takes along what has never been sent. Returns the others. */
  #beginSession(): readonly AnyCall[] {
    const calls = [...this.#calls.values()]
    this.#calls.clear()
    this.#session = new ClientSession(this.#newSessionName())
    this.#next = 1
    this.#low = 1
    for (const call of calls) {
      if (call.sent) continue
      const { payloads } = call.data.open()
      call.data = this.#sealer.seal(this.#session.name, this.#next, 1, payloads)
      this.#calls.set(this.#next, call)
      this.#next += payloads.length
    }
    this.#requeue()
    return calls.filter(({ sent }) => sent)
  }

  #forget(number: number): AnyCall | undefined {
    const call = this.#calls.get(number)
    if (call === undefined) return undefined
    this.#arrived(call)
    this.#calls.delete(number)
    return call
  }

  /** It is not on its way to the leader any more. */
  #arrived(call: AnyCall): void {
    if (call.triedAt !== undefined && !call.accepted) this.#inFlightBytes -= bytesOf(call)
  }

  /** Nothing is on its way: whatever the leader has not appended waits. */
  #requeue(): void {
    this.#inFlightBytes = 0
    this.#waiting.clear()
    for (const call of this.#calls.values()) {
      if (call.accepted) continue
      call.triedAt = undefined
      this.#waiting.push(call)
    }
  }

  /** In order, as much as may be on its way. `again`: a leader that has refused some takes them from here on. */
  #proposeNext(again = false): void {
    if (this.#waiting.length === 0 || !this.#isAdmitted()) return
    let calls: AnyCall[] | undefined // mostly one, whose list then takes no more memory than that
    for (let call = this.#waiting.first; call !== undefined; call = this.#waiting.first) {
      const isDue = !call.accepted && !call.isOver
      if (isDue && this.#inFlightBytes > 0 && this.#inFlightBytes + bytesOf(call) > WINDOW_BYTES) break
      this.#waiting.shift()
      if (!isDue) continue
      this.#inFlightBytes += bytesOf(call)
      if (calls === undefined) calls = [call]
      else calls.push(call)
    }
    if (calls !== undefined) this.#propose(calls, again)
  }

  /** Whether the session lets commands out now. One that never will is given up. */
  #isAdmitted(): boolean {
    const state = this.#context.isHandingOver ? undefined : this.#context.state
    const admission = state === undefined ? 'later' : this.#session.admits(applyPositionOf(state))
    if (admission === 'never') this.expired(this.#session.name)
    if (admission === 'later') this.#mustRetry = true
    return admission === 'now'
  }

  #propose(calls: readonly AnyCall[], again = false): void {
    if (calls.length === 0) return
    const { env, view, incarnation } = this.#context
    const now = this.#clock.monotonic()
    const batches = calls.map((call) => {
      call.triedAt = now
      call.sent = true
      return call.data
    })
    const proposals = gatherRuns(batches).map((data): Proposal => {
      if (data.kind === 'run') env.metrics.count('raft.calls.gathered', entryCountOf(data))
      return { id: data.number, data }
    })
    if (!this.#session.isOpen) proposals.unshift({ id: 0, data: { kind: 'session-open', session: this.#session.name } })
    if (again) proposals[0] = { ...(proposals[0] as Proposal), again: true }
    if (view.role.value !== 'leader') env.metrics.forwards.begin((proposals.at(-1) as Proposal).id)
    incarnation?.runner.propose(proposals)
  }

  #offline({ commands }: AnyCall): MosaikError {
    return new MosaikError('ERR_OFFLINE', `nothing was sent: ${this.#context.missing()}`, { commands })
  }
}

/** About as many bytes as the call takes on the wire. */
function bytesOf({ data }: AnyCall): number {
  return data.end - data.start + PROPOSAL_BYTES
}

function unknown(why: string, { commands }: AnyCall): MosaikError {
  const what = commands.length === 1 ? 'a command' : `a batch of ${commands.length} commands`
  return new MosaikError('ERR_UNKNOWN', `${what} may or may not have been applied: ${why}`, { commands })
}

function appliedElsewhere({ commands }: AnyCall): MosaikError {
  const message = 'the command was applied in another lineage, which has been merged into this one; its result is lost. Do not repeat it'
  return new MosaikError('ERR_SUPERSEDED', message, { commands })
}

/**
 * The session under which a member numbers its commands. Its opening travels with them until it has been seen applied, so it may be asked
 * for several times. A group forgets sessions: opened once more after that, this one would let commands in that have been applied before.
 * A leader opens none twice in its term. In a later term the member first catches up with the earlier ones, and so knows what became of it.
 */
class ClientSession {
  readonly name: string
  #isOpen = false
  /** When its opening was first sent to a leader of the newest term in which it was. */
  #asked: { readonly term: Term; readonly reached: Index } | undefined
  /** A snapshot has taken the place of entries that may have opened it. */
  #isDoubtful = false

  constructor(name: string) {
    this.name = name
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  opened(): void {
    this.#isOpen = true
  }

  /** Whether commands may go out now, later, or never under this name. */
  admits({ term, isCurrent, reached }: ApplyPosition): 'now' | 'later' | 'never' {
    if (this.#isOpen || this.#asked?.term === term) return 'now'
    if (this.#asked !== undefined) {
      if (!isCurrent) return 'later'
      if (this.#isDoubtful) return 'never'
    }
    this.#asked = { term, reached }
    return 'now'
  }

  /** A snapshot has replaced the state, with its sessions. */
  skipped({ installing }: ApplyPosition): void {
    if (!this.#isOpen && this.#asked !== undefined && installing > this.#asked.reached) this.#isDoubtful = true
  }
}
