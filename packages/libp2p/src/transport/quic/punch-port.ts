import type { NativeConnection, NativeServer } from './native.ts'
import type { QuicConnection } from './connection.ts'

/** Time after which a hole-punched port closes if its peer has not connected, ms. */
const WAIT_MS = 10_000
/**
 * Number of concurrent calls that wait to accept a connection on the port. A call stays busy until its handshake has
 * finished, so with only one call, a stalled handshake would block the port.
 */
const PENDING_ACCEPTS = 2
/** Maximum total number of handshakes that a hole-punched port accepts, from all senders together. */
const MAX_HANDSHAKES = 16

export interface PunchPortInit {
  readonly server: NativeServer
  /** Id of the only peer that may connect. */
  readonly peer: string
  readonly enter: (native: NativeConnection) => QuicConnection
  readonly onClosed: () => void
  /** Called when a handshake fails or its connection cannot be used. */
  readonly onFailure: (error: unknown) => void
}

/** A hole-punched UDP port on which one peer may connect, once. The port closes with that connection. */
export class PunchPort {
  readonly #init: PunchPortInit
  readonly #timer: NodeJS.Timeout
  #state: 'waiting' | 'taken' | 'closed' = 'waiting'
  #isTaken = false
  #handshakes = 0

  constructor(init: PunchPortInit) {
    this.#init = init
    this.#timer = setTimeout(() => this.close(), WAIT_MS).unref()
    for (let i = 0; i < PENDING_ACCEPTS; i++) this.#wait()
  }

  /** True once the peer has connected, even if it has since disconnected. */
  get isTaken(): boolean {
    return this.#isTaken
  }

  close(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    clearTimeout(this.#timer)
    this.#init.server.abort().catch(() => undefined)
    this.#init.onClosed()
  }

  #wait(): void {
    if (this.#state === 'closed' || this.#handshakes++ >= MAX_HANDSHAKES) return
    void this.#init.server
      .inboundConnection()
      .then((native) => this.#admit(native))
      .catch(this.#init.onFailure)
      .then(() => this.#wait())
  }

  #admit(native: NativeConnection): void {
    if (this.#state !== 'waiting' || !native.remoteMultiaddr().endsWith(`/p2p/${this.#init.peer}`)) return native.abort()
    const connection = this.#init.enter(native)
    this.#state = 'taken'
    this.#isTaken = true
    clearTimeout(this.#timer)
    connection.addEventListener('close', () => this.close(), { once: true })
  }
}
