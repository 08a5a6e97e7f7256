import { deriveId } from '@mosaik/core'
import type { CommandsData, Entry } from '../entry.ts'
import type { Index, LineageId, Term } from '../types.ts'
import type { LogOutline, Lineage } from './lineage.ts'

/** The commands of an absorbed lineage that the surviving lineage lacks. */
export interface UnmergedCommands {
  /** The log entries that hold the commands, oldest first. */
  readonly entries: readonly Entry[]
  /**
   * The same commands, as proposals for the surviving lineage. Every member derives the same session and number for a
   * batch, so the batch is applied only once even if several members resubmit it.
   */
  readonly proposals: readonly CommandsData[]
  /** Whether the log reaches back far enough, so that no command is missing because of pruning. */
  readonly isComplete: boolean
}

/**
 * Returns the commands of an absorbed lineage that the surviving lineage `by` lacks. `entries` is the retained log of
 * the absorbed lineage, and `own` lists its ancestors followed by the lineage itself.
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
 * The session and number under which a batch of commands is resubmitted to another lineage. They are derived from the
 * batch's log position, so every member computes the same values.
 */
export type BatchName = Pick<CommandsData, 'session' | 'number'>

/**
 * Returns an id (`BatchName`) for the last log entry that changed the state. A lineage whose log contains that entry
 * already has the whole state.
 */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => data.kind === 'commands' || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/**
 * Whether a batch was already resubmitted in an earlier merge. Its session name is then 64 hex digits, a form that no
 * client's session has.
 */
export function hasMergeName({ session }: BatchName): boolean {
  return NAME.test(session)
}

/** Maximum number of resubmitted batches that a member has in flight. */
export const MAX_AWAITED = 256

/**
 * Derives the session name under which the batches of one term are resubmitted after a merge. Together with the log
 * index, it identifies a batch on every member.
 */
function nameOf(lineage: LineageId, term: Term): string {
  return deriveId(lineage, `term ${term}`)
}

/**
 * Returns the lineage in which the entries of `term` were written. A child lineage starts with the term after the last
 * one that it inherited.
 */
function ownerOf(line: readonly Lineage[], term: Term): LineageId {
  const owner = line.findLast(({ fork }) => fork === undefined || fork.term < term)?.id
  return owner ?? line[0]?.parent ?? (line[0] as Lineage).id
}

/**
 * Computes the session and number under which each log entry is resubmitted after a merge. Entries must be passed in
 * log order.
 */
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
   * Returns the `lowWater` value for a resubmitted batch: the index of the batch `MAX_AWAITED` places earlier in the
   * same term, or 0. No older batch can still be in flight, so the group may discard the cached results of those
   * batches.
   */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/**
 * A sliding window of the last `MAX_AWAITED` resubmitted batches. These may be in flight together, and be applied out
 * of order.
 */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /** Adds a batch to the window. Returns the lowest sequence number among the window's batches of the same session. */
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

/**
 * A `LogOutline` lists only recent terms. This is the maximum number of earlier terms whose batches are still
 * recognised as part of that log.
 */
const MAX_EARLIER = 1_024

/**
 * Returns a function that checks whether the log of the given lineage already contains a batch. Call it before every
 * resubmission, even for a batch that was resubmitted before to another lineage that has since ended.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // The outline does not say where these old terms begin and end. Assume that each ends at the next fork at the
      // latest, because the parent lineage may have written more entries in that term which the child never got.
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
