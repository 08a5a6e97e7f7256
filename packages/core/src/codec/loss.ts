import { types } from 'node:util'
import { MosaikError } from '../check/error.ts'
import { cbor } from './cbor.ts'
import { describeKind, HALF_A_PAIR, isPlain } from './data-form.ts'
import { stepToField, stepToKey, TooDeep } from './explain.ts'
import { encodePlain } from './plain-encode.ts'

const MAX_DEPTH = 64
/** Number of a path's steps that a message shows. */
const SHOWN_STEPS = 12

/** Content that a value loses in `cbor({ compatible: true })`. */
export interface Loss {
  /** The path and the cause, as in `state.due is a PlainDate`. */
  readonly text: string
  /** Whether only lone surrogates are lost, which decode as U+FFFD. */
  readonly isMinor: boolean
}

/**
 * Returns the bytes of `cbor({ compatible: true })`, and calls `onLoss` if they lack some of the value's content. Paths
 * begin with `name`. Throws `ERR_INVALID_DATUM`.
 */
export function encodeCompatibly(value: unknown, name: string, onLoss: (loss: Loss) => void): Uint8Array {
  let bytes = encodePlain(value)
  if (bytes !== undefined) return bytes
  try {
    // The search comes second, since it would use up an iterator.
    bytes = cbor({ compatible: true }).encode(value)
  } catch (cause) {
    const loss = lossOf(value, name)
    throw loss?.isMinor === false ? new MosaikError('ERR_INVALID_DATUM', loss.text) : cause
  }
  const loss = lossOf(value, name)
  if (loss !== undefined) onLoss(loss)
  return bytes
}

interface LostPart {
  readonly steps: string[]
  readonly cause: string
}

const SURROGATE = `has ${HALF_A_PAIR}`

function lossOf(value: unknown, name: string): Loss | undefined {
  const lost = search(value, 0)
  if (lost === undefined) return undefined
  const { steps, cause } = lost
  const path = steps.slice(0, SHOWN_STEPS).join('') + (steps.length > SHOWN_STEPS ? '…' : '')
  return { text: `${name}${path} ${cause}`, isMinor: cause === SURROGATE }
}

/** Returns the first lost part, or else the first lone surrogate. */
function search(value: unknown, depth: number): LostPart | undefined {
  if (typeof value === 'string') return value.isWellFormed() ? undefined : { steps: [], cause: SURROGATE }
  if (typeof value === 'function' || typeof value === 'symbol') return { steps: [], cause: `is a ${typeof value}` }
  if (typeof value !== 'object' || value === null || types.isTypedArray(value) || types.isArrayBuffer(value)) return undefined
  // The tag of a Map or Set is a level of its own.
  const inner = depth + (value instanceof Map || value instanceof Set ? 2 : 1)
  const cause = inner > MAX_DEPTH ? new TooDeep(MAX_DEPTH).message : causeIn(value)
  if (cause !== undefined) return { steps: [], cause }
  const [parts, stepTo] = partsOf(value)
  let minor: LostPart | undefined
  for (const [key, part] of parts) {
    const [inKey, inPart] = [search(key, inner), search(part, inner)]
    inKey?.steps.unshift('.keys()')
    inPart?.steps.unshift(stepTo(key as never))
    if (inKey !== undefined && inKey.cause !== SURROGATE) return inKey
    if (inPart !== undefined && inPart.cause !== SURROGATE) return inPart
    minor ??= inKey ?? inPart
  }
  return minor
}

function causeIn(value: object): string | undefined {
  if (Object.hasOwn(value, '__proto__')) return 'has a property __proto__'
  if (isPlain(value) || Symbol.iterator in value || types.isDate(value)) return undefined
  const isOpaque = (Object.keys(value).length === 0 && !isMarker(value)) || Error.isError(value) || 'then' in value
  return isOpaque ? describeKind(value) : undefined
}

/** Whether an object's classes have neither methods nor private fields, so that it holds nothing, as `class Done {}`. */
function isMarker(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object
  if (Reflect.ownKeys(value).some((key) => key !== 'constructor') || String(value.constructor).includes('#')) return false
  return isPlain(value) || isMarker(prototype)
}

function partsOf(value: object): readonly [parts: Iterable<readonly [unknown, unknown]>, stepTo: (key: never) => string] {
  if (value instanceof Map) return [value, stepToKey]
  if (!(Symbol.iterator in value)) return [Object.entries(value), stepToField]
  return [(Array.isArray(value) ? value : Array.from(value as Iterable<unknown>)).entries(), (index: number) => `[${index}]`]
}
