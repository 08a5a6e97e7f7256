import { randomUUID } from 'node:crypto'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, type Database, type Network, type NetworkOptions } from '@mosaik/node'

export interface Replica {
  readonly network: Network
  readonly db: Database
}

/** The nodes and directories of one run of a suite. They end with it. */
export class Rig implements AsyncDisposable {
  readonly networkName: string = `sweep-${randomUUID()}`
  /** The directory of the built package. */
  readonly dist: string
  readonly #owned = new AsyncDisposableStack()

  constructor(dist: string) {
    this.dist = dist
  }

  defer(end: () => void): void {
    this.#owned.defer(end)
  }

  directory(): string {
    return this.#owned.use(mkdtempDisposableSync(join(tmpdir(), 'sweep-'))).path
  }

  async node(options?: NetworkOptions): Promise<Network> {
    return this.#owned.use(
      await createNetwork(this.networkName, { listen: ['127.0.0.1:0'], logger: false, memoryLimit: '4GiB', ...options }),
    )
  }

  /** Starts the only replica of a database. */
  async replica(options?: NetworkOptions): Promise<Replica> {
    const network = await this.node({ replicas: 1, ...options })
    const db = network.database('shop')
    await db.ready()
    return { network, db }
  }

  peer(of: Network, options?: NetworkOptions): Promise<Network> {
    return this.node({ bootstrap: of.local.addresses, ...options })
  }

  client(of: Network): Promise<Network> {
    return this.peer(of, { client: true, listen: [] })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync()
  }
}
