import { deriveId } from '@mosaik/core'
import type { CommandsData, Entry } from '../entry.ts'
import type { Index, LineageId, Term } from '../types.ts'
import type { LogOutline, Lineage } from './lineage.ts'

/** The commands of an absorbed lineage that the surviving lineage lacks. */
export interface UnmergedCommands {
  /** The log entries that hold the commands, oldest first. */
  readonly entries: readonly Entry[]
  /**
   * The commands of `entries`, converted to proposals for the surviving lineage. Each batch of commands gets a client
   * session and a sequence number, and every member derives the same ones. If several members resubmit a batch, the
   * group therefore recognizes the copies and applies the batch only once.
   */
  readonly proposals: readonly CommandsData[]
  /**
   * Whether `entries` has all the commands that a merge must carry over, from the absorbed lineage to the surviving
   * one. False if some of them may already have been pruned from the absorbed lineage's log.
   */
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
    if (data.kind !== 'commands') continue
    const { session, number, lowWater, payloads } = data
    // A batch that its client retried may be in the log twice. It was applied only once, so skip the second copy.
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
 * The id of a batch of commands that is resubmitted to another lineage: a client session name and a sequence number.
 * Both are derived from the batch's position in its original log, so every member computes the same id.
 */
export type BatchName = Pick<CommandsData, 'session' | 'number'>

/**
 * Returns an id for the last log entry that changed a lineage's state. The id helps to avoid a needless merge: if
 * another lineage's log already contains that entry, that lineage already has everything in this state.
 *
 * The id is derived from the entry's lineage, term and index. `entries` holds the log entries that were applied to the
 * state. `line` lists the state's lineage and its ancestors, oldest first.
 */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => data.kind === 'commands' || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/**
 * Whether a batch of commands has already been resubmitted in a merge of lineages, judging by its session name.
 *
 * In a merge, members resubmit the batches of the ended lineage to the surviving one. They give each such batch a
 * session name of 64 hex digits. An ordinary client session never has such a name.
 */
export function hasMergeName({ session }: BatchName): boolean {
  return NAME.test(session)
}

/**
 * Maximum number of command batches that a member has in flight while it resubmits them. Further batches wait. After
 * two lineages merge, members resubmit the commands of the absorbed lineage to the surviving one.
 */
export const MAX_AWAITED = 256

/**
 * Returns the client session name under which the command batches of one term are resubmitted after a merge. The name
 * depends only on the lineage and the term, so every member derives the same one. Together with a batch's log index, it
 * lets the group recognize a batch that several members resubmit.
 */
function nameOf(lineage: LineageId, term: Term): string {
  return deriveId(lineage, `term ${term}`)
}

/**
 * Returns the id of the lineage in which the entries of `term` were written. `line` lists a lineage and its ancestors.
 * The term is enough to tell them apart, because a child lineage's own terms are higher than all the terms that it
 * inherited.
 */
function ownerOf(line: readonly Lineage[], term: Term): LineageId {
  const owner = line.findLast(({ fork }) => fork === undefined || fork.term < term)?.id
  return owner ?? line[0]?.parent ?? (line[0] as Lineage).id
}

/**
 * Assigns a client session and a sequence number to each log entry that is resubmitted after a merge. The group uses
 * that pair to recognize duplicates. Entries must be passed in log order.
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
   * Returns the `lowWater` value to send with a batch of commands that is resubmitted from an ended lineage. The value
   * tells the group that all batches with lower numbers have finished, so the group may discard their cached results. A
   * batch's number is its log index in the ended lineage.
   *
   * At most `MAX_AWAITED` batches are in flight at once. A batch that was sent `MAX_AWAITED` batches before this one
   * must therefore have finished, and this method returns its number. Only batches from the same term of the old log
   * count. If that term has too few earlier batches, the result is 0.
   */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/**
 * Tracks which command batches may still be unapplied while a member resubmits batches after a merge.
 *
 * Up to `MAX_AWAITED` batches are in flight at once, and they may be applied out of order. So when a batch is proposed,
 * any of the last `MAX_AWAITED` batches may still be unapplied. This class remembers that window of batches.
 */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /**
   * Records a batch of commands as the most recent one. Then looks at the last `MAX_AWAITED` batches, and returns the
   * lowest sequence number among those that have the same client session as this batch.
   */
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
 * Number of old terms that `containmentTestOf` assumes another lineage's log to contain.
 *
 * That function sees only a summary of the other log (`LogOutline`), which lists just the recent terms. It assumes that
 * the log also has this many terms before the oldest listed one.
 */
const MAX_EARLIER = 1_024

/**
 * Returns a function that checks whether another lineage's log already contains a batch of commands. If it does, the
 * batch need not be resubmitted to that lineage. The argument is a summary of the other lineage's log.
 *
 * Callers must check every batch before they resubmit it, even one that was resubmitted before. For example, a batch
 * from lineage A may be resubmitted to B. If B ends too, the batch must be checked again before it is resubmitted to C.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // The summary of the other lineage's log lists only recent terms, so estimate which indexes this older term
      // covers. The range ends before the oldest listed term begins.
      //
      // It may end even earlier, at a fork: the point at which a child lineage branched off from its parent's log. The
      // parent may have written more entries after the fork, but the child did not inherit them. So end the range no
      // later than the first fork that happened in this term or a later one.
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
