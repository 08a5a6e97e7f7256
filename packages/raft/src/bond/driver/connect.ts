import { CloseReasons, createLink, MosaikError, networkProof } from '@mosaik/core'
import type { ByteStream, CloseReason, Link, PeerId } from '@mosaik/core'
import { createInboundGate } from '@mosaik/core/internal'
import { decodeFrame, encodeFrame, type StartFrame, bondViolation } from '../wire/frames.ts'
import { MAX_FRAME_BYTES, BOND_PROTOCOL } from '../wire/protocol.ts'
import type { BondContext } from './context.ts'
import { LINK_BYTES } from './transmitter.ts'

export type BondDialResult = { readonly link: Link; readonly run: bigint } | { readonly failed: CloseReason }

/** One outgoing attempt to establish a bond with a peer. */
export class BondDial {
  readonly token: bigint
  /** Whether this node has sent its `start` frame to the peer. It becomes false again if the attempt fails. */
  started = false
  readonly #context: BondContext
  readonly #peerId: PeerId
  readonly #abort = new AbortController()
  #link: Link | undefined

  constructor(context: BondContext, peerId: PeerId) {
    this.#context = context
    this.#peerId = peerId
    this.token = context.token()
  }

  /**
   * Dials the peer. Never rejects.
   *
   * `seen` is sent to the peer, so that it can detect that both nodes have dialled each other at the same time. Every
   * dial has a random id, and `seen` is the id of the newest dial that this node has accepted from the peer. If the
   * peer's own current dial has a different id, the two dials have crossed.
   */
  async run(seen: bigint): Promise<BondDialResult> {
    const { endpoint, metrics } = this.#context
    const { signal } = this.#abort
    metrics.dials.add()
    try {
      const stream = await endpoint.open(this.#peerId, BOND_PROTOCOL, { signal })
      if (signal.aborted) stream.abort()
      signal.throwIfAborted()
      const link = this.#linkOf(stream)
      this.started = true
      const proof = networkProof(endpoint.networkId, endpoint.id, this.#peerId)
      link.send(encodeFrame({ type: 'start', proof, run: this.#context.run, token: this.token, seen }))
      const first = decodeFrame(await link.receive({ signal }))
      if (first.type !== 'welcome') throw bondViolation(`expected a welcome frame in response to start, received ${first.type}`)
      return { link, run: first.run }
    } catch (error) {
      this.started = false
      const reason = closeReasonOf(error)
      void this.#link?.close(reason)
      return { failed: reason }
    }
  }

  /** Aborts the attempt. */
  cancel(reason: CloseReason): void {
    this.#abort.abort(new MosaikError('ERR_CLOSED', `the dial was cancelled: ${reason.name}`, { value: reason }))
  }

  #linkOf(stream: ByteStream): Link {
    const { linkClock: clock, endpoint, handshakeMs } = this.#context
    // The peer may have to sync its catalog with this node before it responds, so wait twice the handshake timeout.
    const firstMessageMs = 2 * handshakeMs
    const options = { clock, metrics: endpoint.metrics, maxMessageBytes: MAX_FRAME_BYTES, highWaterBytes: LINK_BYTES }
    this.#link = createLink(stream, { ...options, firstMessageMs })
    return this.#link
  }
}

/** Converts the error of a failed attempt into a close reason. */
function closeReasonOf(error: unknown): CloseReason {
  if (MosaikError.is(error, 'ERR_CLOSED') && isReason(error.value)) return error.value
  const detail = error instanceof Error ? error.message : String(error)
  if (MosaikError.is(error, 'ERR_PROTOCOL')) return { ...CloseReasons.ProtocolViolation, detail }
  if (MosaikError.is(error, 'ERR_DIFFERENT_NETWORK')) return { ...CloseReasons.DifferentNetwork, detail }
  if (MosaikError.is(error, 'ERR_TIMEOUT')) return { ...CloseReasons.Timeout, detail }
  return { ...CloseReasons.UnexpectedClose, detail }
}

function isReason(value: unknown): value is CloseReason {
  return typeof value === 'object' && value !== null && typeof (value as CloseReason).code === 'number'
}

/**
 * Maximum number of incoming bonds (links between nodes with groups in common) that may be in setup at once, in total
 * and per peer. Further bonds are refused with `TooManyRequests`.
 */
const PENDING = { total: 256, perPeer: 4 }

/**
 * Accepts incoming bonds. A bond is the link between two nodes that have groups in common.
 *
 * A bond is refused if the dialling peer is not in this node's catalog of known peers. It is also refused if too many
 * bonds are being set up at once (see `PENDING`).
 */
export class BondAcceptor {
  readonly #context: BondContext
  readonly #take: (link: Link, start: StartFrame) => void
  readonly #pending = createInboundGate(PENDING)

  constructor(context: BondContext, take: (link: Link, start: StartFrame) => void) {
    this.#context = context
    this.#take = take
  }

  /** Handles an inbound stream, which ends up either as a bond or closed with a reason. Never throws. */
  accept(stream: ByteStream): void {
    const { linkClock: clock, endpoint, handshakeMs } = this.#context
    const options = { clock, metrics: endpoint.metrics, maxMessageBytes: MAX_FRAME_BYTES, highWaterBytes: LINK_BYTES }
    const link = createLink(stream, { ...options, firstMessageMs: handshakeMs })
    const leave = this.#pending.enter(link.peerId)
    if (leave === undefined)
      return this.#refuse(link, { ...CloseReasons.TooManyRequests, detail: 'too many bonds are being set up at the same time' })
    void this.#admit(link)
      .catch((error: unknown) => this.#refuse(link, closeReasonOf(error)))
      .finally(leave)
  }

  async #admit(link: Link): Promise<void> {
    const { endpoint } = this.#context
    const start = decodeFrame(await link.receive())
    if (start.type !== 'start') throw bondViolation(`expected a start frame first, received ${start.type}`)
    if (start.proof !== networkProof(endpoint.networkId, link.peerId, endpoint.id)) return this.#refuse(link, CloseReasons.DifferentNetwork)
    if (this.#context.entryOf(link.peerId) === undefined) await this.#context.sync(link.peerId)
    if (this.#context.entryOf(link.peerId) === undefined) {
      return this.#refuse(link, {
        ...CloseReasons.UnknownPeer,
        detail: 'the dialling peer is not in the catalog, even after a catalog sync',
      })
    }
    if (link.ended === undefined) this.#take(link, start)
  }

  #refuse(link: Link, reason: CloseReason): void {
    if (link.ended === undefined) {
      this.#context.metrics.ended(reason.name)
      this.#context.logger.debug('refused a group link (bond) from %s: %s %s', link.peerId, reason.name, reason.detail ?? '')
    }
    void link.close(reason)
  }
}
