import { assert } from '@mosaik/core/internal'
import { type Configuration, countDurable, NO_VOTERS } from './configuration.ts'
import {
  commandsIn,
  entryCountOf,
  entriesOf,
  type Entry,
  isRun,
  lastIndexOf,
  type EntryRun,
  sizeAt,
  sizeOf,
  type Span,
  trim,
} from './entry.ts'
import { type Binding, bindingAfter, bindingOf, UNBOUND } from './lineage/binding.ts'
import { hashAfter, hashAfterCommand } from './snapshot/log-hash.ts'
import { PrunedHashes } from './snapshot/pruned-hashes.ts'
import type { SnapshotMeta } from './snapshot/snapshot-meta.ts'
import type { Cursor, Index, Term } from './types.ts'

interface ConfigurationAt {
  readonly index: Index
  readonly configuration: Configuration
}

/**
 * The position of the log's last pruned entry, with the log's metadata as of that entry. The entries that the log still
 * holds start right after this position.
 */
export interface LogBase {
  readonly index: Index
  readonly term: Term
  readonly hash: number
  readonly commands: number
  readonly configuration: Configuration
  readonly configurationIndex: Index
}

/** Number of most recent terms for which the log remembers the first index. */
const MAX_TERMS = 1_024

const EMPTY: LogBase = { index: 0, term: 0, hash: 0, commands: 0, configuration: NO_VOTERS, configurationIndex: 0 }

/**
 * The retained part of the Raft log, in memory. For each index, the log also stores the running hash and the cumulative
 * byte and command counts. It can therefore size a frame or compare logs without scanning entries.
 */
export class Log {
  #base: LogBase = EMPTY
  /**
   * The retained entries, one element per log index. Consecutive commands may share one object (a run), which then
   * appears once for each of their indexes.
   */
  #entries: Span[] = []
  #hashes: number[] = []
  /** The hashes before the base. Only a group with voters on disk keeps them, since only volumes can be restored. */
  #prunedHashes: PrunedHashes | undefined
  #sizes: number[] = []
  #commands: number[] = []
  #bytesBelow = 0
  #yieldIndex: Index | undefined
  #configurations: ConfigurationAt[] = [{ index: 0, configuration: NO_VOTERS }]
  #bindings: Binding[] = [UNBOUND]
  /** The first entry of each recent term, oldest first. */
  #terms: Cursor[] = []

  get base(): LogBase {
    return this.#base
  }

  /** Index of the first retained entry, or of the next entry if the log is empty. */
  get first(): Index {
    return this.#base.index + 1
  }

  get lastIndex(): Index {
    return this.#base.index + this.#entries.length
  }

  get lastTerm(): Term {
    const { length } = this.#entries
    return length === 0 ? this.#base.term : (this.#entries[length - 1] as Span).term
  }

  get last(): Cursor {
    return { term: this.lastTerm, index: this.lastIndex }
  }

