import type { WorldName } from '../outcome.ts'

/** One replacement in one source file. */
export interface SourceEdit {
  /** Path below `packages/`. */
  readonly file: string
  /** Text that occurs exactly once in the file. */
  readonly find: string
  readonly replacement: string
}

/** A deliberate bug. */
export interface Fault extends SourceEdit {
  readonly name: string
  /**
   * Further edits that are applied together with the bug. They disable other safeguards in the code, which would
   * otherwise compensate for the bug and hide it.
   */
  readonly also?: readonly SourceEdit[]
  /** The first invariant or liveness goal that fails when `seed` is simulated with this bug. */
  readonly invariant: string
  readonly seed: number
  /** The seed at which a search begins, if lower ones cannot catch the bug. Default 1. */
  readonly from?: number
}

export interface Mutation extends Fault {
  readonly world: WorldName
}

export function editsOf(fault: Fault): SourceEdit[] {
  return [fault, ...(fault.also ?? [])]
}

export function urlOf({ file }: SourceEdit): URL {
  return new URL(`../../../${file}`, import.meta.url)
}

/** Returns the source with the edit in it. Throws unless the text to replace occurs exactly once. */
export function mutate(source: string, { file, find, replacement }: SourceEdit): string {
  const parts = source.split(find)
  if (parts.length === 2) return parts.join(replacement)
  throw new Error(`${file} contains ${JSON.stringify(find)} ${parts.length - 1} times, not once; adapt the mutation to the code`)
}
