import type { Index, LineageId, LogEntry, Term } from '@mosaik/raft'
import { readStoredEntry } from '@mosaik/raft/internal'
import type { Configuration, EntryData, Lineage } from '@mosaik/raft/internal'

/** A command that carries the id of its call. */
export interface Numbered {
  readonly id: number
}

/** A completed call, with the index and lineage that it returned. */
interface Answered {
  readonly change: Numbered
  readonly index: Index
  readonly lineage: LineageId | undefined
}

/** The record of the first time that any member applied a given command. */
export interface Applied {
  readonly change: Numbered
  readonly reply: unknown
  /** Digest of the state after the change. */
  readonly chain: string | number
  readonly entry: SeenEntry
  readonly offset: number
  /** The time and the seed in the command's context. */
  readonly now?: number | undefined
  readonly seed?: string | undefined
  readonly rulesVersion?: number | undefined
}

/**
 * The record of one merge, in which a lineage absorbed the state of another. It is created when the first member
 * applies the merge.
 */
export interface Merge {
  /** Digest of the state after the merge. */
  readonly chain: string
  /** Ids of the commands whose writes were in the state of the absorbed lineage. */
  readonly changes: ReadonlySet<number>
  /** The value of each key after the merge, if the state machine has keys. */
  readonly values: ReadonlyMap<unknown, unknown>
}

/** An entry that has appeared in some member's log. All members that have it share this object. */
export interface SeenEntry {
  readonly lineage: LineageId
  readonly index: Index
  readonly term: Term
  readonly bytes: Uint8Array
  readonly data: EntryData
  /** Term of the preceding entry in the log where this one was first seen, or undefined if it followed a snapshot. */
  readonly previousTerm: Term | undefined
  /**
   * The members whose stores have confirmed writing this entry. A member stays listed even if its store is later lost.
   */
  readonly holders: Set<string>
  /** The peers whose stores were asked to append the entry. */
  readonly askedOf: Set<string>
  readonly applied: (Applied | undefined)[]
  /** The term of the first member that considered the entry committed. Leaders of earlier terms need not have the entry. */
  committedIn?: Term
}

/** Everything that the simulator knows about one lineage. */
export interface LineageRecord extends Lineage {
  /** Every entry of this lineage that has appeared in any log, by index. */
  readonly entries: Map<Index, SeenEntry[]>
  /**
   * The entries that this lineage's members consider committed, by index. It includes the entries inherited from the
   * parent lineage.
   */
  readonly committed: Map<Index, SeenEntry>
}

/** The global view of one group, assembled from all of its stores and state machines. */
export class GroupOracle {
  readonly lineages = new Map<LineageId, LineageRecord>()
  /** For each command id, every log position at which the command was applied. */
  readonly places = new Map<number, Applied[]>()
  /**
   * The record of each merge, keyed by the log entry that completes the merge. The other lineage's state arrives in a
   * series of log entries, and the key is the last of them.
   */
  readonly merges = new Map<SeenEntry, Merge>()
  /**
   * Ids of the commands that the state machine refused. Such commands are not expected to survive a merge into another
   * lineage.
   */
  readonly refused = new Set<number>()
  /** Whether the operator has called `recover()`. */
  isForced = false
  /** Whether a volume has returned to an earlier copy. Two leaders of one term may then write different entries at one index. */
  isRestored = false
  /** Whether a restored volume has led to a leader that lacks a committed entry, or repeats a term. A lineage then has several logs. */
  isRewritten = false
  /** Whether two entries have had the same index and term. Raft takes them for one until a member knows that its own is committed. */
  hasTwins = false

  /**
   * Whether the lineage contains the change with this id. It does if it has applied the change itself, or has merged
   * another lineage's state that included the change.
   */
  includes(lineage: LineageId, id: number): boolean {
    if (this.places.get(id)?.some(({ entry }) => this.isCommittedIn(lineage, entry)) === true) return true
    return this.merges.entries().some(([entry, { changes }]) => changes.has(id) && this.isCommittedIn(lineage, entry))
  }

  learn(lineage: Lineage): LineageRecord {
    const known = this.lineages.get(lineage.id)
    if (known !== undefined) return known
    const history: LineageRecord = { ...lineage, entries: new Map(), committed: new Map() }
    this.lineages.set(lineage.id, history)
    return history
  }

