// Decides which connection survives when two peers have several connections to each other. This logic performs no I/O,
// and keeps one state per peer.
//
// The dialer of a connection sends a hello, and the acceptor replies with an ack. Nothing else is sent before the ack,
// so until then a connection can be dropped without losing data. A node numbers its hellos, and has at most one
// unanswered hello per peer.
//
// Normally a new hello means that its sender has lost the existing connection, so the new connection replaces it.
//
// The exception is when both nodes send a hello at the same time. The connection dialled by the node with the smaller
// id then wins. Call that node A, and the other one B:
// 1. A receives B's hello, but does not answer it while its own hello is unanswered.
// 2. B receives A's hello, acks it, and drops its own dial.
// 3. The ack carries the number of B's last hello. A ignores B's hellos up to that number.

/** The id by which the connection manager identifies a connection. */
export type ConnectionKey = string

export interface TieBreakState {
  readonly current: Current | undefined
  /** The outbound connection on which this node has sent a hello frame and is waiting for the reply. */
  readonly pendingHello: ConnectionKey | undefined
  /**
   * Additional connections that this node has dialled to the same peer. This node sends a hello (the first handshake
   * frame) on only one connection at a time. These connections therefore wait until the hello on `pendingHello` gets a
   * reply.
   */
  readonly waiting: readonly Dialled[]
  /** Hello frames from the peer that this node leaves unanswered until its own hello (`pendingHello`) gets a reply. */
  readonly parked: readonly ReceivedHello[]
}

export interface Current {
  readonly key: ConnectionKey
  readonly incarnation: string
  /**
   * The sequence number up to which this node rejects the peer's hellos. A hello is the first frame of each connection
   * that the peer dials, and the peer numbers its hellos in order.
   *
   * Hellos up to and including this number belong to dials that the current connection has made unnecessary. If such a
   * hello arrives late, its connection is dropped.
   */
  readonly floor: number
}

export interface Dialled {
  readonly key: ConnectionKey
  /** Sequence number of the hello frame that this node sends on the connection. It increases with every hello. */
  readonly attempt: number
  /** True if this connection is meant to replace a working one. */
  readonly upgrade: boolean
}

export interface ReceivedHello {
  readonly key: ConnectionKey
  readonly incarnation: string
  readonly attempt: number
  readonly upgrade: boolean
}

export type TieBreakEvent =
  | ({ readonly type: 'dialled' } & Dialled)
  | ({ readonly type: 'hello' } & ReceivedHello)
  | { readonly type: 'acked'; readonly key: ConnectionKey; readonly incarnation: string; readonly crossing: number }
  | { readonly type: 'gone'; readonly key: ConnectionKey }

export type TieBreakEffect =
  | ({ readonly type: 'greet' } & Dialled)
  | { readonly type: 'ack'; readonly key: ConnectionKey }
  /** Close a redundant second connection to the peer. No streams use that connection yet. */
  | { readonly type: 'drop'; readonly key: ConnectionKey }
  /** Close the previous connection. The peer has abandoned it or has restarted, so its streams are dead. */
  | { readonly type: 'replace'; readonly key: ConnectionKey }
  /** Keep the previous connection open until its streams have ended. New streams use the current connection. */
  | { readonly type: 'retire'; readonly key: ConnectionKey }
  | { readonly type: 'verified'; readonly key: ConnectionKey }
  | { readonly type: 'lost' }

export const INITIAL_TIE_BREAK: TieBreakState = Object.freeze({ current: undefined, pendingHello: undefined, waiting: [], parked: [] })

/**
 * Applies one event to the state that decides which connection to a peer is kept. `smaller` is true if this node's peer
 * id sorts before the peer's.
 */
export function tieBreakStep(
  state: TieBreakState,
  event: TieBreakEvent,
  smaller: boolean,
): readonly [TieBreakState, readonly TieBreakEffect[]] {
  switch (event.type) {
    case 'dialled':
      return onDialled(state, event)
    case 'hello':
      return onHello(state, event, smaller)
    case 'acked':
      return onAcked(state, event)
    case 'gone':
      return onGone(state, event.key)
  }
}

