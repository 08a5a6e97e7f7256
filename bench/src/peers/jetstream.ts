import { spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { AckPolicy, connect, nanos, StorageType } from 'nats'
import type { NatsConnection } from 'nats'
import { freePorts } from '../ports.ts'
import { startServer } from './server.ts'
import { ended, until } from './until.ts'

const SERVERS = 3
const API_MS = 200
const BUCKET_MS = 2_000
const BUCKET = 'bench'
/** The name of a stream, of its subject and of its durable consumer. */
export const LOG = 'log'
/** A consumer acknowledges in batches, so its last messages wait for the next turn. They must not be delivered again meanwhile. */
const ACK_WAIT_MS = 3_600_000

export const hasNats: boolean = spawnSync('nats-server', ['--version']).status === 0

interface Server {
  readonly name: string
  readonly port: number
  readonly process: ChildProcess
}

/** Three NATS servers with a key-value bucket or a stream of three replicas. */
export class JetStreamCluster implements AsyncDisposable {
  readonly servers: readonly Server[]
  readonly #directory: string
  readonly #storage: StorageType

  private constructor(directory: string, ports: readonly number[], storage: StorageType) {
    this.#directory = directory
    this.#storage = storage
    const routes = ports.slice(SERVERS).map((port) => `nats://127.0.0.1:${port}`)
    this.servers = ports.slice(0, SERVERS).map((port, n) => {
      const args = [
        ...['-a', '127.0.0.1', '-p', `${port}`, '-n', `s${n}`, '-js', '-sd', join(directory, `s${n}`)],
        ...['--cluster_name', 'bench', '--cluster', routes[n] as string, '--routes', routes.join(',')],
      ]
      return { name: `s${n}`, port, process: startServer('nats-server', args) }
    })
  }

  static async start(room: string, storage: 'memory' | 'file'): Promise<JetStreamCluster> {
    const kind = storage === 'memory' ? StorageType.Memory : StorageType.File
    return new JetStreamCluster(await mkdtemp(join(room, 'bench-nats-')), await freePorts(2 * SERVERS), kind)
  }

  get pids(): readonly number[] {
    return this.servers.map(({ process: { pid } }) => pid ?? 0)
  }

  /** Creates the bucket, and returns its leader and one follower. */
  roles(): Promise<{ readonly leader: Server; readonly follower: Server }> {
    return this.#until('a leader of a JetStream bucket', async (connection) => {
      const kv = await connection.jetstream().views.kv(BUCKET, { replicas: SERVERS, storage: this.#storage, timeout: BUCKET_MS })
      const status = (await kv.status()) as unknown as { readonly streamInfo: { readonly cluster?: { readonly leader?: string } } }
      const leader = this.servers.find(({ name }) => name === status.streamInfo.cluster?.leader)
      const follower = this.servers.find((server) => server !== leader)
      return leader && follower && { leader, follower }
    })
  }

  /** Creates a stream that keeps `bytes`, and a durable consumer. Returns the leader of each. */
  createLog(bytes: number): Promise<readonly [stream: Server, consumer: Server]> {
    return this.#until('the leaders of a JetStream stream and its consumer', async (connection) => {
      const { streams, consumers } = await connection.jetstreamManager({ timeout: BUCKET_MS })
      const created = [
        await streams.add({ name: LOG, subjects: [LOG], num_replicas: SERVERS, storage: this.#storage, max_bytes: bytes }),
        await consumers.add(LOG, { durable_name: LOG, ack_policy: AckPolicy.All, ack_wait: nanos(ACK_WAIT_MS), max_ack_pending: -1 }),
      ]
      const [stream, consumer] = created.map(({ cluster }) => this.servers.find(({ name }) => name === cluster?.leader))
      return stream && consumer && ([stream, consumer] as const)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers) server.process.kill('SIGKILL')
    await Promise.all(this.servers.map(({ process }) => ended(process)))
    await rm(this.#directory, { recursive: true, force: true })
  }

  /** Calls `ask` with a connection to the first server until it returns a value. */
  async #until<T>(what: string, ask: (connection: NatsConnection) => Promise<T | undefined>): Promise<T> {
    const [first] = this.servers as readonly [Server, ...Server[]]
    const connection = await until('a NATS server', () => connect({ servers: `127.0.0.1:${first.port}`, reconnect: false }))
    try {
      // Wait for the API first: a request for a bucket blocks for five seconds if the servers have no leader yet.
      await until('JetStream', () => connection.jetstreamManager({ timeout: API_MS }))
      return await until(what, () => ask(connection))
    } finally {
      await connection.close()
    }
  }
}
