import { isSecretMismatch, MosaikError } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import type { DiscoveryContext } from '../context.ts'

const CONCURRENCY = 8
const MAX_WAITING = 256

/** Dials addresses and peers, a few at a time, each once however often it is asked for meanwhile. */
export class DialQueue {
  /** `to` was an address of `peer`, or its id. */
  onReached: (to: string, peer: PeerId) => void = () => {}
  onUnreachable: (to: string) => void = () => {}
  readonly #node: DiscoveryContext
  readonly #waiting = new Set<string>()
  readonly #dialling = new Set<string>()
  /** Bootstrap addresses that were reported not to work. */
  readonly #reported = new Set<string>()
  /** Bootstrap addresses that have worked. */
  readonly #proven = new Set<string>()

  constructor(node: DiscoveryContext) {
    this.#node = node
  }

  /** `to` is an address or a peer id. */
  dial(to: string): void {
    if (this.#dialling.has(to)) return
    if (this.#waiting.size >= MAX_WAITING) return this.#node.log.debug('%s is not dialled: %d others wait', to, MAX_WAITING)
    this.#waiting.add(to)
    this.#drain()
  }

  #drain(): void {
    for (const to of this.#waiting) {
      if (this.#dialling.size >= CONCURRENCY) return
      this.#waiting.delete(to)
      this.#dialling.add(to)
      const started = this.#node.scope.spawn(async (signal) => {
        await this.#connect(to, signal)
        this.#dialling.delete(to)
        this.#drain()
      })
      if (!started) return
    }
  }

  async #connect(to: string, signal: AbortSignal): Promise<void> {
    const { endpoint, metrics } = this.#node
    metrics.dials.add()
    try {
      const peer = await endpoint.connect(to, { signal })
      this.reportAnswer(to)
      this.onReached(to, peer)
    } catch (error) {
      if (signal.aborted) return
      this.reportFailure(to, error)
      this.onUnreachable(to)
    }
  }

  reportAnswer(to: string): void {
    const { config, log } = this.#node
    if (config.bootstrap.includes(to)) this.#proven.add(to)
    if (this.#reported.delete(to)) log.info('%s answers now', to)
  }

  /** Warns once of a bootstrap address that may be a mistake. One that has worked is right: its node has stopped, which nodes may do. */
  reportFailure(to: string, error: unknown): void {
    const { config, log } = this.#node
    const message = error instanceof Error ? error.message : error
    if (!config.bootstrap.includes(to) || this.#reported.has(to)) return log.debug('dialling %s: %s', to, message)
    this.#reported.add(to)
    // The endpoint has already warned of a secret that does not match.
    if (isSecretMismatch(error)) log.info('the node at the bootstrap address %s refuses this node: %s', to, message)
    else if (MosaikError.is(error, 'ERR_DIFFERENT_NETWORK'))
      log.warn('the node at the bootstrap address %s is in another network: %s', to, message)
    else if (this.#proven.has(to)) log.info('the node at the bootstrap address %s is gone, and will be dialled again: %s', to, message)
    else log.warn('the bootstrap address %s cannot be reached; check it, and that its node runs. It will be tried again. %s', to, message)
  }
}