  /**
   * Returns the lineage that wrote the entry at `index` of `lineage`'s log. A child lineage inherits its parent's log
   * up to the index at which it forked. For an inherited entry, the result is therefore an ancestor; for a later entry,
   * it is `lineage` itself.
   */
  ownerOf(lineage: LineageId, index: Index): LineageId {
    const history = this.lineages.get(lineage)
    if (history?.parent === undefined || history.fork === undefined || index > history.fork.index) return lineage
    return this.ownerOf(history.parent, index)
  }

  /**
   * Finds where a completed call's command was applied, using the lineage and log index that the call returned. The
   * index alone is not enough, because another lineage may have the same command at the same index.
   */
  placeOf({ change, index, lineage }: Answered): Applied | undefined {
    return this.places
      .get(change.id)
      ?.find(({ entry }) => entry.index === index && lineage !== undefined && this.isCommittedIn(lineage, entry))
  }

  /** Whether `entry` is the committed entry at its index in `lineage`. */
  isCommittedIn(lineage: LineageId, entry: SeenEntry): boolean {
    return this.lineages.get(lineage)?.committed.get(entry.index) === entry
  }

  /**
   * Records a log entry that a member has passed to its store. Returns the simulator's record of the entry, which is
   * the same object for all members. `before` and `previousTerm` are the lineage and term of the preceding entry.
   */
  see(
    raw: LogEntry,
    before: LineageId | undefined,
    previousTerm: Term | undefined,
  ): { readonly entry: SeenEntry; readonly isNew: boolean } {
    const isFounding = raw.bytes[0] === 1
    const data = isFounding ? readStoredEntry(raw) : undefined
    if (data?.kind === 'founding') this.learn({ ...data, id: data.lineage })
    const lineage = data?.kind === 'founding' ? data.lineage : before
    if (lineage === undefined) throw new Error(`the log entry at index ${raw.index} does not belong to any known lineage`)
    const history = this.learn({ id: lineage })
    const there = history.entries.get(raw.index)
    const known = there?.find(({ term, bytes }) => term === raw.term && (!this.isRestored || Buffer.compare(bytes, raw.bytes) === 0))
    if (known !== undefined) return { entry: known, isNew: false }
    this.hasTwins ||= there?.some(({ term }) => term === raw.term) === true
    const entry: SeenEntry = {
      lineage,
      index: raw.index,
      term: raw.term,
      bytes: raw.bytes,
      data: data ?? readStoredEntry(raw),
      previousTerm,
      holders: new Set(),
      askedOf: new Set(),
      applied: [],
    }
    if (there === undefined) history.entries.set(raw.index, [entry])
    else there.push(entry)
    return { entry, isNew: true }
  }

  /** Forgets an entry that every store lost before it could be replicated, as if it had never existed. */
  forget(entry: SeenEntry): void {
    const { entries, committed } = this.lineages.get(entry.lineage) as LineageRecord
    // Do not forget an entry that is committed, or that some store has confirmed writing. Such an entry may have been
    // replicated, and a copy may still be on its way to another member.
    if (entry.holders.size > 0 || committed.get(entry.index) === entry) return
    entries.set(entry.index, entries.get(entry.index)?.filter((one) => one !== entry) ?? [])
  }

  /**
   * Records which entries a child lineage inherits. A child continues its parent's log up to a certain index (`fork`),
   * and this method marks the entries up to there as committed in the child.
   *
   * The first argument is the entry that starts the child lineage; for any other entry, the method does nothing. `log`
   * is the log of the member that started the child.
   */
  inherit({ data }: SeenEntry, log: { at(index: Index): SeenEntry | undefined }): void {
    if (data.kind !== 'founding' || data.parent === undefined || data.fork === undefined) return
    const child = this.learn({ id: data.lineage })
    const parent = this.lineages.get(data.parent)
    for (let index = 1; index <= data.fork.index; index++) {
      const entry = log.at(index) ?? parent?.committed.get(index)
      if (entry !== undefined) child.committed.set(index, entry)
    }
  }

  /** Records the first application of a change on any member. */
  apply(applied: Applied): void {
    const { entry, offset, change } = applied
    entry.applied[offset] = applied
    this.places.getOrInsertComputed(change.id, () => []).push(applied)
  }

  /** Yields the applied changes of a lineage, including those inherited from its ancestors. */
  *changesOf(lineage: LineageId, upTo: Index = Number.POSITIVE_INFINITY): Generator<Applied> {
    for (const entry of this.lineages.get(lineage)?.committed.values() ?? [])
      if (entry.index <= upTo) for (const applied of entry.applied) if (applied !== undefined) yield applied
  }
}

export function configurationOf({ data }: SeenEntry): Configuration | undefined {
  return data.kind === 'founding' || data.kind === 'configuration' ? data.configuration : undefined
}
