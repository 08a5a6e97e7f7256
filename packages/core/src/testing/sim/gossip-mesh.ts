import type { Prng } from '../../random/prng.ts'
import type { Clock } from '../../time/clock.ts'
import type { ConnectionEnd, GossipControl, GossipMessage } from './connection.ts'

/** Gossipsub's parameters, as `@mosaik/libp2p` sets them. */
const DEGREE = { low: 4, wanted: 6, high: 256, outbound: 2, lazy: 6 }
const GOSSIP_FACTOR = 0.25
const HEARTBEAT_MS = 2000
/** Time for which heartbeats offer a message to the peers outside the mesh, ms. */
const OFFER_MS = 3 * HEARTBEAT_MS

type Send = (end: ConnectionEnd, control: GossipControl) => void

/** One node's gossipsub mesh for one topic. Its peers get each message at once, and the other subscribers are offered it later. */
export class GossipMesh {
  readonly peers: Set<ConnectionEnd> = new Set()
  readonly #outside = new Set<ConnectionEnd>()
  readonly #clock: Clock
  readonly #prng: Prng
  readonly #send: Send
  #recent: { readonly message: GossipMessage; readonly at: number }[] = []
  #cancelHeartbeat: (() => void) | undefined

  constructor(clock: Clock, prng: Prng, send: Send) {
    this.#clock = clock
    this.#prng = prng
    this.#send = send
  }

  add(end: ConnectionEnd): void {
    if (this.peers.size < DEGREE.low) this.#graft(end)
    else this.#outside.add(end)
    this.#schedule()
  }

  remove(end: ConnectionEnd): void {
    this.peers.delete(end)
    this.#outside.delete(end)
    this.#schedule()
  }

  onGraft(end: ConnectionEnd): void {
    if (!this.#outside.has(end)) return
    if (this.peers.size >= DEGREE.high && !end.dialled) return this.#send(end, { kind: 'prune' })
    this.#outside.delete(end)
    this.peers.add(end)
  }

  onPrune(end: ConnectionEnd): void {
    if (this.peers.delete(end)) this.#outside.add(end)
    this.#schedule()
  }

  offerLater(message: GossipMessage): void {
    if (this.#outside.size === 0) return
    this.#recent.push({ message, at: this.#clock.monotonic() })
    this.#schedule()
  }

  close(): void {
    this.#outside.clear()
    this.#cancelHeartbeat?.()
  }

  #graft(end: ConnectionEnd): void {
    this.#outside.delete(end)
    this.peers.add(end)
    this.#send(end, { kind: 'graft' })
  }

  /** A heartbeat runs only if it may have work, so that an idle simulation stays cheap. */
  #schedule(): void {
    if (this.#outside.size > 0) this.#cancelHeartbeat ??= this.#clock.after(HEARTBEAT_MS, () => this.#heartbeat())
  }

  #heartbeat(): void {
    this.#cancelHeartbeat = undefined
    if (this.peers.size < DEGREE.low) for (const end of this.#pick([...this.#outside], DEGREE.wanted - this.peers.size)) this.#graft(end)
    for (const end of this.#pick(dialled(this.#outside), DEGREE.outbound - dialled(this.peers).length)) this.#graft(end)
    const since = this.#clock.monotonic() - OFFER_MS
    this.#recent = this.#recent.filter(({ at }) => at >= since)
    if (this.#recent.length === 0) return
    const messages = this.#recent.map(({ message }) => message)
    for (const end of this.#pick([...this.#outside], Math.max(DEGREE.lazy, GOSSIP_FACTOR * this.#outside.size)))
      this.#send(end, { kind: 'ihave', messages })
    this.#schedule()
  }

  *#pick(ends: ConnectionEnd[], count: number): Generator<ConnectionEnd> {
    for (let n = 0; n < count && ends.length > 0; n++) yield* ends.splice(Math.floor(this.#prng.float() * ends.length), 1)
  }
}

function dialled(ends: ReadonlySet<ConnectionEnd>): ConnectionEnd[] {
  return [...ends].filter((end) => end.dialled)
}
