/**
 * The injected faults that are currently in effect. Each is undone after its duration, or earlier when the simulation
 * ends all faults.
 */
export class ActiveFaults {
  readonly #pass: (ms: number) => Promise<void>
  readonly #undo = new Set<() => void>()

  constructor(pass: (ms: number) => Promise<void>) {
    this.#pass = pass
  }

  /** Calls `undo` once: after `ms` of virtual time, or when `all` is called, whichever comes first. */
  after(ms: number, undo: () => void): void {
    const once = (): void => {
      if (this.#undo.delete(once)) undo()
    }
    this.#undo.add(once)
    void this.#pass(ms).then(once)
  }

  all(): void {
    for (const undo of this.#undo) undo()
  }
}
