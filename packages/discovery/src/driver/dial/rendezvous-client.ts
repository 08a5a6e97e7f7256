import { deriveId, MosaikError, type RendezvousSession, sleep, type UniqueId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { jittered } from '../../logic/schedule.ts'
import type { Connector } from './connector.ts'
import type { DiscoveryContext } from '../context.ts'

/**
 * Shortened pause between two DHT lookups, in ms. It applies while this node has no peers, and after it has failed to
 * publish its own DHT record.
 */
const ISOLATED_MS = 5000
const JITTER = 1 / 3
/** Timeout of one DHT publication or lookup, ms. */
const ROUND_MS = 30_000
const MAX_FOUND = 20
/** Longest time for which a search counts as the first one, ms. A DHT that cannot be reached may take much longer to fail. */
const FIRST_SEARCH_MS = 10_000

/**
 * Finds a node's first peers without a bootstrap address. It searches the local network and a DHT. The DHT key is
 * derived from the network id.
 */
export class RendezvousClient {
  readonly #node: DiscoveryContext
  readonly #connector: Connector
  readonly #key: UniqueId
  readonly #startedAt: number
  #isInFirstLookup: boolean

  constructor(node: DiscoveryContext, connector: Connector) {
    this.#node = node
    this.#connector = connector
    this.#key = deriveId(node.endpoint.networkId, 'rendezvous')
    this.#startedAt = node.endpoint.clock.monotonic()
    this.#isInFirstLookup = node.config.dht !== undefined
  }

  /** Whether this node's first search may still find peers, on its machine, on the local network or in a DHT. */
  get isInFirstSearch(): boolean {
    const { clock, rendezvous } = this.#node.endpoint
    return (this.#isInFirstLookup || rendezvous.isInFirstSearch === true) && clock.monotonic() < this.#startedAt + FIRST_SEARCH_MS
  }

  /** Starts the search. Rejects with `ERR_INVALID_OPTION` if a bootstrap address of the DHT is malformed. */
  async start(): Promise<void> {
    const { endpoint, config, scope } = this.#node
    const { rendezvous } = endpoint
    const { dht } = config
    scope.add(rendezvous.onLocalPeer((addresses) => this.#found(addresses)))
    if (dht === undefined) return
    const joined = await rendezvous.join(dht.table)
    scope.add(() => joined.close())
    scope.spawn((signal) => this.#publish(joined, dht.interval, signal))
    scope.spawn((signal) => this.#lookUp(joined, dht.interval, signal))
  }

  async #publish(dht: RendezvousSession, interval: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      const done = await this.#round('publishing in the DHT', signal, (inner) => dht.provide(this.#key, { signal: inner }))
      await this.#pause(done ? interval : ISOLATED_MS, signal)
    }
  }

  async #lookUp(dht: RendezvousSession, interval: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#round('looking up peers in the DHT', signal, async (inner) => {
        let count = 0
        for await (const addresses of dht.find(this.#key, { signal: inner })) {
          this.#found(addresses)
          if (++count >= MAX_FOUND) break
        }
      })
      this.#isInFirstLookup = false
      // Sleep in short steps, so that a node that becomes isolated looks up peers again soon.
      for (let rest = interval; rest > 0; rest -= ISOLATED_MS) {
        await this.#pause(Math.min(ISOLATED_MS, rest), signal)
        if (this.#connector.isIsolated) break
      }
    }
  }

  #found(addresses: readonly string[]): void {
    this.#connector.dialFound(addresses)
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    await sleep(this.#node.endpoint.clock, jittered(ms, JITTER, this.#node.endpoint.prng), { signal })
  }

  async #round(what: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<boolean> {
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${what} took more than ${ROUND_MS} ms`)
    try {
      await deadline(this.#node.endpoint.clock, ROUND_MS, work, late, { signal })
      return true
    } catch (error) {
      signal.throwIfAborted()
      this.#node.log.debug('%s: %s', what, error instanceof Error ? error.message : error)
      return false
    }
  }
}
