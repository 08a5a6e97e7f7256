/** Warnings for a write that passes a stored field on, but loses it because this node's schema does not know the field. */
import { warnOnce } from '@mosaik/core/internal'
import type { Element } from '../logic/values/element.ts'
import { hasField, strippedFields } from '../logic/values/stripped.ts'
import type { Write } from '../types/index.ts'
import type { LocalCopy } from './local-copy.ts'

/** `place` names the collection and the call. */
export function warnOfStrippedField({ logger }: LocalCopy<unknown>, place: string): void {
  warnOnce(
    logger,
    `this node's schema strips a stored field from ${place}; if other nodes use the field, switch this node to a schema that keeps unknown fields, such as z.looseObject, and otherwise leave the field out of the new value`,
  )
}

/** Warns if a compare-and-exchange succeeds, and the schema has removed a field from `next` that `expected` had. Returns `exchange`. */
export function warningIfStripped(
  replica: LocalCopy<unknown>,
  { typing: { schema } }: Pick<Element<unknown>, 'typing'>,
  [expected, next]: readonly [unknown, unknown],
  exchange: Write<boolean>,
): Write<boolean> {
  if (schema === undefined || typeof expected !== 'object' || typeof next !== 'object') return exchange
  if (strippedFields(next, schema.parse(next)).some((path) => hasField(expected, path)))
    exchange.then(
      ({ result }) => result && warnOfStrippedField(replica, `a value of the collection ${replica.publicName} in a compareExchange`),
      () => {},
    )
  return exchange
}
