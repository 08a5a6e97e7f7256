import type { CommandsData, PieceData } from '../../logic/entry.ts'
import { CoverageSet } from '../../logic/lineage/coverage.ts'
import type { StampRange } from '../../logic/lineage/coverage.ts'
import type { PreparedMerge, StateMerging, Steps } from '../../merging.ts'
import { decodeCoverage, encodeCoverage } from '../../wire/annex.ts'
import type { AnnexView, ReceivedAnnex, Records } from '../../wire/annex.ts'

/**
 * Maximum number of states from other lineages that a group can receive at the same time. At the limit, the group
 * ignores the start of any further state, and its sender retries.
 */
const MAX_STAGED = 16
/**
 * Maximum number of completed merges whose ids are remembered. If a state with a forgotten id is sent again, it is
 * merged again, which is harmless.
 */
const MAX_MERGED = 64

interface Pieces {
  readonly coverage: Uint8Array[]
  readonly entries: Uint8Array[]
}

/**
 * The part of a member's replicated state that merges need. It holds the *coverage*: the set of writes that the state
 * includes. If the state machine can merge states, it also holds the pieces received so far of other lineages' states.
 * At a given log index, this data is identical on all members that track stamps (write ids).
 */
export class StateMerger {
  /**
   * The set of writes that the state includes. If the state machine merges states, the set stays empty until stamps
   * (write ids) are being tracked. If the machine does not merge states, the set may lack older commands.
   */
  coverage: CoverageSet = new CoverageSet()
  readonly #merging: StateMerging<unknown, unknown> | undefined
  #hasStamps = false
  #staged = new Map<string, Pieces>()
  #merged: readonly string[] = []

  constructor(merging: StateMerging<unknown, unknown> | undefined) {
    this.#merging = merging
  }

  get mergesStates(): boolean {
    return this.#merging !== undefined
  }

  get hasStamps(): boolean {
    return this.#hasStamps
  }

  /**
   * Whether another lineage's state has been merged into this one. The state then holds writes that appear in no log
   * entry.
   */
  get hasMerged(): boolean {
    return this.#merged.length > 0
  }

  /** Ids of the states from other lineages that have partly arrived. */
  get stagedIds(): Iterable<string> {
    return this.#staged.keys()
  }

  isMerged(id: string): boolean {
    return this.#merged.includes(id)
  }

  /** Returns how many pieces of a state from another lineage have arrived so far, given that state's id. */
  piecesOf(id: string): number {
    const pieces = this.#staged.get(id)
    return pieces === undefined ? 0 : pieces.coverage.length + pieces.entries.length
  }

  /**
   * Whether to skip a command because a merge of states has already added its write. Nothing is skipped before the
   * first such merge. Members on older releases therefore apply the same commands as this one.
   */
  skips(session: string, number: number): boolean {
    return this.#merged.length > 0 && this.coverage.has(session, number)
  }

  /**
   * Whether this state already includes a batch of commands, either because it was applied or because a merge added its
   * writes.
   */
  covers(data: CommandsData): boolean {
    const { session, number } = data.caller ?? data
    return this.coverage.has(session, number)
  }

