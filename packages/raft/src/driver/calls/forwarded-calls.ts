import { type CloseReason, CloseReasons, type PeerId } from '@mosaik/core'
import { createFifo } from '@mosaik/core/internal'
import { sizeOfCall, URGENT_LANE, WINDOW, type Lane } from '../../link/wire.ts'
import { type CommandsData, entryCountOf, type RunData } from '../../logic/entry.ts'
import { COMMAND_LEVEL } from '../../logic/level.ts'
import type { Proposal } from '../../logic/messages.ts'
import type { Index } from '../../logic/types.ts'
import type { GroupDescription } from '../../types.ts'
import { CommandSealer, gatherRuns, type SealedCommands } from '../../wire/run-codec.ts'
import type { DriverContext } from '../context.ts'
import { type CallOutcome, LogPlace } from './call.ts'
import { withCaller } from './pending-proposals.ts'

/** The proposals of clients have ids from here on, which a member's own command numbers never reach. */
export const FIRST_FORWARDED_ID: number = 2 ** 50

/** A client, as its replica's calls see it. */
export interface CallingClient {
  readonly peerId: PeerId
  /** Index of the last frame that the client was sent, and the bytes that wait on its link. */
  readonly progress: { readonly index: Index; readonly queuedBytes: number }
  /** See `FeedSource.admit`. */
  admit(command: Uint8Array, needsRoom: boolean): void
  opened(session: ForwardedSession): void
  expired(session: ForwardedSession): void
  applied(session: ForwardedSession, number: number, outcome: CallOutcome | undefined): void
  refused(session: ForwardedSession, number: number, error: unknown): void
  end(reason: CloseReason): void
}

/** A session of a client on one link. */
export class ForwardedSession {
  readonly client: CallingClient
  readonly lane: Lane
  readonly name: string
  readonly calls: Map<number, ForwardedCall> = new Map()
  readonly sealer: CommandSealer = new CommandSealer()
  bytes = 0
  /** Whether the next proposal must have {@link Proposal.again}. */
  owesAgain = true

  constructor(client: CallingClient, lane: Lane, name: string) {
    this.client = client
    this.lane = lane
    this.name = name
  }
}

class ForwardedCall extends LogPlace {
  readonly session: ForwardedSession
  readonly data: SealedCommands
  readonly bytes: number
  readonly needsRoom: boolean
  isChecked = false
  /** The key in `#inFlight`, or 0 while the call waits. */
  id = 0
  triedAt = 0

  constructor(session: ForwardedSession, data: SealedCommands, bytes: number, needsRoom: boolean) {
    super()
    this.session = session
    this.data = data
    this.bytes = bytes
    this.needsRoom = needsRoom
  }
}

/**
 * Proposes the commands of this member's clients under the clients' own sessions and numbers, in order, until they are applied or
 * the client's link has ended. All clients share one window, which urgent calls bypass.
 *
 * A `ServedClient` adds the calls, and `#flush` gives them to the `Runner` at the end of the iteration. `Applier` reports to `applied`.
 */
export class ForwardedCalls {
  readonly clients: Set<CallingClient> = new Set()
  readonly #context: DriverContext
  readonly #sessions = new Map<string, ForwardedSession>()
  /** The calls that have yet to be proposed, by lane. The queues may still hold calls that have ended. */
  #waiting = [createFifo<ForwardedCall>(), createFifo<ForwardedCall>()]
  /** The proposed calls by id, in the order of their proposals. */
  readonly #inFlight = new Map<number, ForwardedCall>()
  #inFlightBytes = 0
  #nextId = FIRST_FORWARDED_ID
  #hasLeader = false
  #mustRetry = false
  #isFlushDue = false

  constructor(context: DriverContext) {
    this.#context = context
  }

  get size(): number {
    return this.#waiting.reduce((sum, calls) => sum + calls.length, this.#inFlight.size)
  }

  describe(): Pick<GroupDescription, 'clients'> {
    const applied = this.#context.view.position.value.index
    const clients = Array.from(this.clients, ({ peerId, progress: { index, queuedBytes } }) => {
      return { peerId, lag: Math.max(0, applied - index), queuedBytes }
    })
    return clients.length === 0 ? {} : { clients }
  }

  /** Returns the session with this name. A client that has connected again takes it from its earlier link. */
  session(client: CallingClient, lane: Lane, name: string): ForwardedSession {
    const known = this.#sessions.get(name)
    if (known?.client === client) return known
    if (known !== undefined) this.forget(known)
    const session = new ForwardedSession(client, lane, name)
    this.#sessions.set(name, session)
    return session
  }

  /** Whether a later link has taken the session. An earlier one may stay open for a query, and still deliver calls. */
  hasMovedFrom(client: CallingClient, name: string): boolean {
    const owner = this.#sessions.get(name)?.client ?? client
    return owner !== client && this.clients.values().find((each) => each === client || each === owner) === client
  }

