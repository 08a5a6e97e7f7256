import { type CanonicalValue, type Codec, decodeCanonical } from '@mosaik/core'
import { canonicalPooled, decodeCanonicalAt, Encoded } from '@mosaik/core/internal'
import type { Element } from '../logic/values/element.ts'
import type { Refusal, WriteOutcome, CollectionReply } from './types.ts'

/** Converts between a write's result and plain data. */
export type ResultElement = Pick<Element<never>, 'dataOf'> & Pick<Element<unknown>, 'typing' | 'valueOf'> & { copy(value: never): unknown }

export function replyOf(result: unknown): CollectionReply {
  return typeof result === 'object' && result !== null ? { result } : (result as CollectionReply)
}

export function outcomeOf(reply: CollectionReply): WriteOutcome {
  return typeof reply === 'object' && reply !== null ? reply : { result: reply }
}

/** The encoding of `{ value }` up to the value. */
const VALUE_PREFIX = '\xa1\x65value'

/**
 * A fast path of `replyCodec` for a result that is already encoded. Every member keeps such a reply for each overwrite in a Map.
 * Returns the reply's bytes as Latin-1 text, or undefined for any other result or if they exceed `max`.
 */
export function replyText(reply: CollectionReply, max: number): string | undefined {
  const { result } = reply as { readonly result?: unknown }
  if (!(result instanceof Encoded) || VALUE_PREFIX.length + result.length > max) return undefined
  return VALUE_PREFIX + result.bytes.toString('latin1', result.start, result.end)
}

/**
 * Returns the codec for replies to commands. A reply is encoded as `{}` if there is no result, `{ result }` for a
 * number or boolean, `{ value }` for any other result, and `{ refused }` if the command was refused.
 */
export function replyCodec(element: ResultElement): Codec<CollectionReply> {
  return {
    encode: (reply) => {
      const outcome = outcomeOf(reply)
      if ('refused' in outcome) return canonicalPooled({ ...outcome })
      const { result } = outcome
      if (result === undefined) return canonicalPooled({})
      if (typeof result === 'number' || typeof result === 'boolean') return canonicalPooled({ result })
      return canonicalPooled({ value: element.dataOf(result as never) })
    },
    decode: (bytes) => {
      const data = bytes instanceof Buffer ? decodeCanonicalAt(bytes, 0, bytes.length) : decodeCanonical(bytes)
      const found = data as Partial<Refusal> & { result?: number | boolean; value?: CanonicalValue }
      if (found.refused !== undefined) return { refused: String(found.refused), ...(found.code && { code: found.code }) }
      return replyOf(found.value === undefined ? found.result : element.valueOf(found.value))
    },
  }
}
