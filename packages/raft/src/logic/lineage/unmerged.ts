import { deriveId } from '@mosaik/core'
import type { CommandsData, Entry } from '../entry.ts'
import { FIRST_TRIM } from '../session-trimming.ts'
import type { Index, LineageId, Term } from '../types.ts'
import type { LogOutline, Lineage } from './lineage.ts'

/** The commands of an absorbed lineage that the surviving lineage lacks. */
export interface UnmergedCommands {
  /** The log entries that hold the commands, oldest first. */
  readonly entries: readonly Entry[]
  /** The commands of `entries` as proposals, each under its {@link BatchName}. */
  readonly proposals: readonly CommandsData[]
  /** False if some of the commands may have been pruned from the absorbed lineage's log. */
  readonly isComplete: boolean
}

/**
 * Returns the commands that a merge would lose: those in the log of the absorbed lineage that the surviving lineage
 * lacks.
 * - `own`: the absorbed lineage's ancestors, followed by that lineage itself.
 * - `by`: an outline of the surviving lineage's log.
 * - `entries`: the absorbed lineage's log, as far as it has not been pruned.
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
    if (data.kind !== 'commands' || data.number >= FIRST_TRIM) continue
    const { session, number, lowWater, payloads } = data
    // A batch that its client retried may be in the log twice. It was applied only once, so skip the second copy.
    const isAgain = seen.has(`${session} ${number}`)
    seen.add(`${session} ${number}`)
    const name = hasMergeName(data) ? data : names.of(entry)
    if (isAgain || isNative(names.of(entry)) || isNative(name)) continue
    left.push(entry)
    if (hasMergeName(data)) proposals.push(isComplete ? data : withoutLowWater(data))
    else {
      const caller = { session, number, lowWater: isComplete ? Math.min(lowWater, recent.lowest(data)) : 0 }
      proposals.push({ kind: 'commands', ...name, lowWater: isComplete ? names.settledBefore(name) : 0, payloads, caller })
    }
  }
  return { entries: left, proposals, isComplete }
}

/**
 * Returns a resubmitted batch that declares no earlier batch finished. Its marks held only in the lineage that they were
 * computed for. Another lineage may lack the earlier batches, and would take them for duplicates when they arrive.
 */
export function withoutLowWater({ kind, session, number, payloads, caller }: CommandsData): CommandsData {
  return { kind, session, number, lowWater: 0, payloads, ...(caller !== undefined && { caller: { ...caller, lowWater: 0 } }) }
}

/**
 * The session and number under which a batch is resubmitted. Both follow from its position in its original log, so the
 * group recognizes the copies that several members send.
 */
export type BatchName = Pick<CommandsData, 'session' | 'number'>

/**
 * Returns an id for the last log entry that changed a lineage's state. The id is derived from that entry's lineage,
 * term and index.
 *
 * The id helps to avoid a needless merge. If lineage B's log already contains the last entry that changed lineage A's
 * state, then B already has everything in A's state.
 *
 * `line` lists the state's lineage and its ancestors, oldest first. `entries` holds the log entries that were applied
 * to the state.
 */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => (data.kind === 'commands' && data.number < FIRST_TRIM) || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/** Whether a batch has been resubmitted before. Only the session of a {@link BatchName} has 64 hex digits. */
export function hasMergeName({ session }: Pick<BatchName, 'session'>): boolean {
  return NAME.test(session)
}

/** Maximum number of resubmitted batches that a member has in flight. Further batches wait. */
export const MAX_AWAITED = 256

/** Returns the session under which the batches of one term are resubmitted. */
function nameOf(lineage: LineageId, term: Term): string {
  return deriveId(lineage, `term ${term}`)
}

/**
 * Returns the id of the lineage in which the entries of `term` were written. `line` lists the candidates: a lineage and
 * its ancestors.
 *
 * The term identifies the lineage, because a child lineage writes only in terms that are higher than all those that it
 * inherited.
 */
function ownerOf(line: readonly Lineage[], term: Term): LineageId {
  const owner = line.findLast(({ fork }) => fork === undefined || fork.term < term)?.id
  return owner ?? line[0]?.parent ?? (line[0] as Lineage).id
}

/** Gives entries their {@link BatchName}. They must be passed in log order. */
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

  /** Returns a batch's `lowWater`: the number of the batch `MAX_AWAITED` before it in its term, or 0. */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/**
 * Remembers the last `MAX_AWAITED` command batches that a member resubmits after a merge.
 *
 * Up to `MAX_AWAITED` batches are in flight at once, and they may be applied out of order. So when the member proposes
 * a batch, any of these recent batches may still be unapplied.
 */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /**
   * Records a batch of commands as the most recent one. Returns the lowest sequence number of its client session that
   * may still be unapplied. That is the session's lowest number among the last `MAX_AWAITED` batches.
   */
  lowest({ session, number }: BatchName): number {
    const at = this.#at++
    const own = this.#bySession.getOrInsertComputed(session, () => [])
    while (own[0] !== undefined && own[0].at <= at - MAX_AWAITED) own.shift()
    own.push({ at, number })
    let lowest = number
    for (const each of own) lowest = Math.min(lowest, each.number)
    return lowest
  }
}

/**
 * Number of unlisted terms that `containmentTestOf` takes into account.
 *
 * That function checks whether another lineage's log contains a batch of commands. It has only a summary of that log
 * (`LogOutline`), which lists just the recent terms. It assumes that the log also contains this many terms before the
 * oldest listed one.
 */
const MAX_EARLIER = 1_024

/**
 * Returns a function that checks whether another lineage's log already contains a batch of commands. If it does, the
 * batch need not be resubmitted to that lineage. The argument is a summary of the other lineage's log.
 *
 * Callers must repeat the check for each lineage to which they resubmit a batch. For example, a batch from lineage A is
 * checked and resubmitted to B. If B ends too, the batch must be checked again before it is resubmitted to C.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // Estimate the range of indexes at which the other lineage's log has entries of this term. The summary of that
      // log lists only recent terms, and this term is older.
      //
      // The range ends at the earlier of two points:
      // - Just before the oldest listed term begins.
      // - At the first fork in this term or a later one. A fork is the index at which a child lineage branched off from
      //   its parent's log. The parent may have written more entries after it, but the child did not inherit them.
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