/** Returns true if the state holds no connection and can be deleted. */
export const isIdle = (state: TieBreakState): boolean =>
  state.current === undefined && state.pendingHello === undefined && state.waiting.length === 0 && state.parked.length === 0

type Step = readonly [TieBreakState, readonly TieBreakEffect[]]

function onDialled(state: TieBreakState, { key, attempt, upgrade }: Dialled): Step {
  if (state.current !== undefined && !upgrade) return [state, [{ type: 'drop', key }]]
  if (state.pendingHello !== undefined) return [{ ...state, waiting: [...state.waiting, { key, attempt, upgrade }] }, []]
  return [{ ...state, pendingHello: key }, [{ type: 'greet', key, attempt, upgrade }]]
}

function onHello(state: TieBreakState, { key, incarnation, attempt, upgrade }: ReceivedHello, smaller: boolean): Step {
  const { current, pendingHello } = state
  if (current?.incarnation === incarnation && attempt <= current.floor) return [state, [{ type: 'drop', key }]]
  if (pendingHello !== undefined && smaller) return [{ ...state, parked: [...state.parked, { key, incarnation, attempt, upgrade }] }, []]
  const effects: TieBreakEffect[] = [{ type: 'ack', key }]
  if (pendingHello !== undefined) effects.push({ type: 'drop', key: pendingHello })
  return settle({ ...state, pendingHello: undefined }, { key, incarnation, floor: attempt }, upgrade, effects)
}

function onAcked(state: TieBreakState, { key, incarnation, crossing }: TieBreakEvent & { type: 'acked' }): Step {
  if (state.pendingHello !== key) return [state, []]
  return settle({ ...state, pendingHello: undefined }, { key, incarnation, floor: crossing }, true, [])
}

/**
 * Makes `current` the one active (verified) connection to the peer, and closes all others. The previous active
 * connection may stay open until its streams have ended, but only if `gentle` is true and the peer has not restarted.
 */
function settle(state: TieBreakState, current: Current, gentle: boolean, effects: TieBreakEffect[]): Step {
  const before = state.current
  effects.push({ type: 'verified', key: current.key })
  if (before !== undefined)
    effects.push({ type: gentle && before.incarnation === current.incarnation ? 'retire' : 'replace', key: before.key })
  for (const { key } of [...state.waiting, ...state.parked]) effects.push({ type: 'drop', key })
  return [{ current, pendingHello: undefined, waiting: [], parked: [] }, effects]
}

function onGone(state: TieBreakState, key: ConnectionKey): Step {
  const waiting = state.waiting.filter((each) => each.key !== key)
  const parked = state.parked.filter((each) => each.key !== key)
  if (state.current?.key === key) return next({ ...state, current: undefined, waiting, parked }, [{ type: 'lost' }])
  const pendingHello = state.pendingHello === key ? undefined : state.pendingHello
  return next({ ...state, pendingHello, waiting, parked }, [])
}

/**
 * Chooses the next connection to use for the peer. A connection is set up by a handshake: the dialer sends a hello
 * frame, and the other side accepts it. The first rule that applies decides:
 * 1. If this node awaits the reply to its own hello, do nothing.
 * 2. If the peer has sent hellos that this node has not answered, accept the latest one.
 * 3. If another outbound connection is waiting, send a hello on it.
 */
function next(state: TieBreakState, effects: TieBreakEffect[]): Step {
  if (state.pendingHello !== undefined) return [state, effects]
  const held = state.parked.at(-1)
  if (held !== undefined) {
    effects.push({ type: 'ack', key: held.key })
    const rest = { ...state, parked: state.parked.slice(0, -1) }
    return settle(rest, { key: held.key, incarnation: held.incarnation, floor: held.attempt }, held.upgrade, effects)
  }
  const [first, ...waiting] = state.waiting
  if (first === undefined) return [state, effects]
  effects.push({ type: 'greet', ...first })
  return [{ ...state, pendingHello: first.key, waiting }, effects]
}
