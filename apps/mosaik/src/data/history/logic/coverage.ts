/** Joins moments into the spans of time that a history covers, and explains the gaps between them. */
import { describeMissing, isMoment, MOMENT_MS, type Verdict } from './moments.ts'

const NO_ROUNDS = 'the archiver was stopped or held up, or its logs are missing'
const STEPPED_BACK = "the archiver's clock stepped back"

export interface Span {
  /** The ends of its first and of its last moment. */
  readonly from: number
  readonly to: number
  /** The reasons for the gap before it. The first span has only the damaged files. */
  readonly gapBefore: readonly string[]
}

interface Timed {
  readonly epoch: number
  readonly from: number
  readonly to: number
}

/** Consecutive rounds in which a group was missing for the same reason. */
interface Streak {
  readonly reason: string
  readonly rounds: number
}

export class Coverage {
  #span: Span | undefined
  #lastMoment: Timed | undefined
  #lastRound: Timed | undefined
  /** The reasons for the present gap: each group's longest problem, and the damaged files. */
  readonly #reasons = new Map<string, string>()
  /** For each group that has been missing since the last moment: its present streak, and the rounds of its longest one. */
  readonly #streaks = new Map<string, Streak & { readonly longest: number }>()
  /** The damage before the first moment. Other reasons are normal there, since `--keep` has deleted the bases of those rounds. */
  readonly #damage = new Set<string>()

  onDamaged(log: string): void {
    const reason = `the file ${log} is damaged or cut short`
    this.#reasons.set(log, reason)
    if (this.#span === undefined) this.#damage.add(reason)
  }

  /** Returns the span that this round has ended, if any. */
  add(round: Timed, verdict: Verdict): Span | undefined {
    const previous = this.#lastRound
    this.#lastRound = round
    if (previous !== undefined && round.epoch !== previous.epoch) this.#reasons.set(STEPPED_BACK, STEPPED_BACK)
    else if (previous !== undefined && round.from - previous.to > MOMENT_MS) this.#reasons.set(NO_ROUNDS, NO_ROUNDS)
    for (const each of verdict.missing) this.#onMissing(each.subject.group, describeMissing(each))
    if (this.#span === undefined) for (const each of verdict.missing) if (each.isDamaged) this.#damage.add(describeMissing(each))
    if (!isMoment(verdict)) return undefined

    const span = this.#span
    const last = this.#lastMoment
    const reasons = this.#reasons.size === 0 ? [NO_ROUNDS] : [...this.#reasons.values()]
    this.#lastMoment = round
    this.#reasons.clear()
    this.#streaks.clear()
    if (span !== undefined && last?.epoch === round.epoch && round.to - last.from <= MOMENT_MS) {
      this.#span = { ...span, to: round.to }
      return undefined
    }
    this.#span = { from: round.to, to: round.to, gapBefore: span === undefined ? [...this.#damage] : reasons }
    return span
  }

  /** Returns the last span, and the reasons if rounds without a moment have followed it for long. */
  end(): { readonly span: Span | undefined; readonly gapAfter: readonly string[] } {
    const isRecent = (this.#lastRound?.to ?? 0) - (this.#lastMoment?.from ?? -Infinity) <= MOMENT_MS
    return { span: this.#span, gapAfter: isRecent ? [] : [...this.#reasons.values()] }
  }

  /** A gap often begins with a passing reason, such as a lost connection or a first copy. */
  #onMissing(group: string, reason: string): void {
    const streak = this.#streaks.get(group)
    const rounds = streak?.reason === reason ? streak.rounds + 1 : 1
    const longest = Math.max(rounds, streak?.longest ?? 0)
    this.#streaks.set(group, { reason, rounds, longest })
    if (rounds === longest) this.#reasons.set(group, reason)
  }
}
