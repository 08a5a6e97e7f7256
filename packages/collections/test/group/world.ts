import { MosaikError } from '@mosaik/core'
import type { Endpoint, Logger, PeerId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld } from '@mosaik/core/testing'
import { createDiscovery } from '@mosaik/discovery'
import type { Discovery } from '@mosaik/discovery'
import { createGroups } from '@mosaik/raft'
import type { Groups, JoinOptions } from '@mosaik/raft'
import { strictLogger } from '../../../../tools/test/strict-logger.ts'
import { createCollections } from '../../src/index.ts'
import type { Collection, Collections } from '../../src/index.ts'
import { inForm, ON_CLIENT, ownClient } from '../forms.ts'

/** One run of a node, with all layers up to its collections. */
export interface Node {
  readonly id: PeerId
  readonly endpoint: Endpoint
  readonly discovery: Discovery
  readonly groups: Groups
  readonly collections: Collections
}

export interface NodeOptions {
  readonly logger?: Logger
  /** The log retention of the node's collections. Small numbers cause frequent snapshots. */
  readonly retention?: JoinOptions['retention']
  readonly memory?: Parameters<typeof createCollections>[1]
}

const POLL_MS = 20
const MAX_BOOTSTRAP = 3

/** Nodes with collections, in virtual time. */
export class CollectionWorld implements AsyncDisposable {
  readonly sim: SimWorld
  readonly nodes: Node[] = []
  readonly #options: Pick<JoinOptions, 'quorum'>

  constructor(seed: string | number, options: Pick<JoinOptions, 'quorum'> = {}) {
    this.#options = options
    this.sim = simWorld({ seed, latency: { min: 1, max: 4 } })
  }

  async node({ logger, retention, memory }: NodeOptions = {}): Promise<Node> {
    const label = `n${this.nodes.length + 1}`
    return this.#started(await this.sim.endpoint('collections', { label, logger: logger ?? strictLogger }), retention, memory)
  }

  async some(count: number, options?: NodeOptions): Promise<Node[]> {
    for (let i = 0; i < count; i++) await this.node(options)
    return this.nodes.slice(-count)
  }

  /** Kills a node without a goodbye. */
  crash(node: Node): void {
    this.sim.vanish(node.endpoint)
    this.nodes.splice(this.nodes.indexOf(node), 1)
  }

  /** Restarts a node with the same key. */
  async restart(node: Node): Promise<Node> {
    if (this.nodes.includes(node)) this.crash(node)
    return this.#started(await this.sim.restart(node.endpoint))
  }

  /** Cuts these nodes off from all others. Returns a function that heals the partition. */
  partition(...nodes: readonly Node[]): () => void {
    return this.sim.partition(nodes.map(({ endpoint }) => endpoint))
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.sim.run(work)
  }

  pass(ms: number): Promise<void> {
    return this.sim.run(ms)
  }

  async until(holds: () => boolean, what: () => string, ms = 60_000): Promise<void> {
    const end = this.sim.now + ms
    while (!holds()) {
      if (this.sim.now >= end) throw new Error(`waited ${ms} ms for this: ${what()}`)
      await this.pass(POLL_MS)
    }
  }

  /** Runs until these collections are online in one lineage. */
  async together(...collections: readonly Collection<unknown>[]): Promise<void> {
    const facts = ({ group, isOnline }: Collection<unknown>): string => `${isOnline} ${group.lineage}`
    await this.until(
      () => new Set(collections.map(facts)).size === 1 && collections.every(({ isOnline }) => isOnline),
      () => `${collections.length} members together, but ${collections.map(facts).join('; ')}`,
    )
  }

  /** Runs until the others have reached the first collection's version. */
  async level(first: Collection<unknown>, ...others: readonly Collection<unknown>[]): Promise<void> {
    await this.run(Promise.all(others.map(({ when }) => when.reaches(first.version))).then(() => {}))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sim.close()
  }

  async #started(endpoint: Endpoint, retention?: NodeOptions['retention'], memory?: NodeOptions['memory']): Promise<Node> {
    const bootstrap = this.nodes.slice(0, MAX_BOOTSTRAP).flatMap((node) => node.endpoint.addresses.slice(0, 1))
    const discovery = await createDiscovery(endpoint, { bootstrap })
    const clients = ON_CLIENT ? ownClient(discovery) : undefined
    const groups = createGroups(discovery, this.#options)
    const collections = inForm(createCollections(retention === undefined ? groups : keeping(groups, retention), memory), clients)
    const node: Node = { id: endpoint.id, endpoint, discovery, groups, collections }
    this.nodes.push(node)
    return node
  }
}

/** Wraps the groups so that each is joined with this retention. */
function keeping(groups: Groups, retention: NonNullable<NodeOptions['retention']>): Groups {
  const join = (options: JoinOptions): unknown => groups.join({ ...options, retention })
  return { endpoint: groups.endpoint, join, close: () => groups.close() } as unknown as Groups
}

/** Returns `done` if the promise resolves, otherwise its error's code. */
export async function outcome(what: Promise<unknown>): Promise<string> {
  return what.then(
    () => 'done',
    (error: unknown) => (MosaikError.is(error) ? error.code : `not ours: ${String(error)}`),
  )
}

/** Returns the error with which a promise rejects. */
export async function errorOf(what: Promise<unknown>): Promise<MosaikError> {
  return what.then(
    () => {
      throw new Error('it did not reject')
    },
    (error: unknown) => error as MosaikError,
  )
}
