import { pbkdf2Sync } from 'node:crypto'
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
  current: TicketValidator
  /** The validators that get this one's updates: itself, and those that a node uses in its place. */
  readonly targets: Set<Updates>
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
  const updates: Updates = { count: 0, current: first, targets: new Set(), listeners: new Set() }
  updates.targets.add(updates)
  const validator: UpdatableValidator<Options> = {
    class: first.class,
    signature,
    secret: false,
    validate: (data, holder) => updates.current.validate(data, holder),
    update(changes) {
      const next = (updates.current as typeof first).changed(changes as Partial<Options>)
      if (uniqueId(check.text<string>('id', changes.id ?? id)) !== signature)
        throw new MosaikError('ERR_INVALID_OPTION', "update cannot change a validator's id, which is part of its groups' ids; omit id")
      for (const target of updates.targets) install(target, next)
    },
  }
  return Object.assign(validator, { [UPDATES]: updates })
}

function install(updates: Updates, next: TicketValidator): void {
  updates.current = next
  updates.count += 1
  // The listeners run later, because the caller may be a callback of a group or stream that they would change.
  for (const listener of updates.listeners)
    void withoutContext(() => Promise.resolve().then(() => updates.listeners.has(listener) && listener()))
}

/**
 * Handles a second opening of a group, whose `given` validators have the signatures of those that are `used` already.
 * The group keeps the used ones, so they get the updates of the given ones. Throws if their policies differ.
 */
export function shareValidators(used: readonly TicketValidator[], given: readonly TicketValidator[]): void {
  for (const [i, validator] of given.entries()) {
    const [first, second] = [updatesOf(used[i] ?? validator), updatesOf(validator)]
    if (first?.current.signature !== second?.current.signature)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        'requireTicket has another policy than the validator of the same id with which this node has opened the group; pass that validator, and change it with update()',
      )
    if (first !== undefined) second?.targets.add(first)
  }
}

/** Returns the number of updates of these validators. A verdict holds only while that number stays the same. */
export function policyRevision(validators: readonly TicketValidator[]): number {
  return validators.reduce((sum, validator) => sum + (updatesOf(validator)?.count ?? 0), 0)
}

/**
 * Returns eight hex digits by which operators compare the current policies in a group, or undefined if no validator can
 * be updated. A policy's own hash must stay private: it may be a group key, and is a fast test for a guessed secret.
 * Against this digest a guess costs 128 HMACs, and against a ticket one.
 */
export function policyDigest(validators: readonly TicketValidator[], group: string): string | undefined {
  const policies = validators.flatMap((validator) => updatesOf(validator)?.current.signature ?? [])
  return policies.length === 0 ? undefined : pbkdf2Sync(policies.join(), `mosaik/policy/1 ${group}`, 128, 4, 'sha512').toString('hex')
}

/** Calls `listener` after each update of one of the validators. Returns a function that stops the calls. */
export function onPolicyChange(validators: readonly TicketValidator[], listener: () => void): () => void {
  for (const validator of validators) updatesOf(validator)?.listeners.add(listener)
  return () => {
    for (const validator of validators) updatesOf(validator)?.listeners.delete(listener)
  }
}
