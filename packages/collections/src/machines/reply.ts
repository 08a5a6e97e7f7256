import { canonicalPooled, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue, Codec } from '@mosaik/core'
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
      const found = decodeCanonical(bytes) as Partial<Refusal> & { result?: number | boolean; value?: CanonicalValue }
      if (found.refused !== undefined) return { refused: String(found.refused), ...(found.code && { code: found.code }) }
      return replyOf(found.value === undefined ? found.result : element.valueOf(found.value))
    },
  }
}
