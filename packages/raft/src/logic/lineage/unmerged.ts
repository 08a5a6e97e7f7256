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
  /**
   * Whether `entries` has all the commands that the surviving lineage lacks. False if some may have been pruned from
   * the log.
   */
  readonly isComplete: boolean
}

/**
 * Returns the commands that a merge would lose: those in the log of the absorbed lineage that the surviving lineage
 * lacks. `by` describes the surviving lineage's log. `entries` is what remains of the absorbed lineage's log. `own`
 * lists the absorbed lineage's ancestors, followed by that lineage itself.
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
 * Returns an id for the last log entry that changed the state. If another lineage's log contains that entry, that
 * lineage already has the whole state and need not merge it.
 *
 * The id is derived from the entry's lineage, term and index. `line` lists the lineage that the state comes from and
 * its ancestors, oldest first.
 */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => data.kind === 'commands' || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/**
 * Whether a batch of commands was already resubmitted in an earlier merge of lineages. The session name shows this: a
 * resubmitted batch has a name of 64 hex digits, which an ordinary client session never has.
 */
export function hasMergeName({ session }: BatchName): boolean {
  return NAME.test(session)
}

/**
 * Maximum number of resubmitted command batches that a member has in flight. Further batches wait. After two lineages
 * merge, members resubmit the commands of the ended lineage to the surviving one.
 */
export const MAX_AWAITED = 256

/**
 * Derives the client session name for resubmitting one term's command batches after a merge. Every member derives the
 * same name, so the name and a log index identify the same batch everywhere.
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
   * Returns the `lowWater` value for a resubmitted batch. The group may discard the cached results of batches numbered
   * below this value.
   *
   * At most `MAX_AWAITED` batches are in flight at once, so older batches have already finished. The value is therefore
   * the log index of the batch `MAX_AWAITED` places earlier in the same term, or 0 if there is none.
   */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/**
 * A sliding window of the last `MAX_AWAITED` command batches that were resubmitted after a merge. The batches in the
 * window may all be in flight at once, and may be applied out of order.
 */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /**
   * Adds a batch to the window of recent batches. Returns the lowest sequence number that the batch's session has in
   * that window.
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
 * The outline of another lineage's log (`LogOutline`) lists only its recent terms. `containmentTestOf` assumes that
 * this many terms before the oldest listed one also belong to that log.
 */
const MAX_EARLIER = 1_024

/**
 * Takes the outline of another lineage's log, and returns a function that checks whether that log already contains a
 * batch of commands. If it does, the batch need not be resubmitted to that lineage.
 *
 * Callers must check every batch, even one that was already resubmitted to an earlier lineage that has since ended.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // The summary of the other log (`LogOutline`) does not list these old terms, so their index ranges are unknown.
      // If a child lineage forked in or after such a term, assume that the term ends no later than the first such fork.
      // The parent may have written more entries in that term, but the child did not inherit them.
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
