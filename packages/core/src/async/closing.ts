/** The one end of something, however often and from wherever it is asked for. */
export interface Closing {
  /** It has been asked for. */
  readonly hasBegun: boolean
  /**
   * Runs `end` the first time. Every call returns the same promise, which `end` is given too: what it calls may ask for the same end
   * again.
   */
  run(end: (done: Promise<void>) => Promise<void>): Promise<void>
}

export function createClosing(): Closing {
  let done: Promise<void> | undefined
  // A field, because streams read it for each item, and the getter of an object literal is slow.
  const closing = {
    hasBegun: false,
    run(end: Parameters<Closing['run']>[0]) {
      if (done === undefined) {
        const { promise, resolve } = Promise.withResolvers<void>()
        done = promise
        closing.hasBegun = true
        resolve(end(promise))
      }
      return done
    },
  }
  return closing
}
