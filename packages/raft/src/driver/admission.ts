import { MosaikError, type PeerId } from '@mosaik/core'
import { OLDEST_VERSION } from '../logic/level.ts'

/**
 * Limits on the wait for a peer's first status: the time for which the peer answers heartbeats without one, in ms, and
 * the number of its frames. Beyond either, the peer is refused as one of release 0.1.0, which announces no status.
 */
const STATUS_MS = 4_000
const MAX_HELD_FRAMES = 1_024

/**
 * Refuses the members whose release is too old. A peer's frames are held until it has announced its protocol version,
 * so the core never gets a message from such a member. The bond stays open, and shows for how long the member runs.
 */
export class PeerAdmission {
  readonly #peers = new Map<PeerId, { readonly since: number; readonly frames: Uint8Array[] } | 'refused'>()
  readonly #onRefused: (peerId: PeerId) => void

  constructor(onRefused: (peerId: PeerId) => void) {
    this.#onRefused = onRefused
  }

  onBondUp(peerId: PeerId, now: number): void {
    this.#peers.set(peerId, { since: now, frames: [] })
  }

  onBondDown(peerId: PeerId): void {
    this.#peers.delete(peerId)
  }

  /** Returns whether the frame may be handled now. Otherwise it is held or dropped. */
  passes(peerId: PeerId, frame: Uint8Array): boolean {
    const peer = this.#peers.get(peerId)
    if (peer === undefined) return true
    if (peer !== 'refused' && peer.frames.push(new Uint8Array(frame)) > MAX_HELD_FRAMES) this.#refuse(peerId)
    return false
  }

  /** Returns the frames that were held for a peer, or undefined if it is refused. Throws `ERR_PROTOCOL` to reopen the bond. */
  admit(peerId: PeerId, version: number): readonly Uint8Array[] | undefined {
    const peer = this.#peers.get(peerId)
    if (version < OLDEST_VERSION) {
      if (peer !== 'refused') this.#refuse(peerId)
      return undefined
    }
    if (peer === 'refused') throw new MosaikError('ERR_PROTOCOL', 'the member has announced its protocol version too late')
    this.#peers.delete(peerId)
    return peer?.frames ?? []
  }

  tick(now: number, heard: ReadonlyMap<PeerId, number>): void {
    for (const [peerId, peer] of this.#peers) {
      const heardAt = now - (heard.get(peerId) ?? Infinity)
      if (peer !== 'refused' && heardAt - peer.since >= STATUS_MS) this.#refuse(peerId)
    }
  }

  #refuse(peerId: PeerId): void {
    this.#peers.set(peerId, 'refused')
    this.#onRefused(peerId)
  }
}
