/** Decides which groups can be restored at a round. A round at which all selected groups can is a *moment*. */
import { oneLine } from '../../../terminal/text.ts'
import { assertDistinctIds, type Candidate, type CollectionFilter, collectionTitle, matches, passes } from '../../backup/selection.ts'
import type { Base } from '../wire/base.ts'
import type { GroupRound, Part, Round } from '../wire/rounds.ts'

/** A moment stands for the times up to this long after its round began, ms. A gap follows, unless another moment has ended by then. */
export const MOMENT_MS = 5_000

/** A base, or why it cannot be used. `isAbsent` is also true while the archiver still copies it. */
export type BaseOrProblem = Base | { readonly problem: string; readonly isAbsent: boolean }

/** A group that can be restored from `base`, with the entries up to those of `part`. */
export interface Restorable {
  readonly subject: Candidate
  readonly base: Base
  readonly part: Part
}

export interface Missing {
  readonly subject: Candidate
  readonly problem: string
  /** Whether a base's description is there, but the base cannot be used. */
  readonly isDamaged: boolean
}

export interface Verdict {
  readonly restorable: readonly Restorable[]
  readonly missing: readonly Missing[]
}

export function isMoment({ restorable, missing }: Verdict): boolean {
  return restorable.length > 0 && missing.length === 0
}

export function describeMissing({ subject, problem }: Missing): string {
  return `${collectionTitle(subject)}: ${oneLine(problem)}`
}

/** Returns the groups of a round that a filter selects. A word of `only` that names no group may name a collection of any database. */
export function selectedIn({ groups }: Round, filter: CollectionFilter): GroupRound[] {
  assertDistinctIds(
    groups.map(({ subject }) => subject),
    filter,
  )
  const mayNameCollection = filter.only.some((word) => !groups.some(({ subject }) => matches(subject, word)))
  const forDatabases = mayNameCollection ? { ...filter, only: [] } : filter
  return groups.filter(({ subject }) => passes(subject, subject.kind === 'database' ? forDatabases : filter))
}

/** Follows the parts of each base from round to round, to see whether any entries are lost. */
export class Continuity {
  /** For each base of the last round: the index that its entries have reached, or why they have broken off. */
  #reached = new Map<string, number | string>()
  /** The last damaged log since the previous round. */
  #damaged: string | undefined

  onDamaged(log: string): void {
    this.#damaged = log
  }

  /** Must be called for the rounds in their order. `log` has this one, and `bases` has the base of each part. */
  pass(groups: readonly GroupRound[], log: string, bases: ReadonlyMap<string, BaseOrProblem>): Verdict {
    const broken =
      this.#damaged === undefined ? `a log before ${log} is missing or cut short` : `the file ${this.#damaged} is damaged or cut short`
    const reached = new Map<string, number | string>()
    for (const part of groups.flatMap(({ parts }) => parts)) {
      const base = bases.get(part.base) as BaseOrProblem
      const before = this.#reached.get(part.base) ?? ('start' in base ? base.start : part.after)
      if (typeof before === 'string') reached.set(part.base, before)
      else reached.set(part.base, before === part.after ? part.index : broken)
    }
    this.#reached = reached
    this.#damaged = undefined
    const states = groups.map((group) => this.#stateOf(group, bases))
    return { restorable: states.filter((each) => 'base' in each), missing: states.filter((each) => 'problem' in each) }
  }

  /** Returns why the entries of a base do not reach the last round, if they do not. */
  breakOf(base: string): string | undefined {
    const reached = this.#reached.get(base)
    return typeof reached === 'string' ? reached : undefined
  }

  #stateOf({ subject, parts, problem }: GroupRound, bases: ReadonlyMap<string, BaseOrProblem>): Restorable | Missing {
    let why = problem
    let isDamaged = false
    // The newest base needs the shortest replay.
    for (const part of parts.toReversed().filter(({ isConfirmed }) => isConfirmed === true)) {
      const base = bases.get(part.base) as BaseOrProblem
      const reached = this.#reached.get(part.base)
      isDamaged ||= 'problem' in base && !base.isAbsent
      if ('problem' in base) why = base.isAbsent ? (problem ?? base.problem) : base.problem
      else if (typeof reached === 'string') why = reached
      else if (part.index >= base.index) return { subject, base, part }
    }
    return { subject, problem: why ?? 'its copy was under way', isDamaged }
  }
}
