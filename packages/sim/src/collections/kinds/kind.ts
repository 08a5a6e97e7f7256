import type { Collection, CollectionOptions, Definition } from '@mosaik/collections'
import type { Draw } from '../../draw.ts'
import type { Key, Model, Value } from '../models/model.ts'
import type { CollectionPlan } from '../plan/types.ts'

/** One write: a method of the writer and its arguments. */
export interface CollectionWrite {
  readonly method: string
  readonly args: readonly unknown[]
}

/** The inputs for generating a random write. */
export interface WriteContext<Handle> {
  readonly draw: Draw
  readonly plan: CollectionPlan
  /** The writer's handle, which shows the state that its member currently sees. */
  readonly handle: Handle
  /** Returns a new value that no other write uses. */
  readonly value: () => Value
}

/** Adapts one kind of collection to the simulation. */
export interface SimulatedKind<Handle extends Collection<unknown> = Collection<unknown>> {
  define(plan: CollectionPlan, options: CollectionOptions): Definition<Handle, Handle>
  /** Returns the handle's whole content as a JSON value, in the same form as `Model.shown`. */
  shown(handle: Handle): unknown
  write(means: WriteContext<Handle>): CollectionWrite
  model(plan: CollectionPlan): Model
}

export function nameOf({ kind, index }: CollectionPlan): string {
  return `${kind} ${index}`
}

export function drawKey({ draw, plan }: Pick<WriteContext<unknown>, 'draw' | 'plan'>): Key {
  return draw.pick(plan.keys)
}

/** Generates between 0 and 3 items for a batch write. */
export function some<T>(draw: Draw, item: () => T): T[] {
  return Array.from({ length: draw.int(0, 3) }, item)
}

/**
 * Picks the expected value for a random compare-and-exchange: usually a copy of the value that the member sees,
 * sometimes undefined or a wrong value.
 */
export function expectedOf(draw: Draw, held: Value | undefined, value: () => Value): Value | undefined {
  const what = draw.float(0, 1)
  if (what < 0.75) return held === undefined ? undefined : { by: held.by }
  return what < 0.9 ? undefined : value()
}

/** Picks the new value for a random compare-and-exchange. It is sometimes undefined, which removes the entry. */
export function nextOf(draw: Draw, value: () => Value): Value | undefined {
  return draw.chance(0.8) ? value() : undefined
}
