import type { Connection, Stream, StreamCloseEvent } from '@libp2p/interface'
import {
  type Clock,
  type CloseReason,
  CloseReasons,
  createWatch,
  isSecretMismatch,
  type Logger,
  MosaikError,
  type PeerId,
  type Prng,
  type WatchSource,
} from '@mosaik/core'
import { guarded, logFailure } from '../guard.ts'
import type { NetworkMetrics } from '../metrics.ts'
import { duplexOf } from '../stream/libp2p-duplex.ts'
import { Expiry } from '../timers.ts'
import {
  type Ack,
  CONTROL_PROTOCOL,
  type ControlChannel,
  type ControlFrame,
  type Hello,
  hex,
  INCARNATION_BYTES,
  openControl,
  WAYS_PROTOCOL,
} from './control-stream.ts'
import { answerBeat, startHeartbeat } from './heartbeat.ts'
import { CLOSING, createGreeting, differentNetwork, type Greeting, type GreetingInit, type Refusal, TWIN, TWIN_REFUSAL } from './hello.ts'
import { Runs } from './logic/duplicate-key.ts'
import { type Dialled, isIdle, NO_PAIR, type PairEffect, type PairEvent, type PairState, pairStep } from './logic/tie-break.ts'
import { watchMoves } from './network-change.ts'
import { Session } from './peer-connection.ts'
import type { Ways } from './transport-selector.ts'

/** A hello, or its answer, must come within this time, ms. */
export const HELLO_MS = 10_000
/** Streams of a peer that wait for the end of its verification. */
export const MAX_HELD = 64
/** Inbound connections that have not said hello; one more ends the oldest of them. */
const MAX_UNVERIFIED = 512
/** How long a goodbye may take, ms: for what was sent to arrive, and for the peer to hang up. */
export const GOODBYE_MS = 1500

/** Time for which the incarnations of a disconnected peer are kept to detect twins, ms. */
const RUNS_MS = 60_000

export interface ConnectionsInit extends GreetingInit {
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: NetworkMetrics
  readonly ways: Ways
  /** Called when a peer says that it shuts down. */
  readonly onShutdown: (peer: PeerId) => void
  /** Called when a peer has been silent on a connection for `SUSPECT_MS`. */
  readonly onSuspect?: (session: Session) => void
  /** A stream of a verified peer, for the protocol's handler. */
  readonly onStream: (session: Session, protocol: string, stream: Stream) => void
}

/** All connections, verified one per peer. */
export class Connections {
  readonly verified: WatchSource<ReadonlySet<PeerId>> = createWatch<ReadonlySet<PeerId>>(new Set())
  readonly onVerified: Set<(peer: PeerId, connection: Connection) => void> = new Set()
  readonly onLost: Set<(peer: PeerId) => void> = new Set()
  readonly onBroken: Set<(peer: PeerId, connection: Connection) => void> = new Set()
  readonly tolerated: Set<(peer: PeerId) => boolean> = new Set()
  /** Dials under way that are meant to replace a connection that is well. There may be several to one peer. */
  readonly upgrades: Set<{ readonly peer: PeerId }> = new Set()
  readonly #init: ConnectionsInit
  readonly #greeting: Greeting
  #attempts = 0
  readonly #sessions = new Map<string, Session>()
  /** Also those that are gone: whoever dialled them asks for their outcome. */
  readonly #byConnection = new WeakMap<Connection, Session>()
  readonly #pairs = new Map<PeerId, PairState>()
  /** Inbound, and without a hello so far; oldest first. */
  readonly #unverified = new Set<Session>()
  readonly #runs = new Runs()
  readonly #departed: Expiry<PeerId>
  #isToldOfTwin = false
  readonly #stopWatching: () => void
  #closing: MosaikError | undefined

