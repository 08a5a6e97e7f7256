import { type Codec, datumCodec, deriveId, type FunctionId, MosaikError, type PeerId, uniqueId } from '@mosaik/core'
import { BOUNDED_CBOR, check } from '@mosaik/core/internal'
import { callerSettings, handlerSettings } from './config.ts'
import type { ApplicationError, FunctionBase, FunctionDef, FunctionDefaults, FunctionTypes, StreamingFunctionDef } from './types.ts'

// These symbols are registered, so all copies of this package in a process share them.
/** The hidden property in which a definition keeps its `FunctionParts`. */
const PARTS: unique symbol = Symbol.for('mosaik.function') as never
/** The hidden property in which an application error keeps the id of its function. */
const OWNER: unique symbol = Symbol.for('mosaik.function.error') as never

/** Everything that handlers and callers need to know about a function. */
export interface FunctionParts {
  readonly id: FunctionId
  readonly name: string
  readonly isStreaming: boolean
  readonly input: Codec<unknown>
  readonly output: Codec<unknown>
  readonly error: Codec<unknown>
  readonly types: object
  readonly defaults: FunctionDefaults
}

/**
 * Defines a function by its name and types. The name identifies the function on all nodes, so define it once and import
 * it on both sides. Throws `ERR_INVALID_OPTION`.
 *
 * @example
 * ```ts
 * import { z } from 'zod'
 *
 * const Quote = defineFunction<string, number, 'unknown symbol'>('quote') // the input, the result and the expected errors
 * const Double = defineFunction('double', { input: z.number(), output: z.number() }) // also checked at run time
 * ```
 */
export function defineFunction<In = void, Out = void, Err = never>(
  name: string,
  types?: FunctionTypes<In, Out, Err>,
  defaults?: FunctionDefaults,
): FunctionDef<In, Out, Err> {
  return define(name, types, defaults, false)
}

/**
 * Like `defineFunction`, for a function that yields any number of results of the type `output`. It is distinct from a
 * plain function of the same name.
 */
export function defineStreamingFunction<In = void, Out = void, Err = never>(
  name: string,
  types?: FunctionTypes<In, Out, Err>,
  defaults?: FunctionDefaults,
): StreamingFunctionDef<In, Out, Err> {
  return define(name, types, defaults, true)
}

function define<In, Out, Err>(
  name: string,
  givenTypes: FunctionTypes<In, Out, Err> | undefined,
  givenDefaults: FunctionDefaults | undefined,
  isStreaming: boolean,
): FunctionBase<Err> {
  const named = uniqueId(check.text<string>('name', name, { max: 1024 }))
  const types = check.options('types', givenTypes)
  if ('~standard' in types || 'encode' in types)
    throw new MosaikError('ERR_INVALID_OPTION', 'types is a schema or codec; it must be an object of the form { input, output, error }')
  const defaults = check.options('defaults', givenDefaults)
  const version = check.integer('version', defaults.version, { min: 0, default: undefined })
  const plain = version === undefined ? named : deriveId(named, `v${version}`)
  const id = isStreaming ? deriveId(plain, 'streaming') : plain
  // Validate the defaults now, so that an invalid one throws here and not at first use.
  handlerSettings(defaults, {})
  callerSettings(defaults, {})
  const input = datumCodec(types.input, BOUNDED_CBOR)
  const output = datumCodec(types.output, BOUNDED_CBOR)
  const error = datumCodec(types.error, BOUNDED_CBOR)
  const parts: FunctionParts = { id, name, isStreaming, input, output, error, types, defaults }
  const definition: FunctionBase<Err> = {
    id,
    name,
    error: (value) => applicationError(parts, value),
    isError: (candidate): candidate is ApplicationError<Err> => isErrorOf(id, candidate),
  }
  return Object.freeze(Object.defineProperty(definition, PARTS, { value: parts }))
}

/** Throws `ERR_INVALID_OPTION` unless one of the two define functions created `definition`. */
export function functionPartsOf(definition: unknown): FunctionParts {
  const parts = (definition as { [PARTS]?: FunctionParts } | null | undefined)?.[PARTS]
  if (parts !== undefined) return parts
  throw new MosaikError('ERR_INVALID_OPTION', 'not a function definition; create one with defineFunction or defineStreamingFunction')
}

/** Creates an `ERR_APPLICATION`. `peer` is the handler that sent it, if a caller has received it. */
export function applicationError<Err>({ id, name }: FunctionParts, value: Err, peer?: PeerId): ApplicationError<Err> {
  const shown = typeof value === 'string' ? JSON.stringify(value.slice(0, 200)) : 'see error.value'
  const error = new MosaikError('ERR_APPLICATION', `function ${name} reported an error: ${shown}`, { value, ...(peer && { peer }) })
  return Object.defineProperty(error, OWNER, { value: id }) as ApplicationError<Err>
}

export function isErrorOf(id: FunctionId, error: unknown): error is ApplicationError<unknown> {
  return MosaikError.is(error, 'ERR_APPLICATION') && (error as { [OWNER]?: FunctionId })[OWNER] === id
}
