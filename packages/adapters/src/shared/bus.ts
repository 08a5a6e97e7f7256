import { type Endpoint, MosaikError, uniqueId } from '@mosaik/core'
import { check, type OptionNames, warnUnknownOptions } from '@mosaik/core/internal'
import { definePubSub, type PubSub, type Streams } from '@mosaik/streams'
import { isThenable } from './thenable.ts'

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
  readonly discovery: BusNetwork['discovery']
  readonly name: string
}

/** Opens a `PubSub`. Without a promise it does so at once, so that `network.ready()` waits for it. */
export function openBus<T>(
  library: string,
  source: BusNetwork | PromiseLike<BusNetwork>,
  options: BusOptions | undefined,
  names: OptionNames,
): Bus<T> | Promise<Bus<T>> {
  const definition = definePubSub<T>(check.options('options', options).name ?? library)
  const open = (network: BusNetwork | undefined): Bus<T> => {
    if (network?.streams === undefined)
      throw new MosaikError('ERR_INVALID_OPTION', `the adapter for ${library} needs the result of createNetwork`)
    const { discovery, streams } = network
    warnUnknownOptions(discovery.endpoint.logger, names, options)
    return { pubSub: streams.pubSub(definition), endpoint: discovery.endpoint, discovery, name: definition.name }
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
