import { type ByteStream, CloseReasons, createLink, type PeerId } from '@mosaik/core'
import { abortable, createInboundGate } from '@mosaik/core/internal'
import { MAX_SYNC_MESSAGE_BYTES } from '../../wire/limits.ts'
import { PRESENT_PROTOCOL } from '../../wire/protocols.ts'
import { decodeStatement, encodeStatement } from '../../wire/statement.ts'
import { type DiscoveryContext, forEachValue, refuseStream } from '../context.ts'

const INBOUND = { total: 128, perPeer: 2 }
const ACKNOWLEDGE_MS = 5000

/**
 * Sends and receives the entries of unannounced nodes. Such a node *presents* its entry to each connected peer, which lists it until
 * the connection ends and tells nobody else.
 */
export class Presenter {
  readonly #node: DiscoveryContext
  readonly #gate = createInboundGate(INBOUND)
  readonly #sending = new Map<PeerId, Promise<void>>()
  #connected: ReadonlySet<PeerId> = new Set()

  constructor(node: DiscoveryContext) {
    this.#node = node
  }

  start(): void {
    const { endpoint, config, state, scope } = this.#node
    if (state.isUnannounced) scope.add(endpoint.clock.after(config.announceAfter, () => state.startAnnouncing()))
    scope.spawn((signal) =>
      forEachValue(endpoint.connections, signal, (connected) => {
        for (const peer of this.#connected.difference(connected)) state.commit(state.store.remove(peer, true))
        if (state.isUnannounced) for (const peer of connected.difference(this.#connected)) void this.presentTo(peer)
        this.#connected = connected
      }),
    )
  }

  presentToAll(): void {
    for (const peer of this.#connected) void this.presentTo(peer)
  }

  /** Resolves when the peer has this node's current entry, or this node is announced. Never rejects. */
  async presentTo(peer: PeerId): Promise<void> {
    if (!this.#node.state.isUnannounced) return
    if (!this.#sending.has(peer))
      this.#sending.set(
        peer,
        this.#present(peer).finally(() => this.#sending.delete(peer)),
      )
    await this.#sending.get(peer)
  }

  accept(stream: ByteStream): void {
    const { endpoint, ingress, scope } = this.#node
    const leave = this.#gate.enter(stream.peerId)
    if (leave === undefined) return refuseStream(stream, endpoint.clock)
    const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: MAX_SYNC_MESSAGE_BYTES })
    void link.closed.then(leave)
    scope.spawn(async (signal) => {
      try {
        const statement = decodeStatement(await link.receive({ signal }))
        if (this.#connected.has(link.peerId)) ingress.present(link.peerId, statement)
        void link.close(CloseReasons.Success)
      } catch {
        link.abort(signal.aborted ? CloseReasons.Cancelled : CloseReasons.ProtocolViolation)
      }
    })
  }

  /** A peer that does not take the entry gets it by an announcement. */
  async #present(peer: PeerId): Promise<void> {
    const { endpoint, state, scope, log } = this.#node
    const { signal } = scope
    try {
      for (let sent; state.isUnannounced && sent !== state.statement();) {
        const stream = await endpoint.open(peer, PRESENT_PROTOCOL, { signal })
        const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: 0, firstMessageMs: ACKNOWLEDGE_MS })
        sent = state.statement()
        link.send(encodeStatement(sent))
        const { code } = await abortable(link.closed, signal).finally(() => link.abort(CloseReasons.Cancelled))
        if (code !== CloseReasons.Success.code) throw new Error(`the link ended with ${code}`)
      }
    } catch (error) {
      log.debug('could not present this node to %s: %s', peer, (error as Error).message)
      if (endpoint.connections.value.has(peer)) state.startAnnouncing()
    }
  }
}
