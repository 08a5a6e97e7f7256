/**
 * A `PubSubEngine` for graphql-subscriptions.
 *
 * ```ts
 * import { graphqlPubSub } from '@mosaik/adapters/graphql-subscriptions'
 *
 * const pubsub = graphqlPubSub(network)
 * ```
 *
 * @module
 */
import { type Logger, MosaikError } from '@mosaik/core'
import { check, closedError, leavable, optionNames, warnOnce } from '@mosaik/core/internal'
import type { PubSubEngine } from 'graphql-subscriptions'
import * as library from 'graphql-subscriptions'
import { type Bus, type BusNetwork, type BusOptions, openBus, subjectPart } from './shared/bus.ts'
import { channelMatcher } from './shared/channel-pattern.ts'
import { checkLibrary } from './shared/library-version.ts'
import { decodePayload, encodePayload, type Payload } from './shared/payload.ts'

/** The options of `graphqlPubSub`. Except for `name`, they are those of `RedisPubSub`. */
export interface GraphqlPubSubOptions extends BusOptions {
  /** Returns the trigger to subscribe to, from the arguments of `subscribe`. `publish` does not call it. */
  triggerTransform?(trigger: string | (string | number)[], options: unknown): string
  /** The second argument of `JSON.parse`. It cannot be combined with `deserializer`. */
  reviver?(key: string, value: unknown): unknown
  /** Replaces `JSON.stringify`. */
  serializer?(payload: unknown): string | Uint8Array
  /** Replaces `JSON.parse`. If it throws, the subscribers get the message as text. */
  deserializer?(message: Buffer, context: { channel: string; pattern?: string | undefined }): unknown
}

/** `Events` maps each trigger to the type of its payload. */
export interface GraphqlPubSub<Events> extends PubSubEngine {
  /** Resolves when the message is queued. In a burst, it first waits for the replicas to catch up, for up to 2 s. */
  publish<K extends keyof Events & string>(trigger: K, payload: Events[K]): Promise<void>
  /** With the option `pattern: true`, the trigger is a pattern as in Redis. A replica's subscribers share each payload. */
  subscribe<K extends keyof Events & string>(trigger: K, onMessage: (payload: Events[K]) => unknown, options?: object): Promise<number>
  unsubscribe(id: number): void
  /** Subscribes at the first call of `next`, and passes `options` to `subscribe`. */
  asyncIterator<T>(triggers: string | readonly string[], options?: object): AsyncIterableIterator<T>
  /** The same as `asyncIterator`. Version 3 of graphql-subscriptions declares it without options. */
  asyncIterableIterator: (PubSubEngine extends { asyncIterableIterator: infer Declared } ? Declared : unknown) &
    (<T>(triggers: string | readonly string[], options?: object) => AsyncIterableIterator<T>)
  /** Ends this engine's subscriptions. `publish` and `subscribe` then reject with `ERR_CLOSED`. The network stays open. */
  close(): Promise<'OK'[]>
}

/** `isSerialized` is true if the payload's value is the result of a serializer. */
type Message = readonly [...Payload, trigger: string, isSerialized: boolean]

const NO_CONNECTION = 'nothing in its place, because the network replaces the connections to Redis'
const NAMES = optionNames<GraphqlPubSubOptions>(
  'the adapter for graphql-subscriptions',
  { name: true, triggerTransform: true, reviver: true, serializer: true, deserializer: true },
  {
    connection: 'name instead if it has a keyPrefix, and otherwise nothing',
    connectionListener: NO_CONNECTION,
    publisher: NO_CONNECTION,
    subscriber: NO_CONNECTION,
    messageEventName: 'nothing in its place, because binary data always arrives as a Buffer',
    pmessageEventName: 'nothing in its place, because binary data always arrives as a Buffer',
  },
)

/** Creates an engine that delivers to all replicas. Payloads travel as JSON. Throws `ERR_INVALID_OPTION`. */
export function graphqlPubSub<Events = Record<string, unknown>>(
  network: BusNetwork | PromiseLike<BusNetwork>,
  options?: GraphqlPubSubOptions,
): GraphqlPubSub<Events> {
  const given = check.options('options', options)
  for (const name of ['triggerTransform', 'reviver', 'serializer', 'deserializer'] as const) check.callback(name, given[name] ?? undefined)
  if (given.reviver && given.deserializer)
    throw new MosaikError('ERR_INVALID_OPTION', 'reviver and deserializer cannot be used together; remove one of the two')
  return new MosaikPubSub(openBus('graphql-subscriptions', network, options, NAMES), given) as GraphqlPubSub<Events>
}

// With an old version, a named import would fail before this check.
checkLibrary('graphql-subscriptions')

type Iterate = (this: Pick<PubSubEngine, 'subscribe' | 'unsubscribe'>, triggers: unknown) => never
/** Versions 2 and 3 of graphql-subscriptions have one of these methods each. */
const engine = library.PubSubEngine.prototype as unknown as { asyncIterator: Iterate; asyncIterableIterator?: Iterate }

