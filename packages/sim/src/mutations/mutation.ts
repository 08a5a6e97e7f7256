import type { WorldName } from '../outcome.ts'

/** A deliberate bug, written as one replacement in one source file. */
export interface Fault {
  readonly name: string
  /** Path below `packages/`. */
  readonly file: string
  /** Text that occurs exactly once in the file. */
  readonly find: string
  readonly replacement: string
  /** The invariant or goal that `seed` violates first with this fault. */
  readonly invariant: string
  readonly seed: number
}

export interface Mutation extends Fault {
  readonly world: WorldName
}

export function urlOf({ file }: Fault): URL {
  return new URL(`../../../${file}`, import.meta.url)
}

/** Returns the source with the fault in it. Throws unless the text to replace occurs exactly once. */
export function mutate(source: string, { name, file, find, replacement }: Fault): string {
  const parts = source.split(find)
  if (parts.length === 2) return parts.join(replacement)
  throw new Error(`${file} contains ${JSON.stringify(find)} ${parts.length - 1} times, not once; adapt the mutation ${name} to the code`)
}
