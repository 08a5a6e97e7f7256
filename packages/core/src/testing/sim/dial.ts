import { MosaikError } from '../../check/error.ts'
import type { NetworkId, PeerId } from '../../id/types.ts'
import type { NetworkSecrets, SecretMismatch } from '../../net/network-secret.ts'
import { selfDialError } from '../../net/self-dial.ts'
import { connectEnds, type ConnectionEnd, type ConnectionOwner } from './connection.ts'
import type { SimHost } from './host.ts'
import type { Medium } from './medium.ts'
import { secretMismatch } from './secrets.ts'

/** The part of a simulated endpoint that a dial uses. */
export interface DialEndpoint extends ConnectionOwner {
  readonly host: SimHost
  readonly networkId: NetworkId
  readonly secrets: NetworkSecrets
  /** False once the endpoint starts closing. It then ignores all dials. */
  readonly isOpen: boolean
  /** Returns this endpoint's end of its connection to `peer`, if it believes that connection to be alive. */
  liveEnd(peer: PeerId): ConnectionEnd | undefined
  /**
   * Returns true if this endpoint's own dial to `peer` is halfway through its handshake: the first reply has arrived,
   * but the peer has not accepted the connection yet. This is used to detect that two endpoints are dialling each other
   * at the same time.
   */
  isAnsweredBy(peer: PeerId): boolean
  /** Registers a verified connection, replacing any older one to the same peer. */
  adopt(end: ConnectionEnd): void
  /** Called when a dialer from a different network was rejected. */
  onDifferentNetwork(peer: PeerId): void
  /**
   * Counts and logs a peer that has no network secret in common with this endpoint. Returns the error with which a dial
   * to that peer fails.
   */
  onSecretMismatch(peer: PeerId, mismatch: SecretMismatch): MosaikError
}

const RETRY_MS = 1000
/** Time after which the dial of one address fails, in milliseconds. */
const DIAL_MS = 5000
const HANDSHAKE_BYTES = 1200

/**
 * One attempt to dial one address. The handshake takes two round trips:
 * 1. The dialer sends `hello`.
 * 2. The acceptor replies with `answer`, which holds its peer id.
 * 3. The dialer sends `proof`, which names its network.
 * 4. The acceptor replies with `welcome`.
 *
 * The handshake restarts every second, in case a packet was lost. If two nodes dial each other simultaneously, the dial
 * from the node with the smaller peer id wins.
 */
export class DialAttempt {
  readonly #medium: Medium
  readonly #from: DialEndpoint
  readonly #address: string
  readonly #expected: PeerId | undefined
  readonly #find: () => DialEndpoint | undefined
  readonly #outcome = Promise.withResolvers<ConnectionEnd>()
  readonly #stopTimers: (() => void)[] = []
  #answeredBy: PeerId | undefined
  #settled = false

  constructor(medium: Medium, from: DialEndpoint, address: string, expected: PeerId | undefined, find: () => DialEndpoint | undefined) {
    this.#medium = medium
    this.#from = from
    this.#address = address
    this.#expected = expected
    this.#find = find
    this.#outcome.promise.catch(() => undefined) // avoids an unhandled rejection; callers of `outcome` still see the error
    this.#later(DIAL_MS, () => this.fail('ERR_UNREACHABLE', `nobody answered at ${address} within ${DIAL_MS} ms`))
    this.#hello()
  }

  get outcome(): Promise<ConnectionEnd> {
    return this.#outcome.promise
  }

  get answeredBy(): PeerId | undefined {
    return this.#answeredBy
  }

  /** Returns true if this dial is trying to reach `peer`. */
  wants(peer: PeerId): boolean {
    return (this.#expected ?? this.#answeredBy) === peer
  }

  succeed(end: ConnectionEnd): void {
    this.#settle()
    this.#outcome.resolve(end)
  }

  fail(code: 'ERR_UNREACHABLE' | 'ERR_DIFFERENT_NETWORK' | 'ERR_CLOSED', message: string): void {
    this.#reject(new MosaikError(code, message))
  }

  #reject(error: MosaikError): void {
    this.#settle()
    this.#outcome.reject(error)
  }

