// Which of several connections between two peers lives. Pure; one state per peer. The rule, in words:
//
// The dialer of a connection says hello on it, the acceptor answers. Nothing but a hello travels on a connection before
// its answer, so a connection may be dropped until then without harm. A peer has one hello under way at a time, and
// numbers them. When the hellos of both cross, the one of the peer with the smaller id is answered and the other one is
// void: the larger peer drops its own attempt as it answers, and its ack names the last number it has used, below which
// every hello is void; the smaller peer holds the other's hello back until its own is answered. Any other hello replaces
// the connection there was, which its sender no longer has.

/** A connection, by the driver's name for it. */
export type ConnectionKey = string

export interface TieBreakState {
  readonly current: Current | undefined
  /** Our hello that has no answer yet. */
  readonly pendingHello: ConnectionKey | undefined
  /** Connections that we have dialled and that wait behind `greeting`. */
  readonly waiting: readonly Dialled[]
  /** Hellos of the peer that wait for the answer to ours. */
  readonly parked: readonly ReceivedHello[]
}

export interface Current {
  readonly key: ConnectionKey
  readonly incarnation: string
  /** Hellos of the peer up to this number are void; some may still be on the way. */
  readonly floor: number
}

export interface Dialled {
  readonly key: ConnectionKey
  /** The number of our hello: higher than any before it. */
  readonly attempt: number
  /** The connection there is may be well; this one shall take over. */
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
  /** One connection too many, which nothing depends on. */
  | { readonly type: 'drop'; readonly key: ConnectionKey }
  /** The peer has given this connection up, or runs anew: its streams are dead. */
  | { readonly type: 'replace'; readonly key: ConnectionKey }
  /** Lives on until its streams have ended; new ones use the current one. */
  | { readonly type: 'retire'; readonly key: ConnectionKey }
  | { readonly type: 'verified'; readonly key: ConnectionKey }
  | { readonly type: 'lost' }

export const INITIAL_TIE_BREAK: TieBreakState = Object.freeze({ current: undefined, pendingHello: undefined, waiting: [], parked: [] })

/** One step. `smaller`: our peer id sorts before the other's. */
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

/** True when nothing is left to remember. */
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

/** A new current connection: everything else of this pair goes. */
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

/** With no hello of ours under way: the latest held-back hello is answered, or the next of ours said. */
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
