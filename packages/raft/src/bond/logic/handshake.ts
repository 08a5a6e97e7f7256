import type { GroupId, NetworkId, PeerId } from '@mosaik/core'
import { isSameProof, proofOf } from './proof.ts'
import type { ProofInput } from './proof.ts'

export interface HandshakeOptions {
  readonly role: 'opener' | 'responder'
  readonly secret: Uint8Array
  readonly networkId: NetworkId
  readonly groupId: GroupId
  readonly me: PeerId
  readonly peer: PeerId
  /** Random bytes that have never been used in another handshake. */
  readonly nonce: Uint8Array
}

/**
 * Progress of a handshake on one side:
 *
 * - `opened`: the opener waits for the responder's proof.
 *
 * - `answered`: the responder has sent its proof, and waits for the opener's proof.
 *
 * - `proved`: the opener has verified the responder and sent its own proof, and waits for the confirmation.
 *
 * - `up`: both proofs have been accepted.
 */
export type HandshakePhase = 'opened' | 'answered' | 'proved' | 'up'
export type HandshakeResult = 'ok' | 'invalid' | 'out of turn'

/**
 * The handshake in which two peers prove to each other that they know a group's key. It has four messages:
 * 1. `open`: the opener sends a nonce.
 * 2. `answer`: the responder sends its own nonce and its proof.
 * 3. `prove`: the opener sends its proof.
 * 4. `up`: the responder confirms.
 *
 * Neither side sends any state of the group before it has verified the other side's proof.
 */
export class Handshake {
  readonly #options: HandshakeOptions
  #theirNonce: Uint8Array | undefined
  #phase: HandshakePhase

  constructor(options: HandshakeOptions) {
    this.#options = options
    this.#phase = options.role === 'opener' ? 'opened' : 'answered'
  }

  get phase(): HandshakePhase {
    return this.#phase
  }

  /** On the responder: stores the opener's nonce, and returns the responder's proof. */
  answer(theirNonce: Uint8Array): Uint8Array {
    this.#theirNonce = theirNonce
    return this.#ourProof()
  }

  /**
   * Verifies the proof that the peer has sent in response to this node's handshake. Called only on the side that opened
   * the handshake. If the result is `ok`, that side must next call `prove` and send its own proof.
   */
  answered(theirNonce: Uint8Array, proof: Uint8Array): HandshakeResult {
    if (this.#phase !== 'opened') return 'out of turn'
    this.#theirNonce = theirNonce
    if (!this.#holds(proof)) return 'invalid'
    this.#phase = 'proved'
    return 'ok'
  }

  prove(): Uint8Array {
    return this.#ourProof()
  }

  /** On the responder: verifies the opener's proof. After `ok`, the handshake is complete. */
  proved(proof: Uint8Array): HandshakeResult {
    if (this.#phase !== 'answered') return 'out of turn'
    if (!this.#holds(proof)) return 'invalid'
    this.#phase = 'up'
    return 'ok'
  }

  /**
   * Handles the responder's confirmation that it has accepted this side's proof. Called only on the side that opened
   * the handshake.
   */
  confirmed(): HandshakeResult {
    if (this.#phase !== 'proved') return 'out of turn'
    this.#phase = 'up'
    return 'ok'
  }

  #ourProof(): Uint8Array {
    const { me, peer, nonce } = this.#options
    return this.#proof({ prover: me, verifier: peer, proverNonce: nonce, verifierNonce: this.#theirs() })
  }

  #holds(proof: Uint8Array): boolean {
    const { me, peer, nonce } = this.#options
    return isSameProof(proof, this.#proof({ prover: peer, verifier: me, proverNonce: this.#theirs(), verifierNonce: nonce }))
  }

  #proof(input: Pick<ProofInput, 'prover' | 'verifier' | 'proverNonce' | 'verifierNonce'>): Uint8Array {
    const { secret, networkId, groupId } = this.#options
    return proofOf(secret, { networkId, groupId, ...input })
  }

  #theirs(): Uint8Array {
    return this.#theirNonce ?? new Uint8Array(0)
  }
}
