import type { Argument } from '../logic/values/argument.ts'

/** A write method: its positional arguments, and the function that applies them and returns the write's result. */
export interface Method {
  readonly args: readonly Argument<unknown>[]
  readonly apply: (...args: readonly unknown[]) => unknown
  /** How readers learn of the command. See `method`, `customMethod` and `housekeepingMethod`. */
  readonly reporting: 'automatic' | 'custom' | 'housekeeping'
  /** The group's level from which all members know the command in its full form. See `atLevel` and `extended`. */
  readonly level?: number
  /** Number of arguments in the form that members know below `level`. Undefined if there is no such form. */
  readonly olderLength?: number
  /** See `KindMachine.creates`. By default all methods do, except for housekeeping. */
  readonly creates?: boolean | ((args: readonly unknown[]) => boolean)
}

type Arguments<A extends readonly unknown[]> = { readonly [I in keyof A]: Argument<A[I]> }

/** Defines a write method. `apply` must do everything that can throw before it changes the state. */
export function method<A extends readonly unknown[]>(args: Arguments<A>, apply: (...args: A) => unknown): Method {
  return { args, apply: apply as unknown as Method['apply'], reporting: 'automatic' }
}

/** Like `method`, but `changes()` reports only what `apply` passes to `CommandScope.publish`. */
export function customMethod<A extends readonly unknown[]>(args: Arguments<A>, apply: (...args: A) => unknown): Method {
  return { ...method(args, apply), reporting: 'custom' }
}

/** Like `customMethod`, but `version` changes only if `apply` calls `CommandScope.publish` or `CommandScope.touch`. */
export function housekeepingMethod<A extends readonly unknown[]>(args: Arguments<A>, apply: (...args: A) => unknown): Method {
  return { ...method(args, apply), reporting: 'housekeeping' }
}

/** Marks a command that members know only from a level on. Its calls wait until the group has that level. */
export function atLevel(level: number, method: Method): Method {
  return { ...method, level }
}

/**
 * Marks a command that had only its first `olderLength` arguments before level 2. A group below that level sends it in
 * the older form, for which `apply` gets undefined as the other arguments.
 */
export function extended(method: Method, olderLength: number): Method {
  return { ...method, level: 2, olderLength }
}

export function creating(creates: NonNullable<Method['creates']>, method: Method): Method {
  return { ...method, creates }
}