  /**
   * Starts tracking stamps (the write ids that merges need). Gives each value that is already in the state a stamp
   * derived from its content, and clears all other merge data.
   */
  *beginStamps(): Steps<void> {
    if (this.#merging === undefined) return
    yield* this.#merging.restamp()
    this.restore({ coverage: [], stamps: [], staged: [], merged: [] })
  }

  /**
   * Whether `piece` is the next expected part of an incoming state. A piece with any other number is a duplicate, or
   * follows a lost piece.
   */
  expects({ session: id, number }: PieceData): boolean {
    if (this.isMerged(id) || number !== this.piecesOf(id)) return false
    return number > 0 || this.#staged.size < MAX_STAGED
  }

  /**
   * Stores the next piece of a state that is arriving from another lineage. A piece of type `drop` or `end` closes the
   * transfer, and discards the pieces stored for that state.
   */
  stage({ session: id, part, record }: PieceData): void {
    if (part === 'drop' || part === 'end') return void this.#staged.delete(id)
    const pieces = this.#staged.get(id) ?? { coverage: [], entries: [] }
    pieces[part].push(record)
    this.#staged.set(id, pieces)
  }

  /**
   * Merges an incoming state whose pieces have all arrived. The local state changes only in the generator's last step.
   */
  *mergeStaged(id: string): Steps<void> {
    yield* this.merge(id, this.#staged.get(id) ?? { coverage: [], entries: [] })
    this.#staged.delete(id)
  }

  /** Merges another state into this one. This state changes only in the generator's last step. */
  *merge(id: string, records: Records): Steps<void> {
    const { prepared, merged } = yield* this.#prepare(records)
    prepared.commit()
    this.coverage = merged
    this.#merged = [...this.#merged, id].slice(-MAX_MERGED)
  }

  /** Returns whether merging another state would change this state, or add to the set of writes that it includes. */
  *isChangedBy(records: Records): Steps<boolean> {
    if (this.coverage.countMissing(yield* rangesOf(records)) > 0) return true
    return (yield* this.#prepare(records)).prepared.isChanged
  }

  /** Returns an immutable view of the current state, encoded as records for merging into another lineage. */
  records(): Records {
    return { coverage: encodeCoverage(this.coverage.ranges()), entries: this.#machine.records() }
  }

  abridge(record: Uint8Array): Uint8Array {
    return this.#machine.abridge(record)
  }

  /**
   * Returns an immutable view of the merge data, which is saved with a snapshot as its annex. Returns undefined if
   * there is no such data.
   */
  view(): AnnexView | undefined {
    const coverage = this.coverage.ranges()
    if (!this.#hasStamps && coverage.length === 0) return undefined
    const staged = [...this.#staged].map(([id, pieces]) => ({ id, coverage: [...pieces.coverage], entries: [...pieces.entries] }))
    return { coverage, stamps: this.#hasStamps ? this.#machine.stamps() : undefined, staged, merged: this.#merged }
  }

  restore(annex: ReceivedAnnex | undefined): void {
    this.#hasStamps = this.#merging !== undefined && annex?.stamps !== undefined
    const { coverage = [], staged = [], merged = [] } = (this.mergesStates && !this.#hasStamps ? undefined : annex) ?? {}
    this.coverage = new CoverageSet(coverage)
    this.#staged = new Map(staged.map((each) => [each.id, { coverage: [...each.coverage], entries: [...each.entries] }]))
    this.#merged = merged
  }

  /**
   * The state machine's merge methods. The cast is safe: this is only used when the state has stamps (write ids), which
   * requires a machine with these methods.
   */
  get #machine(): StateMerging<unknown, unknown> {
    return this.#merging as StateMerging<unknown, unknown>
  }

  *#prepare(records: Records): Steps<{ readonly prepared: PreparedMerge; readonly merged: CoverageSet }> {
    const incoming = yield* rangesOf(records)
    const theirs = new CoverageSet(incoming)
    yield
    // Copy the coverage (the set of included writes) at the same moment as the state machine copies its state. This
    // code may run in the background, while new commands keep changing the original.
    const own = this.coverage.ranges()
    const [ours, merged] = [new CoverageSet(own), new CoverageSet([...own, ...incoming])]
    return { prepared: yield* this.#machine.merge(records.entries, { ours, theirs, merged }), merged }
  }
}

/**
 * Decodes the set of writes that an incoming state includes. A malformed record is skipped, in the same way on every
 * member.
 */
function* rangesOf({ coverage }: Records): Steps<StampRange[]> {
  const ranges: StampRange[] = []
  for (const record of coverage) {
    if (ranges.length > 0) yield
    try {
      ranges.push(...decodeCoverage(record))
    } catch {
      continue
    }
  }
  return ranges
}
