import { deriveId } from '@mosaik/core'
import type { CommandsData, Entry } from '../entry.ts'
import type { Index, LineageId, Term } from '../types.ts'
import type { LogOutline, Lineage } from './lineage.ts'

/** What a member has of a history that has ended, and the other one has not. */
export interface UnmergedCommands {
  /** Entries with commands, oldest first. */
  readonly entries: readonly Entry[]
  /** The same commands as they are proposed to the other history: under names that every member gives them, so that they count once there. */
  readonly proposals: readonly CommandsData[]
  /** Nothing is missing because it was pruned. */
  readonly isComplete: boolean
}

/** `entries`: all that is left of the log of `own` up to where it ended. `by`: the history that took it in. */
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
    // A batch that was sent again is in the log twice, and was applied once.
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

/** Names an entry alike on every member, for `containmentTestOf`. */
export type BatchName = Pick<CommandsData, 'session' | 'number'>

/** Names an entry of a log after which no entry has changed the state. A lineage whose log has that entry has all of the state. */
export function lastWriteOf(line: readonly Lineage[], entries: readonly Entry[]): BatchName | undefined {
  const last = entries.findLast(({ data }) => data.kind === 'commands' || data.kind === 'piece') ?? entries[0]
  return last && new BatchNamer(line).of(last)
}

const NAME = /^[0-9a-f]{64}$/

/** Whether these commands came from another history already, and go by its name. Sessions of members are named otherwise. */
export function hasMergeName({ session }: BatchName): boolean {
  return NAME.test(session)
}

/** Batches of an ended history that a member proposes before the first of them is applied. */
export const MAX_AWAITED = 256

/** Session of the commands that a leader wrote: with the index it names a batch alike on every member, for ever. */
function nameOf(lineage: LineageId, term: Term): string {
  return deriveId(lineage, `term ${term}`)
}

/** The history in which a term was: one that continues another begins with the next term. */
function ownerOf(line: readonly Lineage[], term: Term): LineageId {
  const owner = line.findLast(({ fork }) => fork === undefined || fork.term < term)?.id
  return owner ?? line[0]?.parent ?? (line[0] as Lineage).id
}

/** Names entries of a log that is passed in order. */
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

  /** Of the same term: nobody proposes an earlier one after `name`, so the group may forget what came of those. */
  settledBefore({ number }: BatchName): Index {
    this.#numbers.push(number)
    return this.#numbers.at(-1 - MAX_AWAITED) ?? 0
  }
}

/** Batches that may be on their way together: of these a later one may be applied first. */
class RecentBatches {
  readonly #bySession = new Map<string, { readonly at: number; readonly number: number }[]>()
  #at = 0

  /** The lowest number of this session among them, this one included. */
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

/** Terms before the oldest whose beginning is known that are looked at. */
const MAX_EARLIER = 1_024

/**
 * Tells by its name whether a history has a batch in its own log. To be asked of everything that is proposed to it, also of what was on its way
 * to another history that has ended meanwhile.
 */
export function containmentTestOf({ line, terms }: LogOutline): (name: BatchName) => boolean {
  const natives = new Map<string, readonly [from: Index, to: Index]>()
  const [oldest] = terms
  if (oldest !== undefined && oldest.index > 1) {
    for (let term = Math.max(0, oldest.term - MAX_EARLIER); term < oldest.term; term++) {
      // Where each of these began is not known, but where the history left the one that it continues: that may have written more.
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
