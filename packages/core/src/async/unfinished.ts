/** The result of a function that has begun a long computation, and leaves the remaining steps to its caller. */
export class Unfinished<Result> {
  /** The remaining steps. Each takes a few milliseconds at most. */
  readonly steps: Generator<void, Result, void>

  constructor(steps: Generator<void, Result, void>) {
    this.steps = steps
  }

  /** Returns a computation that passes this one's result to `next`, within the last step. */
  andThen<Next>(next: (result: Result) => Next): Unfinished<Next> {
    return new Unfinished(followed(this.steps, next))
  }
}

/** Runs the first step. Returns the result if there is no further step. */
export function inSteps<Result>(steps: Generator<void, Result, void>): Result | Unfinished<Result> {
  const first = steps.next()
  return first.done === true ? first.value : new Unfinished(steps)
}

/** Runs all remaining steps at once. */
export function finished<Result>(result: Result | Unfinished<Result>): Result {
  if (!(result instanceof Unfinished)) return result
  for (;;) {
    const step = result.steps.next()
    if (step.done === true) return step.value
  }
}

function* followed<Result, Next>(steps: Generator<void, Result, void>, next: (result: Result) => Next): Generator<void, Next, void> {
  return next(yield* steps)
}