  forget(session: ForwardedSession): void {
    for (const call of session.calls.values()) this.#end(call)
    if (this.#sessions.get(session.name) === session) this.#sessions.delete(session.name)
  }

  /** Proposes the opening or the expiry of a session, once. */
  proposeOnce(kind: 'session-open' | 'session-expire', session: string): void {
    this.#context.wake()
    if (this.#hasLeader) this.#context.incarnation?.runner.propose([{ id: 0, data: { kind, session }, again: true }])
  }

  add(session: ForwardedSession, number: number, lowWater: number, needsRoom: boolean, commands: readonly Uint8Array[]): void {
    if (session.calls.has(number)) return
    const data = session.sealer.seal(session.name, number, lowWater, commands)
    const call = new ForwardedCall(session, data, sizeOfCall(commands), needsRoom)
    session.calls.set(number, call)
    session.bytes += call.bytes
    this.#waiting[session.lane]?.push(call)
    this.#flushSoon()
  }

  accepted(id: number, index: Index): void {
    this.#inFlight.get(id)?.acceptedAs(this.#context.state?.term ?? -1, index)
  }

  markRetry(): void {
    this.#mustRetry = this.#inFlight.size > 0
  }

  leaderChanged(hasLeader: boolean): void {
    this.#hasLeader = hasLeader
    if (this.size === 0) return
    for (const call of this.#inFlight.values()) call.accepted = false
    this.#requeue()
    this.#flush()
  }

  opened(name: string): void {
    const session = this.#sessions.get(name)
    session?.client.opened(session)
  }

  expired(name: string): void {
    const session = this.#sessions.get(name)
    if (session === undefined) return
    this.forget(session)
    session.client.expired(session)
  }

  applied(name: string, number: number, outcome: CallOutcome | undefined): void {
    const session = this.#sessions.size === 0 ? undefined : this.#sessions.get(name)
    if (session === undefined) return
    const call = session.calls.get(number)
    if (call !== undefined) this.#end(call)
    session.client.applied(session, number, outcome)
  }

  tick(): void {
    if (this.size === 0) return
    const { env, state } = this.#context
    const overdue = env.clock.monotonic() - env.settings.forwardTimeout - 2 * (state?.roundTrip ?? 0)
    if (this.#mustRetry || this.#inFlight.values().some((call) => call.triedAt <= overdue && call.mayBeLost(state))) this.#requeue()
    this.#flush()
  }

  /** Ends the links of all clients, which then move to other members. */
  dismiss(why: string): void {
    for (const client of [...this.clients]) client.end({ ...CloseReasons.GracefulShutdown, detail: why })
  }

  #end(call: ForwardedCall): void {
    call.session.calls.delete(call.data.number)
    call.session.bytes -= call.bytes
    this.#land(call)
    if (this.#waiting[0]?.first !== undefined) this.#flushSoon()
  }

  #land(call: ForwardedCall): void {
    if (this.#inFlight.delete(call.id)) this.#inFlightBytes -= call.bytes
    call.id = 0
  }

  /** Puts the calls that may have been lost in front of those that wait. */
  #requeue(): void {
    const lost = [...this.#inFlight.values()].filter((call) => call.mayBeLost(this.#context.state))
    const before = this.#waiting
    this.#mustRetry = false
    this.#waiting = [createFifo(), createFifo()]
    for (const call of lost) {
      this.#land(call)
      call.accepted = false
      call.session.owesAgain = true
      this.#waiting[call.session.lane]?.push(call)
    }
    for (const [lane, calls] of before.entries())
      for (let call = calls.shift(); call !== undefined; call = calls.shift()) if (isPending(call)) this.#waiting[lane]?.push(call)
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#context.wake()
    this.#context.env.afterCalls(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    const { state, isHandingOver, incarnation, gate } = this.#context
    if (!this.#hasLeader || this.#mustRetry || isHandingOver || gate.lacksRules || state?.isStoreHung !== false) return
    const due = [...this.#takeDue(URGENT_LANE), ...this.#takeDue(0)]
    if (due.length === 0) return
    const bySession = Map.groupBy(due, ({ session }) => session)
    incarnation?.runner.propose([...bySession].flatMap(([session, calls]) => this.#proposalsOf(session, calls)))
  }

  *#takeDue(lane: Lane): Generator<ForwardedCall> {
    const { env, gate } = this.#context
    const waiting = this.#waiting[lane]
    for (let call = waiting?.first; call !== undefined; call = waiting?.first) {
      if (lane !== URGENT_LANE && this.#inFlightBytes > 0 && this.#inFlightBytes + call.bytes > WINDOW.bytes) return
      if (!call.isChecked && isPending(call)) this.#check(call)
      const level = gate.level < COMMAND_LEVEL && isPending(call) ? env.machine.levelOfEncoded(call.data.open().payloads) : 0
      if (level > gate.level) return gate.request('write', level)
      waiting?.shift()
      if (!isPending(call)) continue
      this.#inFlightBytes += call.bytes
      yield call
    }
  }

  #check(call: ForwardedCall): void {
    call.isChecked = true
    try {
      for (const command of call.data.open().payloads) call.session.client.admit(command, call.needsRoom)
    } catch (error) {
      this.#end(call)
      call.session.client.refused(call.session, call.data.number, error)
    }
  }

  #proposalsOf(session: ForwardedSession, calls: readonly ForwardedCall[]): Proposal[] {
    const now = this.#context.env.clock.monotonic()
    let id = this.#nextId
    for (const call of calls) this.#inFlight.set((call.id = this.#nextId++), Object.assign(call, { triedAt: now }))
    const batches = calls.map(({ data }) => data)
    // A client sends the low-water mark 0 with the calls that it has sent to another lineage before.
    const hasMoved = batches.some(({ lowWater }) => lowWater === 0)
    const entries = (): (CommandsData | RunData)[] => (hasMoved ? batches.map((batch) => withCaller(batch.open())) : gatherRuns(batches))
    // The leader lets a proposal with the id 0 pass a flood of writes.
    const proposals: Proposal[] =
      session.lane === URGENT_LANE
        ? batches.map((batch) => ({ id: 0, data: batch.open() }))
        : entries().map((data) => ({ id: (id += entryCountOf(data)) - entryCountOf(data), data }))
    if (session.owesAgain) proposals[0] = { ...(proposals[0] as Proposal), again: true }
    session.owesAgain = false
    return proposals
  }
}

function isPending(call: ForwardedCall): boolean {
  return call.session.calls.get(call.data.number) === call
}
