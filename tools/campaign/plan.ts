/** The time that a part of the campaign needs. */
export interface Need {
  /**
   * Minimum duration in seconds; with less time the part does not run. For a part with a fixed amount of work, its
   * estimated duration on two cores.
   */
  readonly least: number
  /** The part's relative share of the spare time; 0 for a fixed amount of work. */
  readonly weight: number
}

export interface Slot<Part> {
  readonly part: Part
  readonly seconds: number
}

/** Admits the parts that fit into `seconds`, earlier ones first, and divides the spare time between them by weight. */
export function plan<Part extends Need>(parts: readonly Part[], seconds: number): Slot<Part>[] {
  const admitted: Part[] = []
  let spare = seconds
  for (const part of parts) {
    if (part.least > spare) continue
    admitted.push(part)
    spare -= part.least
  }
  const weights = admitted.reduce((sum, { weight }) => sum + weight, 0)
  return admitted.map((part) => ({ part, seconds: part.least + (part.weight === 0 ? 0 : Math.floor((spare * part.weight) / weights)) }))
}

/**
 * Runs the parts one at a time and returns those that did not fit. The last admitted part runs first, and the plan is made again after each,
 * so the first parts of the list absorb the errors of all estimates.
 */
export async function follow<Part extends Need>(
  parts: readonly Part[],
  secondsLeft: () => number,
  run: (slot: Slot<Part>) => Promise<void>,
): Promise<readonly Part[]> {
  let waiting = parts
  for (;;) {
    const next = plan(waiting, secondsLeft()).at(-1)
    if (next === undefined) return waiting
    waiting = waiting.filter((part) => part !== next.part)
    await run(next)
  }
}
