/** A *baton* tells which stream a request continues: see docs/protocol/sql-http.md. */

const KEYS_OFF = '.keys-off'
const HELD = /^(\w{1,64})\.([\da-f]{32})\.(\d{1,15})$/

/** The place of a stream with state, and the number of its next request. */
export interface StreamPlace {
  readonly peer: string
  readonly id: string
  readonly turn: number
}

/** How a stream has lost its transaction: by a write that was `too-large`, or in any other way. */
export type Loss = 'lost' | 'too-large'

export interface Baton {
  readonly state: 'idle' | Loss | StreamPlace
  readonly areKeysOff: boolean
}

export function batonText({ state, areKeysOff }: Baton): string {
  return (typeof state === 'string' ? state : `${state.peer}.${state.id}.${state.turn}`) + (areKeysOff ? KEYS_OFF : '')
}

/** Null opens a stream. Any text that no node has given stands for a lost one. */
export function readBaton(text: string | null): Baton {
  const areKeysOff = text?.endsWith(KEYS_OFF) === true
  const start = areKeysOff ? text.slice(0, -KEYS_OFF.length) : text
  if (start === null || start === 'idle') return { state: 'idle', areKeysOff }
  if (start === 'too-large') return { state: start, areKeysOff }
  const [, peer, id = '', turn] = HELD.exec(start) ?? []
  return { state: peer === undefined ? 'lost' : { peer, id, turn: Number(turn) }, areKeysOff }
}