  #settle(): void {
    this.#settled = true
    for (const stop of this.#stopTimers.splice(0)) stop()
  }

  #later(ms: number, task: () => void): void {
    const { host } = this.#from
    const event = host.after(ms, 'dial', task)
    this.#stopTimers.push(() => host.cancel(event))
  }

  #hello(): void {
    const acceptor = this.#find()
    if (acceptor !== undefined) {
      this.#message(
        'hello',
        this.#from,
        acceptor,
        () => acceptor.isOpen && this.#message('answer', acceptor, this.#from, () => this.#onAnswer(acceptor)),
      )
    }
    this.#medium.knock(this.#from.host, this.#address, () => this.fail('ERR_UNREACHABLE', `the host at ${this.#address} refuses the port`))
    this.#later(RETRY_MS, () => this.#hello())
  }

  #onAnswer(acceptor: DialEndpoint): void {
    if (this.#settled) return
    const { id } = this.#from
    if (acceptor.id === id) return this.#reject(selfDialError(`the peer at ${this.#address} is this node itself`))
    if (this.#expected !== undefined && acceptor.id !== this.#expected) {
      return this.fail('ERR_UNREACHABLE', `the peer at ${this.#address} is ${acceptor.id}, not the expected ${this.#expected}`)
    }
    const live = this.#from.liveEnd(acceptor.id)
    if (live !== undefined) return this.succeed(live)
    this.#answeredBy = acceptor.id
    this.#message('proof', this.#from, acceptor, () => this.#verifyDialer(acceptor))
  }

  /** Runs on the acceptor: checks the dialer's network and secret, then accepts or rejects it. */
  #verifyDialer(acceptor: DialEndpoint): void {
    const from = this.#from
    if (!acceptor.isOpen) return
    if (acceptor.networkId !== from.networkId) {
      acceptor.onDifferentNetwork(from.id)
      this.#message('refusal', acceptor, from, () => {
        if (!this.#settled) this.fail('ERR_DIFFERENT_NETWORK', `${acceptor.id} at ${this.#address} is in a different network`)
      })
      return
    }
    const [theirs, ours] = [secretMismatch(acceptor.secrets, from.secrets), secretMismatch(from.secrets, acceptor.secrets)]
    if (theirs !== undefined && ours !== undefined) {
      acceptor.onSecretMismatch(from.id, theirs)
      this.#message('refusal', acceptor, from, () => {
        if (!this.#settled) this.#reject(from.onSecretMismatch(acceptor.id, ours))
      })
      return
    }
    const existing = acceptor.liveEnd(from.id)
    if (existing?.other.state === 'alive' && existing.other.host === from.host) {
      this.#message('known', acceptor, from, () => this.#useExisting(acceptor.id))
    } else if (acceptor.id > from.id || !acceptor.isAnsweredBy(from.id)) {
      this.#accept(acceptor)
    }
  }

  #useExisting(peer: PeerId): void {
    const live = this.#from.liveEnd(peer)
    if (!this.#settled && live !== undefined) this.succeed(live)
  }

  #accept(acceptor: DialEndpoint): void {
    const from = this.#from
    const [near, far] = connectEnds(this.#medium, [from, from.host], [acceptor, acceptor.host])
    far.state = 'alive'
    const arrival = this.#message('welcome', acceptor, from, () => {
      if (from.isOpen && !this.#settled && far.state === 'alive') {
        near.state = 'alive'
        from.adopt(near)
        near.reassess()
        this.succeed(near)
      } else {
        near.state = 'dead'
      }
      far.reassess()
    })
    far.earliestArrival = arrival ?? 0
    acceptor.adopt(far)
    far.reassess()
  }

  #message(kind: string, from: DialEndpoint, to: DialEndpoint, task: () => void): number | undefined {
    return this.#medium.datagram(from.host, to.host, kind, HANDSHAKE_BYTES, task)
  }
}
