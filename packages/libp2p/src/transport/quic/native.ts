import { createRequire } from 'node:module'
import { isAbsolute } from 'node:path'
import { MosaikError } from '@mosaik/core'

// Types for the parts of the native binding of `@chainsafe/libp2p-quic` (quinn through napi) that are used here.

export interface NativeStream {
  id(): number
  /**
   * Reads at most `max` bytes. A buffer of `max` bytes stays allocated while the call waits for data. Returns null when
   * the stream has ended cleanly, and also if an earlier read has failed.
   */
  read(max: number): Promise<Uint8Array | null>
  /**
   * Resolves when the native QUIC library has accepted all bytes. Only one write may be pending at a time. A call of
   * `resetWrite` waits until the pending write has finished.
   */
  write(bytes: Uint8Array): Promise<void>
  finishWrite(): Promise<void>
  resetWrite(): Promise<void>
  stopRead(): Promise<void>
}

export interface NativeConnection {
  id(): number
  /** Returns the peer's address, including the `/p2p/<peer id>` that the TLS handshake has authenticated. */
  remoteMultiaddr(): string
  inboundStream(): Promise<NativeStream>
  /** Opens a stream. Waits indefinitely while the peer's stream limit is reached. */
  outboundStream(): Promise<NativeStream>
  /** Settles when the connection has closed, without reporting the cause. */
  closed(): Promise<void>
  abort(): void
}

export interface NativeServer {
  /**
   * Accepts one connection, and settles when its handshake has succeeded or failed. A peer that leaves its handshake
   * unfinished therefore keeps one call of this method pending. If several calls are pending, any of them may get the
   * next connection.
   */
  inboundConnection(): Promise<NativeConnection>
  port(): number
  /** Returns the number of handshakes that have begun since this server started, including half-open ones. */
  stats(): { readonly acceptedHandshakes: number }
  abort(): Promise<void>
}

export interface NativeClient {
  outboundConnection(host: string, port: number): Promise<NativeConnection>
  abort(): void
}

export interface NativeConfig {
  readonly privateKeyProto: Uint8Array
  readonly handshakeTimeout: number
  /** Time that a server waits after `abort`, so that its peers can be notified of the shutdown, ms. */
  readonly shutdownTimeout: number
  readonly maxIdleTimeout: number
  readonly keepAliveInterval: number
  readonly maxConcurrentStreamLimit: number
  readonly maxStreamData: number
  readonly maxConnectionData: number
  readonly receiveBufferSize: number
  readonly sendBufferSize: number
}

/** Opaque handle of a configuration on the native side. */
export interface NativeQuinnConfig {
  readonly '~quinn': true
}

export interface Native {
  readonly QuinnConfig: new (config: NativeConfig) => NativeQuinnConfig
  readonly Server: new (config: NativeQuinnConfig, host: string, port: number) => NativeServer
  /** `family`: 0 is IPv4, 1 is IPv6. Throws where the family is not available. */
  readonly Client: new (config: NativeQuinnConfig, family: 0 | 1) => NativeClient
}

const PACKAGE = '@chainsafe/libp2p-quic'

/**
 * Returns the name suffixes, such as `linux-x64-gnu`, of the npm packages that may hold the native QUIC binary for this
 * platform. The most likely one comes first.
 */
export function binaryNames(platform: string, arch: string): readonly string[] {
  if (platform === 'linux' && (arch === 'x64' || arch === 'arm64')) return [`linux-${arch}-gnu`, `linux-${arch}-musl`]
  if (platform === 'darwin' && (arch === 'x64' || arch === 'arm64')) return [`darwin-${arch}`]
  if (platform === 'win32' && arch === 'x64') return ['win32-x64-msvc']
  return []
}

let loaded: Native | undefined

/** Loads the native binary for this platform. Throws `ERR_QUIC_UNAVAILABLE`, naming the cause. */
export function loadNative(platform: string = process.platform, arch: string = process.arch): Native {
  if (loaded !== undefined && platform === process.platform && arch === process.arch) return loaded
  const names = binaryNames(platform, arch)
  if (names.length === 0) {
    throw unavailable(`there is no QUIC binary for ${platform} ${arch}; listen on TCP instead: listen: ['/ip4/0.0.0.0/tcp/0']`)
  }
  // webpack replaces `import.meta.url` with the path on the machine that built the bundle.
  const bundle = typeof __filename === 'string' ? __filename : (process.argv[1] ?? '')
  const loaders = [createRequire(import.meta.url), ...(isAbsolute(bundle) ? [createRequire(bundle)] : [])]
  const failures: NodeJS.ErrnoException[] = []
  for (const [load, name] of loaders.flatMap((loader) => names.map((each) => [loader, each] as const))) {
    try {
      return (loaded = load(`${PACKAGE}-${name}`) as Native)
    } catch (error) {
      failures.push(error as Error)
    }
  }
  const packages = names.map((name) => `${PACKAGE}-${name}`).join(' or ')
  const problem = `QUIC on ${platform} ${arch} needs ${packages}, which could not be loaded`
  throw unavailable(`${problem}${adviceFor(failures)}, or listen only on TCP`, new AggregateError(failures))
}

function adviceFor(failures: readonly NodeJS.ErrnoException[]): string {
  const failure = failures.find(({ code }) => code !== 'MODULE_NOT_FOUND')
  if (failure === undefined) return '; install it beside the program or its bundle'
  const advice = failure.code === 'ERR_DLOPEN_DISABLED' ? 'start Node with --allow-addons and without --no-addons' : 'correct that'
  return ` (${failure.message.replaceAll(/\s+/g, ' ')}); ${advice}`
}

const unavailable = (message: string, cause?: unknown): MosaikError => new MosaikError('ERR_QUIC_UNAVAILABLE', message, { cause })
