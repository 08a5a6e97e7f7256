import { type DatumWithInput, deriveId, type ExtraInput, MosaikError, uniqueId } from '@mosaik/core'
import { check, refuseGuards } from '@mosaik/core/internal'
import { resolveDefinition } from './config.ts'
import type { StreamDefinitionParts } from './config.ts'
import type { PubSubDef, StreamDef, StreamDefaults } from './types.ts'

/**
 * The hidden property in which a definition keeps its codec and defaults. It is a registered symbol, so all copies of
 * this package in a process share it.
 */
const PARTS: unique symbol = Symbol.for('mosaik.stream') as never

/**
 * Defines a stream by its name and type. The name identifies the stream on all nodes, so define the stream once and
 * import it in both the producer and the consumer.
 *
 * `type` is a Standard Schema (zod, valibot, arktype …) or a custom codec. A schema is checked by both the producer and
 * the consumer. Without `type`, data are encoded as CBOR and not checked.
 *
 * `defaults` holds default options. Its top-level options apply to both sides, and its `producer` and `consumer`
 * sections apply to one side each. An option passed to `produce` or `consume` overrides the default. The exceptions are
 * `require` and `requireTicket`: a peer must satisfy both the default and the passed value.
 *
 * The stream's id is `uniqueId(name)` or, with a version, `deriveId(uniqueId(name), 'v' + version)`. Throws
 * `ERR_INVALID_OPTION`.
 *
 * @example
 * ```ts
 * import { z } from 'zod'
 *
 * const Prices = defineStream<number>('prices') // only the compiler checks this type
 * const Readings = defineStream('readings', z.object({ celsius: z.number() })) // each item is checked too
 * ```
 */
export function defineStream<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  defaults: StreamDefaults<T> = {},
): StreamDef<T, ExtraInput<T, Input>> {
  const id = uniqueId(check.text<string>('name', name, { max: 1024 }))
  if (typeof defaults !== 'object' || defaults === null)
    throw new MosaikError('ERR_INVALID_OPTION', 'the `defaults` argument of defineStream must be an object of options')
  const version = check.integer('version', defaults.version, { min: 0, default: undefined })
  const definition = { id: version === undefined ? id : deriveId(id, `v${version}`), name }
  Object.defineProperty(definition, PARTS, { value: resolveDefinition(type, defaults) })
  return Object.freeze(definition)
}

/**
 * Defines a channel for `publish` and `subscribe`, with any number of subjects. The arguments work as in `defineStream`,
 * and the stream has the name `pubsub:<name>`. A channel admits every node of the network. Throws `ERR_INVALID_OPTION`.
 */
export function definePubSub<T, Input = never>(name: string, type?: DatumWithInput<T, Input>): PubSubDef<T, ExtraInput<T, Input>>
export function definePubSub(name: string, type?: DatumWithInput<unknown, never>, options?: unknown): PubSubDef<unknown> {
  refuseRestrictions('definePubSub', options)
  return Object.freeze({ name, stream: defineStream(`pubsub:${check.text<string>('name', name, { max: 1_000 })}`, type) })
}

/** Throws `ERR_INVALID_OPTION` if a program tries to restrict a `PubSub`, with options in the form of a stream's. */
export function refuseRestrictions(call: string, options: unknown): void {
  const { producer, consumer } = (options ?? {}) as StreamDefaults<unknown>
  for (const each of [options, producer, consumer])
    refuseGuards(call, each, 'it admits every node of the network, so use a stream or a Topic')
}

/** Returns the codec and defaults of a definition. Throws `ERR_INVALID_OPTION` unless `defineStream` created it. */
export function streamPartsOf(definition: StreamDef<unknown>): StreamDefinitionParts {
  const parts = (definition as { [PARTS]?: StreamDefinitionParts } | null | undefined)?.[PARTS]
  if (parts === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', 'the argument is not a stream definition; create one with defineStream(name)')
  return parts
}