  constructor(init: ConnectionsInit) {
    this.#init = init
    this.#greeting = createGreeting(init, hex(init.prng.bytes(INCARNATION_BYTES)))
    this.#departed = new Expiry(init.clock, RUNS_MS, (peer) => {
      if (this.current(peer) === undefined) this.#runs.forget(peer)
    })
    const watched = { ...init, sessions: () => this.#sessions.values() }
    const stops = [startHeartbeat(watched), watchMoves(watched)]
    this.#stopWatching = () => stops.forEach((stop) => stop())
  }

  get sessions(): Iterable<Session> {
    return this.#sessions.values()
  }

  /** The verified connection to a peer. */
  current(peer: PeerId): Session | undefined {
    const key = this.#pairs.get(peer)?.current?.key
    return key === undefined ? undefined : this.#sessions.get(key)
  }

  sessionOf(connection: Connection): Session | undefined {
    return this.#byConnection.get(connection)
  }

  /** Resolves when the peer of this fresh connection is verified, on it or on another one. Rejects with why not. */
  async settled(connection: Connection, signal: AbortSignal): Promise<Session> {
    const session = this.#byConnection.get(connection)
    if (session === undefined) throw new MosaikError('ERR_UNREACHABLE', 'the endpoint does not know this connection')
    await session.outcome.promise
    if (session.successor !== undefined) return this.settled(session.successor, signal)
    return this.verifiedSession(session.peer, signal)
  }

  /** Waits until this peer has a verified connection. */
  async verifiedSession(peer: PeerId, signal: AbortSignal): Promise<Session> {
    for (;;) {
      const session = this.current(peer)
      if (session !== undefined) return session
      await this.verified.until(() => this.current(peer) !== undefined, { signal })
    }
  }

  isUpgrading(peer: PeerId): boolean {
    return [...this.upgrades].some((upgrade) => upgrade.peer === peer)
  }

  opened(connection: Connection): void {
    const session = new Session(connection, this.#init.clock)
    this.#sessions.set(session.key, session)
    this.#byConnection.set(connection, session)
    const onClose = ({ error }: StreamCloseEvent): void => this.#onClosed(session, error)
    connection.addEventListener('close', guarded(this.#init.logger, 'closing a connection', onClose))
    if (this.#closing !== undefined) return session.abort(this.#closing)
    session.cancelDeadline = this.#init.clock.after(HELLO_MS, () => this.#onSilence(session))
    if (connection.direction === 'outbound') {
      const { key, peer } = session
      this.#step(peer, { type: 'dialled', key, attempt: ++this.#attempts, upgrade: this.isUpgrading(peer) })
      return
    }
    this.#unverified.add(session)
    const [oldest] = this.#unverified
    if (oldest === undefined || this.#unverified.size <= MAX_UNVERIFIED) return
    this.#refuse(oldest, 'crowded', new MosaikError('ERR_CLOSED', `${MAX_UNVERIFIED} newer connections wait for a hello`))
  }

  /** Ends a connection that this node has dialled and no longer needs. */
  abandon(connection: Connection, error: Error): void {
    const session = this.#byConnection.get(connection)
    if (session?.state === 'new') this.countAbandoned(session.peer)
    connection.abort(error)
  }

  /** Counts a dial that was given up, by the connection that the peer has instead. */
  countAbandoned(peer: PeerId | undefined): void {
    const winner = peer === undefined ? undefined : this.current(peer)?.connection.direction
    this.#init.metrics.dialsAbandoned(winner === undefined ? 'cancelled' : winner === 'inbound' ? 'crossed' : 'superseded').add()
  }

  /** A control stream that the dialer of this connection has opened. */
  onControlStream(stream: Stream, connection: Connection): void {
    const session = this.#sessions.get(connection.id)
    if (session === undefined || session.control !== undefined || connection.direction !== 'inbound') {
      stream.abort(new Error('a connection has one control stream, opened by its dialer'))
      return
    }
    const control = this.#attachControl(session, stream)
    if (stream.protocol === WAYS_PROTOCOL) control.send({ type: 'ways', ports: this.#init.ways.offered(connection) })
  }

  /** A stream for a protocol of Mosaik. It waits while the peer is not verified yet, and is refused when it will not be. */
  onProtocolStream(protocol: string, stream: Stream, connection: Connection): void {
    const session = this.#sessions.get(connection.id)
    if (session !== undefined && session.usable) return this.#init.onStream(session, protocol, stream)
    if (session?.state === 'new' && session.held.length < MAX_HELD) {
      session.held.push({ protocol, stream })
      return
    }
    this.#init.metrics.streamRefused('unverified').add()
    stream.abort(new Error('the connection is not verified'))
  }

  /** Called when a stream of a session has ended or its reader has been told of the end. */
  onStreamProgress(session: Session): void {
    if (session.state === 'retired' && session.streams.size === 0) this.#hangUp(session)
    else if (session.state === 'leaving' && [...session.streams].every((stream) => stream.ended)) this.#hangUp(session)
  }

  /** Says goodbye on the connection to a peer if this side has dialled it, nothing is under way on it, and nobody needs it for itself. */
  release(peer: PeerId): void {
    const session = this.current(peer)
    if (session === undefined || session.connection.direction !== 'outbound' || session.streams.size > 0 || this.#isTolerated(session))
      return
    void this.goodbye(session, CloseReasons.Success)
  }

  /** Says goodbye on a connection and waits for the peer to hang up, at most `GOODBYE_MS`. */
  async goodbye(session: Session, reason: CloseReason): Promise<void> {
    const error = new MosaikError('ERR_CLOSED', `the connection was closed here: ${reason.name}`)
    if (session.control === undefined || !session.isProven) return session.abort(error)
    session.isParting = true
    session.control.send({ type: 'bye', code: reason.code, detail: reason.name })
    const cancel = this.#init.clock.after(GOODBYE_MS, () => session.abort(error))
    await session.gone()
    cancel()
  }

  /** Takes no more connections, says goodbye on all, and ends. */
  async close(reason: MosaikError): Promise<void> {
    this.#closing = reason
    const goodbyes = [...this.#sessions.values()].map((session) => this.goodbye(session, CloseReasons.GracefulShutdown))
    await Promise.all(goodbyes)
    this.#stopWatching()
    this.#departed.close()
    this.verified.close(reason)
  }

  #step(peer: PeerId, event: PairEvent): void {
    const [state, effects] = pairStep(this.#pairs.get(peer) ?? NO_PAIR, event, this.#init.id < peer)
    if (isIdle(state)) this.#pairs.delete(peer)
    else this.#pairs.set(peer, state)
    for (const effect of effects) this.#run(peer, effect)
  }

  #run(peer: PeerId, effect: PairEffect): void {
    if (effect.type === 'lost') return this.#setVerified(peer, false)
    const session = this.#sessions.get(effect.key)
    if (session === undefined || session.state === 'closed') return
    switch (effect.type) {
      case 'greet':
        this.#greet(session, effect).catch(logFailure(this.#init.logger, 'sending a hello'))
        return
      case 'ack':
        return session.control?.send({ type: 'ack', ...session.ack!, crossing: this.#attempts })
      case 'drop':
        if (session.connection.direction === 'outbound') this.countAbandoned(peer)
        session.outcome.resolve()
        return session.abort(new Error('there is a better connection to this peer'))
      case 'replace':
        this.#init.metrics.lost('replaced').add()
        if (this.#runs.areTwo(peer)) return void this.goodbye(session, TWIN)
        return session.abort(new MosaikError('ERR_CLOSED', 'the peer came back on another connection'))
      case 'retire':
        session.state = 'retired'
        return this.onStreamProgress(session)
      case 'verified':
        return this.#onVerified(session)
    }
  }

  /** Opens the control stream of a connection that we have dialled, and says hello there or on a better one. */
  async #greet(session: Session, { attempt, upgrade }: Dialled): Promise<void> {
    const { ways } = this.#init
    const protocols = ways.mayBeBetter(session.connection) ? [WAYS_PROTOCOL, CONTROL_PROTOCOL] : CONTROL_PROTOCOL
    let stream: Stream
    try {
      const signal = AbortSignal.timeout(HELLO_MS)
      stream = await session.connection.newStream(protocols, { signal, runOnLimitedConnection: true })
    } catch (error) {
      if (session.state === 'closed' && this.current(session.peer) !== undefined) return // It was dropped for another connection.
      const foreign = (error as Error).name === 'UnsupportedProtocolError'
      const what = foreign ? 'the peer does not speak Mosaik' : `the connection broke before the hello: ${(error as Error).message}`
      return this.#refuse(session, foreign ? 'foreign' : 'broken', new MosaikError('ERR_UNREACHABLE', what, { cause: error }))
    }
    if (session.state !== 'new') return stream.abort(new Error('the connection is no longer needed'))
    this.#attachControl(session, stream)
    if (stream.protocol === WAYS_PROTOCOL) session.successor = await ways.take(session.connection, await session.ways.promise)
    if (session.successor !== undefined) {
      this.#init.metrics.dialsAbandoned('superseded').add()
      session.outcome.resolve()
      return session.abort(new Error('a better connection takes its place'))
    }
    if (session.state === 'new') session.control?.send({ type: 'hello', ...this.#greeting.hello(session.peer), attempt, upgrade })
  }

  #attachControl(session: Session, stream: Stream): ControlChannel {
    const control = openControl(duplexOf(stream), {
      onFrame: (frame) => this.#onFrame(session, frame),
      onClosed: (error) => {
        if (session.state !== 'closed' && session.state !== 'foreign')
          session.abort(new MosaikError('ERR_CLOSED', `the control stream ended: ${error?.message ?? 'by the peer'}`))
      },
    })
    session.control = control
    return control
  }

  #onFrame(session: Session, frame: ControlFrame): void {
    const now = this.#init.clock.monotonic()
    session.liveness = { ...session.liveness, heardAt: now }
    const dialled = session.connection.direction === 'outbound'
    switch (frame.type) {
      case 'hello':
        if (dialled || session.hasHello || session.state !== 'new')
          return session.abort(new MosaikError('ERR_PROTOCOL', 'a second or misplaced hello'))
        return this.#onHello(session, frame)
      case 'ack':
        if (!dialled || session.state !== 'new') return session.abort(new MosaikError('ERR_PROTOCOL', 'a second or misplaced ack'))
        return this.#onAck(session, frame)
      case 'refuse': {
        this.#heedTwin(session.peer, frame.code)
        const error = this.#greeting.refusedBy(session.peer, frame.code, frame.detail)
        return this.#refuse(session, isSecretMismatch(error) ? 'secret' : 'by-peer', error)
      }
      case 'bye':
        this.#heedTwin(session.peer, frame.code)
        if (frame.code === CloseReasons.GracefulShutdown.code && session.usable) this.#init.onShutdown(session.peer)
        return this.#onBye(session, frame.detail)
      case 'beat':
        return answerBeat(session, now)
      case 'ways':
        return session.ways.resolve(frame.ports)
    }
  }

  #onAck(session: Session, ack: Ack): void {
    const { key, peer } = session
    const wrong = this.#greeting.judgeAck(peer, ack)
    if (wrong !== undefined) return this.#refuse(session, wrong.code === 'ERR_DIFFERENT_NETWORK' ? 'network' : 'version', wrong)
    this.#runs.admits(peer, ack.incarnation, this.current(peer) !== undefined)
    this.#step(peer, { type: 'acked', key, incarnation: ack.incarnation, crossing: ack.crossing })
  }

  /** Warns once that a peer knows another node with the secret key of this one. */
  #heedTwin(peer: PeerId, code: number): void {
    if (code !== TWIN.code || this.#isToldOfTwin) return
    this.#isToldOfTwin = true
    this.#init.logger.warn(
      'another node uses the secret key of this one (%s): %s is connected to both by turns, and others take the two for one. Give each its own',
      this.#init.id,
      peer,
    )
  }

  #onHello(session: Session, hello: Hello): void {
    this.#unverified.delete(session)
    session.hasHello = true
    const { key, peer } = session
    if (this.#closing !== undefined) return this.#sayNo(session, CLOSING)
    const response = this.#greeting.judgeHello(peer, hello)
    if ('reason' in response) return this.#sayNo(session, response)
    session.ack = response
    const { incarnation, attempt, upgrade } = hello
    if (!this.#runs.admits(peer, incarnation, this.current(peer) !== undefined)) return this.#sayNo(session, TWIN_REFUSAL)
    this.#step(peer, { type: 'hello', key, incarnation, attempt, upgrade })
  }

  /** Refuses a hello: says why, and hangs up when the peer has had time to read it. */
  #sayNo(session: Session, { reason, label, detail }: Refusal): void {
    this.#init.metrics.refused(label).add()
    this.#init.logger.info('refused %s: %s', session.peer, detail)
    session.control?.send({ type: 'refuse', code: reason.code, detail })
    session.cancelDeadline()
    if (reason === CloseReasons.DifferentNetwork && this.#keepForeign(session, differentNetwork(session.peer))) return
    session.cancelDeadline = this.#init.clock.after(GOODBYE_MS, () => session.abort(new Error(`refused: ${detail}`)))
  }

  /** A connection that we have dialled is of no use. */
  #refuse(session: Session, label: string, error: MosaikError): void {
    if (this.#keepForeign(session, error)) return
    this.#init.metrics.refused(label).add()
    session.abort(error)
  }

  /** Leaves a connection as it is when somebody has use for it without Mosaik's streams. One per peer is enough. */
  #keepForeign(session: Session, error: MosaikError): boolean {
    if (!this.#isTolerated(session)) return false
    // A node that requires a secret keeps a stranger only as a server that it has dialled itself.
    if (!this.#init.secrets.isOpen && session.connection.direction === 'inbound') return false
    for (const other of this.#sessions.values()) if (other.peer === session.peer && other.state === 'foreign') return false
    session.state = 'foreign'
    session.cancelDeadline()
    session.outcome.reject(error)
    for (const { stream } of session.held.splice(0)) stream.abort(error)
    this.#step(session.peer, { type: 'gone', key: session.key })
    return true
  }

  #onSilence(session: Session): void {
    if (session.state !== 'new') return
    this.#init.logger.info('%s did not complete its hello within %d ms', session.peer, HELLO_MS)
    this.#refuse(session, 'silent', new MosaikError('ERR_TIMEOUT', `${session.peer} did not answer the hello within ${HELLO_MS} ms`))
  }

  #isTolerated(session: Session): boolean {
    return [...this.tolerated].some((tolerated) => tolerated(session.peer))
  }

  #onVerified(session: Session): void {
    session.state = 'verified'
    session.cancelDeadline()
    session.outcome.resolve()
    this.#init.metrics.opened.add()
    this.#init.logger.debug('connected to %s at %s', session.peer, session.connection.remoteAddr.toString())
    this.#setVerified(session.peer, true)
    for (const listener of this.onVerified) listener(session.peer, session.connection)
    for (const { protocol, stream } of session.held.splice(0)) this.#init.onStream(session, protocol, stream)
  }

  #onBye(session: Session, detail: string): void {
    if (!session.usable) return session.abort(new MosaikError('ERR_CLOSED', `the peer said goodbye: ${detail}`))
    this.#init.logger.debug('%s says goodbye: %s', session.peer, detail)
    session.state = 'leaving'
    this.#step(session.peer, { type: 'gone', key: session.key })
    session.cancelDeadline = this.#init.clock.after(GOODBYE_MS, () => this.#hangUp(session))
    this.onStreamProgress(session)
  }

  #hangUp(session: Session): void {
    session.abort(new MosaikError('ERR_CLOSED', 'the connection was closed by agreement'))
  }

  #onClosed(session: Session, error: Error | undefined): void {
    if (session.state === 'closed') return
    const why = error ?? new Error('the connection was lost')
    if (session.usable) this.#init.logger.debug('connection to %s ended: %s', session.peer, why.message)
    this.#sessions.delete(session.key)
    this.#unverified.delete(session)
    this.#departed.start(session.peer)
    if (session.state === 'verified' && !session.isParting) for (const listener of this.onBroken) listener(session.peer, session.connection)
    session.onClosed(MosaikError.is(why) ? why : new MosaikError('ERR_UNREACHABLE', why.message, { cause: why }))
    this.#step(session.peer, { type: 'gone', key: session.key })
  }

  #setVerified(peer: PeerId, connected: boolean): void {
    const peers = new Set(this.verified.value)
    if (connected === peers.has(peer)) return
    if (connected) peers.add(peer)
    else peers.delete(peer)
    this.#init.metrics.active.set(peers.size)
    this.verified.set(peers)
    if (!connected) for (const listener of this.onLost) listener(peer)
  }
}
