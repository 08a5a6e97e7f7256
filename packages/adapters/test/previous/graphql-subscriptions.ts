// The engine of release 0.6.0, unchanged.
import { PubSubEngine } from 'graphql-subscriptions'
import { type Bus, type BusNetwork, type BusOptions, openBus, subjectPart } from './shared/bus.ts'
import { decodePayload, encodePayload, type Payload } from './shared/payload.ts'

/** `Events` maps each trigger to the type of its payload. */
export interface GraphqlPubSub<Events> extends PubSubEngine {
  publish<K extends keyof Events & string>(trigger: K, payload: Events[K]): Promise<void>
  subscribe<K extends keyof Events & string>(trigger: K, onMessage: (payload: Events[K]) => unknown): Promise<number>
  unsubscribe(id: number): void
}

/** Creates an engine that delivers to all replicas. Payloads travel as JSON. Throws `ERR_INVALID_OPTION`. */
export function graphqlPubSub<Events = Record<string, unknown>>(
  network: BusNetwork | PromiseLike<BusNetwork>,
  options?: BusOptions,
): GraphqlPubSub<Events> {
  return new MosaikPubSub(openBus('graphql-subscriptions', network, options))
}

class MosaikPubSub extends PubSubEngine {
  readonly #bus: Bus<Payload> | Promise<Bus<Payload>>
  readonly #subscriptions = new Map<number, Disposable>()
  #lastId = 0

  constructor(bus: Bus<Payload> | Promise<Bus<Payload>>) {
    super()
    this.#bus = bus
  }

  async publish(trigger: string, value: unknown): Promise<void> {
    const payload = encodePayload(value)
    ;(await this.#bus).pubSub.publish(subjectPart(trigger), payload)
  }

  async subscribe(trigger: string, onMessage: (payload: never) => unknown): Promise<number> {
    const subscription = (await this.#bus).pubSub.subscribe(subjectPart(trigger), (payload) => onMessage(decodePayload(payload) as never))
    this.#subscriptions.set(++this.#lastId, subscription)
    return this.#lastId
  }

  unsubscribe(id: number): void {
    this.#subscriptions.get(id)?.[Symbol.dispose]()
    this.#subscriptions.delete(id)
  }
}
