import { deriveId } from '@mosaik/core'
import type { CommandsData, Entry } from '../entry.ts'
import type { Index, LineageId, Term } from '../types.ts'
import type { LogOutline, Lineage } from './lineage.ts'

/** The commands of an ended lineage that the surviving lineage lacks. */
export interface UnmergedCommands {
  /** The log entries that hold the commands, oldest first. */
  readonly entries: readonly Entry[]
  /**
   * The same commands as proposals for the surviving lineage. Every member gives a batch the same name, so it is
   * applied only once.
   */
  readonly proposals: readonly CommandsData[]
  /** Whether the log reaches back far enough, so that no command is missing because of pruning. */
  readonly isComplete: boolean
}

/**
 * Returns the commands that lineage `by` lacks. `entries` is the retained log of the ended lineage, and `own` is its
 * ancestors followed by itself.
 */
export function unmergedCommandsOf(own: readonly Lineage[], by: LogOutline, entries: readonly Entry[]): UnmergedCommands {
  const isNative = containmentTestOf(by)
  const names = new BatchNamer(own)
  const left: Entry[] = []
  const proposals: CommandsData[] = []
  const recent = new RecentBatches()
  const seen = new Set<string>()
  const [oldest] = entries
  const isComplete = oldest !== undefined && (oldest.index === 1 || isNative(names.of(oldest)))
  for (const entry of entries) {
    const { data } = entry
    if (data.kind !== 'commands') continue
    const { session, number, lowWater, payloads } = data
    // A retried batch is in the log twice, but was applied only once.
    const isAgain = seen.has(`${session} ${number}`)
    seen.add(`${session} ${number}`)
    const name = hasMergeName(data) ? data : names.of(entry)
    if (isAgain || isNative(names.of(entry)) || isNative(name)) continue
    left.push(entry)
    if (hasMergeName(data)) proposals.push(data)
    else {
      const caller = { session, number, lowWater: isComplete ? Math.min(lowWater, recent.lowest(data)) : 0 }
      proposals.push({ kind: 'commands', ...name, lowWater: isComplete ? names.settledBefore(name) : 0, payloads, caller })
    }
  }
  return { entries: left, proposals, isComplete }
}

/**
 * The identity of a batch across lineages. It is derived from the batch's log position, so every member computes the
 * same one.
 */
export type BatchName = Pick<CommandsData, 'session' | 'number'>

/**
 * Returns the name of the last entry that changed the state. A lineage whose log contains that entry already has the
 * whole state.
 */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => data.kind === 'commands' || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/**
 * Whether a batch was already resubmitted in an earlier merge. Its session is then a derived id, which no client
 * session resembles.
 */
export function hasMergeName({ session }: BatchName): boolean {
  return NAME.test(session)
}

/** Maximum number of resubmitted batches that a member has in flight. */
export const MAX_AWAITED = 256

/**
 * Returns the session name for the batches of one term. Together with the log index, it identifies a batch on every
 * member.
 */
function nameOf(lineage: LineageId, term: Term): string {
  return deriveId(lineage, `term ${term}`)
}

/** Returns the lineage to which a term belongs. A child lineage starts with the term after its fork. */
function ownerOf(line: readonly Lineage[], term: Term): LineageId {
  const owner = line.findLast(({ fork }) => fork === undefined || fork.term < term)?.id
  return owner ?? line[0]?.parent ?? (line[0] as Lineage).id
}

/** Computes the `BatchName` of log entries, which must be passed in log order. */
class BatchNamer {
  readonly #line: readonly Lineage[]
  #term: Term = -1
  #session = ''
  #numbers: Index[] = []

  constructor(line: readonly Lineage[]) {
    this.#line = line
  }

  of({ index, term }: Entry): BatchName {
    if (term !== this.#term) {
      this.#term = term
      this.#session = nameOf(ownerOf(this.#line, term), term)
      this.#numbers = []
    }
    return { session: this.#session, number: index }
  }

  /**
   * Returns the low-water mark for a batch: the index of the batch `MAX_AWAITED` places earlier in the same term, or 0.
   * Nothing older can still be in flight, so the group may discard those outcomes.
   */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/** A sliding window of the last `MAX_AWAITED` batches. These may be in flight together, and be applied out of order. */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /** Adds a batch to the window, and returns the lowest number of its session there. */
  lowest({ session, number }: BatchName): number {
    const at = this.#at++
    const own = this.#bySession.get(session) ?? []
    if (own.length === 0) this.#bySession.set(session, own)
    while (own[0] !== undefined && own[0].at <= at - MAX_AWAITED) own.shift()
    own.push({ at, number })
    let lowest = number
    for (const each of own) lowest = Math.min(lowest, each.number)
    return lowest
  }
}

/** Number of terms before the oldest one in a `LogOutline` that are still recognised. */
const MAX_EARLIER = 1_024

/**
 * Returns a function that tells, from a batch's name, whether a lineage's own log already contains the batch. Check
 * every resubmission with it, including batches that were first resubmitted to another lineage that has ended since.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // The start of these old terms is unknown. Limit each to the next fork, because the parent may have written more
      // entries in that term.
      const fork = line.find((each) => each.fork !== undefined && each.fork.term >= term)?.fork
      natives.set(nameOf(ownerOf(line, term), term), [0, Math.min(oldest.index - 1, fork?.index ?? Infinity)])
    }
  }
  for (const [i, { term, index }] of terms.entries()) {
    const to = (terms[i + 1]?.index ?? Infinity) - 1
    natives.set(nameOf(ownerOf(line, term), term), [i === 0 ? 0 : index, to])
  }
  return ({ session, number }) => {
    const [from, to] = natives.get(session) ?? [0, -1]
    return from <= number && number <= to
  }
}