  /** The latest configuration in the log, committed or not. */
  get configuration(): Configuration {
    return (this.#configurations.at(-1) as ConfigurationAt).configuration
  }

  /** The configuration before the latest one, or no voters if it is unknown. */
  get formerConfiguration(): Configuration {
    return this.#configurations.at(-2)?.configuration ?? NO_VOTERS
  }

  get configurationIndex(): Index {
    return (this.#configurations.at(-1) as ConfigurationAt).index
  }

  /**
   * The relations between this log's lineage and other lineages:
   * - the lineages that it descends from;
   * - the lineages that it has absorbed in merges;
   * - the lineage that it has agreed to absorb in a merge that is not finished yet.
   *
   * The value reflects the whole log, including uncommitted entries.
   */
  get binding(): Binding {
    return this.#bindings.at(-1) as Binding
  }

  bindingAt(index: Index): Binding {
    return this.#bindings.findLast((each) => each.index <= index) ?? UNBOUND
  }

  /** Returns the first entry of each term up to `index`, oldest first. Only the latest 1024 terms are known. */
  termsUpTo(index: Index): readonly Cursor[] {
    return this.#terms.filter((each) => each.index <= index)
  }

  /**
   * Index of the log's `yield` entry, if it has one. Such an entry ends this lineage, so that another lineage can
   * absorb it. No later entry ever commits.
   */
  get yieldIndex(): Index | undefined {
    return this.#yieldIndex
  }

  /** Returns the term at `index`, or undefined if the index lies beyond the end of the log or before its base. */
  termAt(index: Index): Term | undefined {
    const at = index - this.#base.index - 1
    return at === -1 ? this.#base.term : this.#entries[at]?.term
  }

  hashAt(index: Index): number | undefined {
    const at = index - this.#base.index - 1
    return at === -1 ? this.#base.hash : this.#hashes[at]
  }

  /** Like `hashAt`, but also for the latest entries that this process has pruned. */
  knownHashAt(index: Index): number | undefined {
    return index < this.#base.index ? this.#prunedHashes?.back(this.#base.index - index) : this.hashAt(index)
  }

  /** Whether the log is known never to have had an entry. The term and the running hash each count if both sides know them. */
  lacks({ index, term }: Cursor, hash?: number): boolean {
    if (index > this.lastIndex) return true
    const ownTerm = this.#terms.findLast((first) => first.index <= index)?.term ?? term
    return ownTerm !== term || (hash !== undefined && (this.knownHashAt(index) ?? hash) !== hash)
  }

  /** Returns the number of commands in the lineage up to and including `index`. */
  commandsUpTo(index: Index): number {
    const at = index - this.#base.index - 1
    return at < 0 ? this.#base.commands : (this.#commands[Math.min(at, this.#commands.length - 1)] ?? this.#base.commands)
  }

  /** Returns the approximate size in bytes of the entries in (from, to]. */
  bytesBetween(from: Index, to: Index): number {
    return this.#bytesUpTo(to) - this.#bytesUpTo(from)
  }

  /** Returns the entry at `index`, or the run of consecutive commands that contains that entry. */
  spanAt(index: Index): Span | undefined {
    return this.#entries[index - this.#base.index - 1]
  }

  /** Returns the log metadata for a snapshot taken at `index`. */
  describe(index: Index): Omit<LogBase, 'index'> & { readonly index: Index } {
    const term = this.termAt(index)
    const hash = this.hashAt(index)
    assert(term !== undefined && hash !== undefined, `index ${index} must be within the log`)
    const at = this.#configurations.findLast((each) => each.index <= index) as ConfigurationAt
    return { index, term, hash, commands: this.commandsUpTo(index), configuration: at.configuration, configurationIndex: at.index }
  }

  append(entry: Span): void {
    const before = this.lastIndex
    const { index, term } = entry
    if (index !== before + 1) assert(false, `the appended entry ${index} must directly follow the last log index ${before}`)
    if (term !== this.#terms.at(-1)?.term) this.#terms = [...this.#terms, { term, index }].slice(-MAX_TERMS)
    if (isRun(entry)) return this.#appendRun(entry)
    const { data } = entry
    this.#hashes.push(hashAfter(this.hashAt(before) as number, entry))
    this.#sizes.push(this.#bytesUpTo(before) + sizeOf(data))
    this.#commands.push(this.commandsUpTo(before) + commandsIn(data))
    this.#entries.push(entry)
    if (data.kind === 'configuration' || data.kind === 'founding') {
      this.#configurations.push({ index: entry.index, configuration: data.configuration })
    }
    const binding = bindingAfter(this.binding, entry.index, data)
    if (binding !== undefined) this.#bindings.push(binding)
    if (data.kind === 'founding') this.#yieldIndex = undefined
    if (data.kind === 'yield') this.#yieldIndex ??= entry.index
  }

  #appendRun(run: EntryRun): void {
    const before = this.lastIndex
    let hash = this.hashAt(before) as number
    let size = this.#bytesUpTo(before)
    let commands = this.commandsUpTo(before)
    for (let i = 0, count = entryCountOf(run.data); i < count; i++) {
      this.#hashes.push((hash = hashAfterCommand(hash, run, i)))
      this.#sizes.push((size += sizeAt(run.data, i)))
      this.#commands.push(++commands)
      this.#entries.push(run)
    }
  }

  /** Deletes all entries from `index` on. */
  truncate(index: Index): void {
    assert(index > this.#base.index, `index ${index} must be above the log's last pruned index ${this.#base.index}`)
    const keep = index - this.#base.index - 1
    this.#entries.length = keep
    const last = this.#entries.at(-1)
    if (last !== undefined) this.#entries.fill(trim(last, last.index, index - 1), Math.max(0, last.index - this.first))
    this.#hashes.length = keep
    this.#sizes.length = keep
    this.#commands.length = keep
    if (this.#yieldIndex !== undefined && this.#yieldIndex >= index) this.#yieldIndex = undefined
    while ((this.#configurations.at(-1) as ConfigurationAt).index >= index) this.#configurations.pop()
    while (this.binding.index >= index) this.#bindings.pop()
    this.#terms = this.#terms.filter((each) => each.index < index)
  }

  /** Deletes all entries up to and including `index`, which becomes the new base. */
  prune(index: Index): void {
    const count = index - this.#base.index
    if (count <= 0) return
    const base = this.describe(index)
    this.#bytesBelow = this.#bytesUpTo(index)
    if (countDurable(this.configuration) > 0) this.#prunedHashes ??= new PrunedHashes()
    if (this.#prunedHashes !== undefined)
      for (let at = this.#base.index; at < index; at++) this.#prunedHashes.push(this.hashAt(at) as number)
    this.#base = base
    this.#entries.splice(0, count)
    this.#hashes.splice(0, count)
    this.#sizes.splice(0, count)
    this.#commands.splice(0, count)
    const binding = this.bindingAt(index)
    this.#bindings = [binding, ...this.#bindings.filter((each) => each.index > binding.index)]
    const later = this.#configurations.filter((each) => each.index > base.configurationIndex)
    this.#configurations = [{ index: base.configurationIndex, configuration: base.configuration }, ...later]
  }

  /** Discards all entries and restarts the log after `snapshot`. */
  reset(snapshot: SnapshotMeta | undefined): void {
    const { index, term, hash, commands, configuration, configurationIndex } = snapshot ?? EMPTY
    this.#base = { index, term, hash, commands, configuration, configurationIndex }
    this.#entries = []
    this.#hashes = []
    this.#prunedHashes = undefined
    this.#sizes = []
    this.#commands = []
    this.#bytesBelow = 0
    this.#yieldIndex = undefined
    this.#configurations = [{ index: configurationIndex, configuration }]
    this.#bindings = [snapshot === undefined ? UNBOUND : bindingOf(snapshot)]
    this.#terms = snapshot === undefined ? [] : [...(snapshot.terms ?? [{ term, index }])]
  }

  /** Returns the entries in [from, to], none of which may have been pruned. */
  slice(from: Index, to: Index): Entry[] {
    return this.spans(from, to).flatMap(entriesOf)
  }

  /** Like `slice`, but returns each run of consecutive commands as one object instead of expanding it into entries. */
  spans(from: Index, to: Index): Span[] {
    const spans: Span[] = []
    for (let index = from, last = Math.min(to, this.lastIndex); index <= last;) {
      const span = trim(this.spanAt(index) as Span, index, last)
      spans.push(span)
      index = lastIndexOf(span) + 1
    }
    return spans
  }

  /**
   * Returns the index of the last entry to send in a frame that starts at index `from`. The frame holds as many entries
   * as `maxEntries` and `maxBytes` allow, but at least one if any exists.
   */
  frameEnd(from: Index, maxEntries: number, maxBytes: number): Index {
    const limit = this.#bytesUpTo(from - 1) + maxBytes
    const last = Math.min(this.lastIndex, from + maxEntries - 1)
    let low = Math.min(from, last)
    let high = last
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#bytesUpTo(middle) <= limit) low = middle
      else high = middle - 1
    }
    return low
  }

  /**
   * Finds the last position at which this log may still match another log. All that is known about the other log is
   * that its entry at `index` has term `term`. Its earlier entries cannot have a higher term. So the result is the
   * highest position at or below `index` whose term is at most `term`.
   */
  candidateFor(index: Index, term: Term): Cursor {
    let at = Math.min(index, this.lastIndex)
    while (at > this.#base.index && (this.termAt(at) as Term) > term) at--
    return { index: at, term: this.termAt(at) ?? 0 }
  }

  #bytesUpTo(index: Index): number {
    const at = index - this.#base.index - 1
    return at < 0 ? this.#bytesBelow : (this.#sizes[Math.min(at, this.#sizes.length - 1)] ?? this.#bytesBelow)
  }
}
