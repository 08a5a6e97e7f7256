import { check, type Endpoint, MosaikError, optionNames, uniqueId, warnUnknownOptions } from '@mosaik/core'
import { definePubSub, type PubSub, type Streams } from '@mosaik/streams'

const isThenable = (value: unknown): value is PromiseLike<BusNetwork> => value instanceof Promise

/** The part of a network that a broadcast uses. */
export interface BusNetwork {
  readonly streams: Streams
  readonly discovery: { readonly endpoint: Endpoint }
}

/** The options of a broadcast. */
export interface BusOptions {
  /** Only adapters with the same name hear each other. Default: the library's name. */
  name?: string
}

export interface Bus<T> {
  readonly pubSub: PubSub<T>
  readonly endpoint: Endpoint
}

/** Opens a `PubSub`. Without a promise it does so at once, so that `network.ready()` waits for it. */
export function openBus<T>(
  library: string,
  source: BusNetwork | PromiseLike<BusNetwork>,
  options: BusOptions | undefined,
): Bus<T> | Promise<Bus<T>> {
  const definition = definePubSub<T>(check.options('options', options).name ?? library)
  const open = (network: BusNetwork | undefined): Bus<T> => {
    if (network?.streams === undefined)
      throw new MosaikError('ERR_INVALID_OPTION', `the adapter for ${library} needs the result of createNetwork`)
    const { endpoint } = network.discovery
    warnUnknownOptions(endpoint.logger, optionNames<BusOptions>(`the adapter for ${library}`, { name: true }), options)
    return { pubSub: network.streams.pubSub(definition), endpoint }
  }
  if (!isThenable(source)) return open(source)
  const opened = Promise.resolve(source).then(open)
  opened.catch(() => {}) // every call reports it
  return opened
}

/** Turns any text into one part of a subject. */
export function subjectPart(text: string): string {
  const part = JSON.stringify(text)
  return part.length > 256 ? uniqueId(part) : part.replaceAll('.', String.raw`\u002e`)
}
