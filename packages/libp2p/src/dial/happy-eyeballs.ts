import { type Clock, MosaikError, type PeerId } from '@mosaik/core'
import { abortable, isSelfDial, selfDialError } from '@mosaik/core/internal'
import { byPreference, dialOrder, staggerMs } from './logic/dial-order.ts'
import type { PeerConnection } from '../connection/peer-connection.ts'

export interface HappyEyeballsInit {
  readonly clock: Clock
  /** The peer that the addresses belong to, if it is known. */
  readonly peer: PeerId | undefined
  /** Dials one address. */
  readonly attempt: (address: string, signal: AbortSignal) => Promise<PeerConnection>
  /** Resolves if the peer connects to this node while the dial is still running. */
  readonly arrival?: (signal: AbortSignal) => Promise<PeerConnection>
  readonly signal: AbortSignal
}

/**
 * Dials a peer's addresses with staggered starts ("happy eyeballs"). The first verified connection wins, even if it is
 * an inbound connection from that peer.
 */
export class HappyEyeballs {
  readonly result: Promise<PeerConnection>
  readonly #init: HappyEyeballsInit
  readonly #end = Promise.withResolvers<PeerConnection>()
  readonly #over = new AbortController()
  readonly #signal: AbortSignal
  readonly #candidates: string[] = []
  readonly #failures: string[] = []
  #started = 0
  #isStarting = false
  #isLost = false
  #hasReachedSelf = false

  constructor(init: HappyEyeballsInit, addresses: readonly string[]) {
    this.#init = init
    this.#signal = AbortSignal.any([init.signal, this.#over.signal])
    this.result = abortable(this.#end.promise, init.signal).finally(() =>
      this.#over.abort(new Error('the attempt at this address was cancelled because the dial as a whole has finished')),
    )
    init.arrival?.(this.#signal).then(this.#end.resolve, () => undefined)
    this.add(addresses)
    if (this.#candidates.length === 0) this.#lose(["none of the peer's addresses can be dialled"])
  }

  /** Adds addresses to try. Returns false if the dial has already failed or been aborted. */
  add(addresses: readonly string[]): boolean {
    if (this.#isLost || this.#init.signal.aborted) return false
    const added = dialOrder(addresses).filter((address) => !this.#candidates.includes(address))
    this.#candidates.push(...[...this.#candidates.splice(this.#started), ...added].toSorted(byPreference))
    if (!this.#isStarting) void this.#start()
    return true
  }

  /**
   * Dials the addresses in order of preference. Each attempt starts after a delay, or as soon as the previous attempt
   * has failed.
   */
  async #start(): Promise<void> {
    this.#isStarting = true
    // Wait one event-loop iteration before the first dial, because callers often add a peer's addresses one by one. The
    // wait lets them all arrive, so that the best one is dialled first. If a worse address were dialled first, the peer
    // would have to perform two handshakes.
    await new Promise<void>((resolve) => this.#init.clock.turn(resolve))
    while (this.#started < this.#candidates.length && !this.#signal.aborted) {
      const address = this.#candidates[this.#started++]!
      const { promise, resolve } = Promise.withResolvers<void>()
      void this.#attempt(address).then(resolve)
      const cancel = this.#init.clock.after(staggerMs(address, this.#candidates[this.#started]), resolve)
      await promise
      cancel()
    }
    this.#isStarting = false
  }

  async #attempt(address: string): Promise<void> {
    try {
      this.#end.resolve(await this.#init.attempt(address, this.#signal))
    } catch (error) {
      if (MosaikError.is(error, 'ERR_DIFFERENT_NETWORK')) this.#end.reject(error)
      this.#hasReachedSelf ||= isSelfDial(error)
      this.#failures.push(`${address}: ${(error as Error).message}`)
      if (this.#failures.length === this.#candidates.length) this.#lose(this.#failures)
    }
  }

  #lose(failures: readonly string[]): void {
    this.#isLost = true
    const whom = this.#init.peer ?? 'the address'
    const tried = failures.map((failure) => `\n  ${failure}`).join('')
    const message = `${whom} could not be reached.\nTried:${tried}\nIs the peer running, listening there, and not behind a firewall?`
    this.#end.reject(this.#hasReachedSelf ? selfDialError(message) : new MosaikError('ERR_UNREACHABLE', message))
  }
}