class MosaikPubSub extends library.PubSubEngine {
  readonly #bus: Bus<Message> | Promise<Bus<Message>>
  readonly #options: GraphqlPubSubOptions
  readonly #subscriptions = new Map<number, Disposable[]>()
  /** The payload of each message that is being delivered, by the subscription's pattern. */
  readonly #payloads = new WeakMap<Message, Map<string | undefined, unknown>>()
  #lastId = 0
  #isClosed = false

  constructor(bus: Bus<Message> | Promise<Bus<Message>>, options: GraphqlPubSubOptions) {
    super()
    this.#bus = bus
    this.#options = options
  }

  async publish(trigger: string, value: unknown): Promise<void> {
    this.#assertOpen()
    const options = this.#options
    const payload = encodePayload(options.serializer ? options.serializer(value) : value)
    const { pubSub } = await this.#bus
    pubSub.publish(subjectPart(trigger), [...payload, String(trigger), Boolean(options.serializer)])
    await pubSub.backpressure?.()
  }

  async subscribe(given: string, onMessage: (payload: never) => unknown, options: { pattern?: unknown } = {}): Promise<number> {
    const trigger = this.#options.triggerTransform?.(given, options) ?? given
    const { pubSub, endpoint } = await this.#bus
    this.#assertOpen()
    const pattern = options?.pattern ? String(trigger) : undefined
    const matches = pattern === undefined ? undefined : channelMatcher(pattern)
    const deliver = (message: Message): unknown => {
      const channel = pattern === undefined ? String(trigger) : message[2]
      if (matches?.(channel) === false) return undefined
      const payloads = this.#payloads.getOrInsertComputed(message, () => new Map())
      const payload = payloads.getOrInsertComputed(pattern, () => this.#parse(message, { pattern, channel }, endpoint.logger))
      return onMessage(payload as never)
    }
    const subjects = pattern === undefined ? subjectsOf(trigger) : ['*']
    this.#subscriptions.set(
      ++this.#lastId,
      subjects.map((subject) => pubSub.subscribe(subject, deliver)),
    )
    return this.#lastId
  }

  unsubscribe(id: number): void {
    for (const subscription of this.#subscriptions.get(id) ?? []) subscription[Symbol.dispose]()
    this.#subscriptions.delete(id)
  }

  asyncIterator(triggers: string | readonly string[], options?: object): never {
    // The library's iterator passes no options to its engine.
    const withOptions = {
      subscribe: (trigger: string, onMessage: () => unknown) => this.subscribe(trigger, onMessage, options),
      unsubscribe: (id: number) => this.unsubscribe(id),
    }
    const events: AsyncIterableIterator<unknown> = (engine.asyncIterableIterator ?? engine.asyncIterator).call(withOptions, triggers)
    // The library's iterator hangs if its reader leaves while it is still subscribing, or calls `next` afterwards.
    return leavable(async function* (left) {
      left.addEventListener('abort', () => void events.return?.().catch(() => {}))
      yield* events
    }) as never
  }

  override asyncIterableIterator(triggers: string | readonly string[], options?: object): never {
    return this.asyncIterator(triggers, options)
  }

  getPublisher(): never {
    throw new MosaikError(
      'ERR_UNSUPPORTED',
      'graphqlPubSub has no Redis client; use its own publish and close, or network.isReady for health',
    )
  }

  getSubscriber(): never {
    return this.getPublisher()
  }

  close(): Promise<'OK'[]> {
    this.#isClosed = true
    for (const id of this.#subscriptions.keys()) this.unsubscribe(id)
    return Promise.resolve(['OK', 'OK'])
  }

  #parse([json, binaries, , isSerialized]: Message, context: { channel: string; pattern: string | undefined }, logger: Logger): unknown {
    const [value, options] = [decodePayload([json, binaries]), this.#options]
    if (!options.deserializer && (Buffer.isBuffer(value) || (isSerialized !== true && !options.reviver))) return value
    const message = Buffer.isBuffer(value) ? value : Buffer.from((isSerialized === true ? String(value) : JSON.stringify(value)) ?? '')
    try {
      return options.deserializer ? options.deserializer(message, context) : JSON.parse(message.toString(), options.reviver)
    } catch {
      warnOnce(
        logger,
        'graphqlPubSub could not parse a message, and delivers it as text; set the same serializer and deserializer on all replicas',
      )
      return message.toString()
    }
  }

  #assertOpen(): void {
    if (this.#isClosed) throw closedError('the engine of graphqlPubSub')
  }
}

/** In Redis, the triggers `7` and `'7'` are one channel. They have different subjects. */
function subjectsOf(trigger: string | number): string[] {
  const [text, number] = [String(trigger), Number(trigger)]
  const isNumeric = Number.isFinite(number) && String(number) === text
  return (isNumeric ? [text, number] : [trigger]).map((each) => subjectPart(each as string))
}
