/** Marks a machine's failure with the place in the log at which it happened. */
import type { Index } from '../../logic/types.ts'

export interface FailedPlace {
  readonly index: Index
  /** Whether the entry is the mark of a checkpoint. Otherwise it has commands or migrations. */
  readonly isCheckpoint: boolean
}

const places = new WeakMap<Error, FailedPlace>()

/** Returns `error`. */
export function failedAt<Failure>(place: FailedPlace, error: Failure): Failure {
  if (error instanceof Error) places.set(error, place)
  return error
}

export function placeOfFailure(error: Error): FailedPlace | undefined {
  return places.get(error)
}
