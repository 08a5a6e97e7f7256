import type { NetworkId, PeerId } from '../id/types.ts'
import type { WaitOptions, Watch } from '../async/watch.ts'
import type { Clock } from '../time/clock.ts'
import type { Prng } from '../random/prng.ts'
import type { Logger } from '../log/logger.ts'
import type { Metrics } from '../metrics/metrics.ts'
import type { LoggedWarning } from '../log/recent-warnings.ts'
import type { Gossip } from './gossip.ts'
import type { Rendezvous } from './rendezvous.ts'

/** What a byte stream tells its one reader. No method may throw. */
export interface ByteSink {
  /** A chunk, in order. The bytes are the sink's to keep; they are never reused by the stream. */
  onData(chunk: Uint8Array): void
  /** There is room again after `send` answered false. */
  onDrain(): void
  /** The other side will send no more (a clean half close). Never proof that anything was complete. */
  onEnd(): void
  /** Called exactly once, last. Without an error both sides ended cleanly; otherwise it was reset or the connection was lost. */
  onClose(error: Error | undefined): void
}

/**
 * An honest duplex stream of bytes to an authenticated peer: a reset is not an end, a paused reader stops
 * the writer, and every stream closes when its connection goes.
 */
export interface ByteStream {
  readonly peerId: PeerId
  readonly protocol: string
  readonly direction: 'inbound' | 'outbound'
  /** Hands the stream to its reader, once. Until then incoming bytes wait, bounded, and the writer is stopped. */
  attach(sink: ByteSink): void
  /**
   * Sends a copy of `chunk`. With `done` the stream borrows the bytes instead: they must not change until it calls `done`, which it
   * does at most once, and possibly never. False: wait for `onDrain` before sending more. Ignored after
   * end, close or abort.
   */
  send(chunk: Uint8Array, done?: () => void): boolean
  /** No more will be sent; what was sent is delivered first. */
  end(): void
  /** Stops `onData` until `resume`, and in the end the writer at the other side. */
  pause(): void
  resume(): void
  /** Ends both directions at once; the other side sees a reset. */
  abort(reason?: unknown): void
  /** The same stream as Web streams, for tools and tests. Using either one attaches it. */
  readonly readable: ReadableStream<Uint8Array>
  readonly writable: WritableStream<Uint8Array>
}

/** The program that an endpoint belongs to, for people to read. */
export interface ProgramInfo {
  /** The program and its host, as in `matcher@rack-7`. */
  readonly label: string
  /** Of the program. Undefined where no package.json gives one. */
  readonly version: string | undefined
  /** Version of Mosaik. */
  readonly mosaik: string
  /** As in `linux x64, node 26.10.0`. */
  readonly platform: string
}

/** The processes that this one can observe: those with the same boot and pid namespace. */
export interface LocalProcesses {
  /** Id of this process, at most 32 bytes. No later process has the same. */
  readonly self: Uint8Array
  /** Returns a check of whether the process with this id has ended, or undefined if that process cannot be seen running now. */
  watch(id: Uint8Array): (() => boolean) | undefined
}

/** A verified connection. */
export interface ConnectionInfo {
  /** The peer's address on this connection, without its id. */
  readonly address: string
  readonly direction: 'inbound' | 'outbound'
}

/**
 * Who I am, and streams to and from others. One connection per pair of peers, opened on demand, verified
 * (peer id and network) before the first stream.
 */
export interface Endpoint extends AsyncDisposable {
  readonly id: PeerId
  readonly networkId: NetworkId
  /** Where this node can be dialled now, each ending in `/p2p/<id>`. Never an unspecified address. */
  readonly addresses: readonly string[]
  readonly addressesWatch: Watch<readonly string[]>
  /** Peers with a verified connection. */
  readonly connections: Watch<ReadonlySet<PeerId>>
  /** True while a relay or a public address is known. Nothing in the library waits for it. */
  readonly online: Watch<boolean>
  /** Missing where the endpoint belongs to no program, as in the simulated world. */
  readonly program?: ProgramInfo
  /** Undefined where the system cannot prove that a process has ended. */
  readonly processes?: LocalProcesses | undefined
  /** What its logger has written as warnings and errors in the last hour, the latest first. */
  warnings?(): readonly LoggedWarning[]
  /** The verified connection to a peer. Undefined while there is none. */
  connection?(peer: PeerId): ConnectionInfo | undefined
  /**
   * Calls `listener` when a verified connection ends without a goodbye from either side: the peer may have crashed. Returns what removes it.
   * Without this method nobody here notices peers that crash.
   */
  onBroken?(listener: (peer: PeerId) => void): () => void

  /**
   * Opens a stream. `to` is an address ending in `/p2p/<id>`, an address without, or a peer id whose
   * addresses are known by a connection or `learn`.
   *
   * Rejects with `ERR_UNREACHABLE` (nobody there, wrong peer, protocol not spoken), `ERR_DIFFERENT_NETWORK`,
   * `ERR_TIMEOUT` (10 s by default), `ERR_INVALID_OPTION` (no address) or `ERR_CLOSED`.
   */
  open(to: string, protocol: string, options?: WaitOptions): Promise<ByteStream>
  /** Connects and verifies the peer, unless it is connected. Returns its id. Rejects as `open` does. */
  connect(to: string, options?: WaitOptions): Promise<PeerId>
  /**
   * Returns one address for each IP address or `dnsaddr` record of the DNS name in `address`, in the same form: `shop:4001` gives
   * `10.0.0.1:4001` and so on; at most 256. Rejects with `ERR_UNREACHABLE` (the name has no address), `ERR_TIMEOUT` (the resolver
   * failed or took 10 s), `ERR_INVALID_OPTION` or `ERR_CLOSED`. Without this method, discovery takes a name for one peer.
   */
  resolve?(address: string, options?: WaitOptions): Promise<readonly string[]>
  /** Whether this endpoint listens at an address that has an IP address and no peer id. */
  listensAt?(address: string): boolean
  /** Hangs up on a peer after a goodbye; its streams end with a reset. */
  disconnect(peer: PeerId): Promise<void>
  /**
   * Gives up a connection that this side opened and has no more use for. It stays while a stream is open on it, and while
   * the transport needs it; whoever wants it later opens another one.
   */
  release(peer: PeerId): void
  /** Remembers where a peer may be found. Bounded; the newest addresses win. */
  learn(peer: PeerId, addresses: readonly string[]): void
  /** Reports that a peer has left the network. The endpoint may forget its addresses unless the peer connects or `learn` is called again. */
  departed?(peer: PeerId): void

  /** Serves a protocol from now on. Throws `ERR_ALREADY_EXISTS` while someone else does. */
  handle(protocol: string, accept: (stream: ByteStream) => void): void
  unhandle(protocol: string): void

  /** Ed25519 signature by this node's key; `verify` in `@mosaik/core` checks it. */
  sign(bytes: Uint8Array): Uint8Array

  readonly gossip: Gossip
  readonly rendezvous: Rendezvous
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: Metrics
  /** Says goodbye to every peer, lets what was sent arrive (at most 2 s), and ends everything. Idempotent. */
  close(): Promise<void>
}
