import type { TimeSpan } from './record.ts'

/** The archiver rounds its times to whole ms. */
const ROUNDING_MS = 1

/** For this span of true time, the clock has shown the true time plus `offset`. */
interface Stretch {
  readonly from: number
  to: number
  readonly offset: number
}

/** What the archiver's clock has shown at each true time. */
export class ClockRecord {
  /** The sum of all steps, and the sum of their sizes, ms. */
  skew = 0
  distance = 0
  readonly #origin: number
  readonly #stretches: Stretch[]

  /** `origin` is what a right clock shows at the true time 0. */
  constructor(origin: number) {
    this.#origin = origin
    this.#stretches = [{ from: 0, to: Infinity, offset: origin }]
  }

  step(ms: number, at: number): void {
    const last = this.#stretches.at(-1) as Stretch
    last.to = at
    this.skew += ms
    this.distance += Math.abs(ms)
    this.#stretches.push({ from: at, to: Infinity, offset: this.#origin + this.skew })
  }

  /** Converts the times of a round that took place within `window`. Returns undefined if the clock has not shown its start then. */
  trueSpanOf(round: TimeSpan, window: TimeSpan): TimeSpan | undefined {
    const first = this.#stretches.find(({ from, to, offset }) => {
      const time = round.from - offset
      return Math.max(from, window.from) - ROUNDING_MS <= time && time <= Math.min(to, window.to)
    })
    if (first === undefined) return undefined
    const during = this.#stretches.filter(({ from }) => from >= first.from && from <= window.to)
    const end = Math.max(...during.map(({ offset }) => round.to - offset))
    return { from: round.from - first.offset, to: Math.min(end, window.to) }
  }
}
