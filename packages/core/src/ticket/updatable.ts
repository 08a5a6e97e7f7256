import { withoutContext } from '../async/context.ts'
import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import { uniqueId } from '../id/unique-id.ts'
import type { TicketValidator, UpdatableValidator } from './ticket.ts'

/** A validator with fixed options. */
export interface FixedValidator<Options> extends TicketValidator {
  /** Returns a validator in which `changes` replace the options of the same name. Throws `ERR_INVALID_OPTION`. */
  readonly changed: (changes: Partial<Options>) => FixedValidator<Options>
}

interface Updates {
  count: number
  readonly listeners: Set<() => void>
}

/** A property, so that a wrapper of the form `{ ...validator, validate }` follows the updates too. */
const UPDATES = Symbol.for('mosaik.validator.updates')

function updatesOf(validator: TicketValidator): Updates | undefined {
  return (validator as { [UPDATES]?: Updates })[UPDATES]
}

/** Returns the validator that a program gets. With an `id`, it can be updated, and its signature is never secret. */
export function identified<Options extends { readonly id?: string }>(
  id: string | undefined,
  first: FixedValidator<Options>,
): TicketValidator | UpdatableValidator<Options> {
  const { changed: _, ...fixed } = first
  if (id === undefined) return fixed
  const signature = uniqueId(check.text<string>('id', id))
  const updates: Updates = { count: 0, listeners: new Set() }
  let current = first
  const validator: UpdatableValidator<Options> = {
    class: first.class,
    signature,
    secret: false,
    validate: (data, holder) => current.validate(data, holder),
    update(changes) {
      const next = current.changed(changes as Partial<Options>)
      if (uniqueId(check.text<string>('id', changes.id ?? id)) !== signature)
        throw new MosaikError('ERR_INVALID_OPTION', "update cannot change a validator's id, which is part of its groups' ids; omit id")
      current = next
      updates.count += 1
      // The listeners run later, because the caller may be a callback of a group or stream that they would change.
      for (const listener of updates.listeners)
        void withoutContext(() => Promise.resolve().then(() => updates.listeners.has(listener) && listener()))
    },
  }
  return Object.assign(validator, { [UPDATES]: updates })
}

/** Returns the number of updates of these validators. A verdict holds only while that number stays the same. */
export function policyRevision(validators: readonly TicketValidator[]): number {
  return validators.reduce((sum, validator) => sum + (updatesOf(validator)?.count ?? 0), 0)
}

/** Calls `listener` after each update of one of the validators. Returns a function that stops the calls. */
export function onPolicyChange(validators: readonly TicketValidator[], listener: () => void): () => void {
  for (const validator of validators) updatesOf(validator)?.listeners.add(listener)
  return () => {
    for (const validator of validators) updatesOf(validator)?.listeners.delete(listener)
  }
}
