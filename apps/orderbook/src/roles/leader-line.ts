import { type Clock, MosaikError } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { Network, Producer, StreamDef } from '@mosaik/node'
import type { MarketAdmission } from './protocol.ts'

/** Longest wait at closing for the connection to a dead leader to end, ms. That usually takes under 4 s. */
const FLUSH_MS = 5_000

/**
 * Produces a stream that only the market's leader consumes. The caller repeats what a leader has not answered.
 *
 * A producer expects a lost consumer back, and counts all later items as that consumer's losses. A former leader needs
 * none of them, so each lost consumer ends the producer, and a new one takes over.
 */
export class LeaderLine<T> implements AsyncDisposable {
  readonly #clock: Clock
  readonly #open: () => Producer<T>
  #producer: Producer<T>
  /** The consumers at the last call of `online`. */
  #served: Producer<T>['consumers'] = []

  constructor({ streams, discovery }: Network, stream: StreamDef<T>, admission?: MarketAdmission) {
    this.#clock = discovery.endpoint.clock
    // Without `onlineWhen`, a new producer would wait for the dead leader, which is still in the catalog.
    this.#open = () => streams.produce(stream, { ...admission, lagging: 'disconnect', onlineWhen: { minimumOf: 1 } })
    this.#producer = this.#open()
  }

  get consumers(): Producer<T>['consumers'] {
    return this.#producer.consumers
  }

  /** Waits until a leader consumes the stream. Call it at the start, so that the loss of the first leader is noticed. */
  async online(signal: AbortSignal): Promise<void> {
    do {
      if (this.#hasLostOne) await this.#renew()
      await this.#producer.when.online({ signal })
    } while (this.#hasLostOne)
    this.#served = this.consumers
  }

  async send(item: T, signal: AbortSignal): Promise<void> {
    await this.online(signal)
    await this.#producer.send(item, { signal })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A second consumer means that a former leader is still connected. If that leader is dead, its items stay unconfirmed until
    // its connection ends.
    if (this.consumers.length > 1) {
      const late = (): Error => new MosaikError('ERR_TIMEOUT', `a former leader has not confirmed its items within ${FLUSH_MS} ms`)
      // The caller has repeated the lost items. `close` warns of those that are still unconfirmed.
      await deadline(this.#clock, FLUSH_MS, (signal) => this.#producer.flush({ signal }), late).catch(() => {})
    }
    await this.#producer.close()
  }

  get #hasLostOne(): boolean {
    return this.#served.some(({ state }) => state === 'terminated')
  }

  async #renew(): Promise<void> {
    await this.#producer.close()
    this.#served = []
    this.#producer = this.#open()
  }
}
