import type { CommandsData, PieceData } from '../../logic/entry.ts'
import { CoverageSet } from '../../logic/lineage/coverage.ts'
import type { StampRange } from '../../logic/lineage/coverage.ts'
import type { PreparedMerge, StateMerging, Steps } from '../../merging.ts'
import { decodeCoverage, encodeCoverage } from '../../wire/annex.ts'
import type { AnnexView, ReceivedAnnex, Records } from '../../wire/annex.ts'

/**
 * Maximum number of partly received contributions. The first piece of a further one is ignored, and its sender retries.
 */
const MAX_STAGED = 16
/** Number of merged contributions whose ids are remembered. An older one would be merged again, which is harmless. */
const MAX_MERGED = 64

interface Pieces {
  readonly coverage: Uint8Array[]
  readonly entries: Uint8Array[]
}

/**
 * The part of a member's replicated state that merges need: the coverage (the set of writes that the state includes)
 * and, if the machine merges states, the pieces of partly received contributions. All members with stamps hold the same
 * data at the same index.
 */
export class StateMerger {
  /**
   * The writes that the state includes. Empty while a machine that merges states has no stamps. For any other machine,
   * older commands may be missing.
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

  /** Whether the state holds merged writes, which are in no log entry. */
  get hasMerged(): boolean {
    return this.#merged.length > 0
  }

  /** Ids of the partly received contributions. */
  get stagedIds(): Iterable<string> {
    return this.#staged.keys()
  }

  isMerged(id: string): boolean {
    return this.#merged.includes(id)
  }

  /** Returns how many pieces of a contribution have arrived. */
  piecesOf(id: string): number {
    const pieces = this.#staged.get(id)
    return pieces === undefined ? 0 : pieces.coverage.length + pieces.entries.length
  }

  /**
   * Whether a command must be skipped because a merge has already brought its effect. Nothing is skipped before the
   * first merge, so that members of all versions apply the same commands.
   */
  skips(session: string, number: number): boolean {
    return this.#merged.length > 0 && this.coverage.has(session, number)
  }

  /** Whether this state includes a batch, by applying or by merging it. */
  covers(data: CommandsData): boolean {
    const { session, number } = data.caller ?? data
    return this.coverage.has(session, number)
  }

  /** Derives stamps for all entries from their content, and clears the coverage and all contributions. */
  *beginStamps(): Steps<void> {
    if (this.#merging === undefined) return
    yield* this.#merging.restamp()
    this.restore({ coverage: [], stamps: [], staged: [], merged: [] })
  }

  /** Whether `piece` is the next piece of its contribution. Any other piece is a duplicate, or follows a lost one. */
  expects({ session: id, number }: PieceData): boolean {
    if (this.isMerged(id) || number !== this.piecesOf(id)) return false
    return number > 0 || this.#staged.size < MAX_STAGED
  }

  /** Stores an expected piece. A `drop` or `end` piece discards the contribution's stored pieces. */
  stage({ session: id, part, record }: PieceData): void {
    if (part === 'drop' || part === 'end') return void this.#staged.delete(id)
    const pieces = this.#staged.get(id) ?? { coverage: [], entries: [] }
    pieces[part].push(record)
    this.#staged.set(id, pieces)
  }

  /** Merges the pieces of a contribution. The state changes in the last step. */
  *mergeStaged(id: string): Steps<void> {
    yield* this.merge(id, this.#staged.get(id) ?? { coverage: [], entries: [] })
    this.#staged.delete(id)
  }

  /** Merges another state into this one. The state changes in the last step. */
  *merge(id: string, records: Records): Steps<void> {
    const { prepared, merged } = yield* this.#prepare(records)
    prepared.commit()
    this.coverage = merged
    this.#merged = [...this.#merged, id].slice(-MAX_MERGED)
  }

  /** Returns whether merging another state would change this one, or its coverage. */
  *isChangedBy(records: Records): Steps<boolean> {
    if (this.coverage.countMissing(yield* rangesOf(records)) > 0) return true
    return (yield* this.#prepare(records)).prepared.isChanged
  }

  /** Returns an immutable view of the current state, in the form of a contribution. */
  records(): Records {
    return { coverage: encodeCoverage(this.coverage.ranges()), entries: this.#machine.records() }
  }

  abridge(record: Uint8Array): Uint8Array {
    return this.#machine.abridge(record)
  }

  /** Returns an immutable view for a snapshot's annex, or undefined if the annex would be empty. */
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

  /** The machine's merge methods. Only members with stamps use this, and their machines have them. */
  get #machine(): StateMerging<unknown, unknown> {
    return this.#merging as StateMerging<unknown, unknown>
  }

  *#prepare(records: Records): Steps<{ readonly prepared: PreparedMerge; readonly merged: CoverageSet }> {
    const incoming = yield* rangesOf(records)
    const theirs = new CoverageSet(incoming)
    yield
    // A dry run continues while later commands are applied, so the machine gets a copy of the coverage that matches its
    // copy of the state.
    const own = this.coverage.ranges()
    const [ours, merged] = [new CoverageSet(own), new CoverageSet([...own, ...incoming])]
    return { prepared: yield* this.#machine.merge(records.entries, { ours, theirs, merged }), merged }
  }
}

/** Decodes the coverage of a contribution. A malformed record is skipped, in the same way on every member. */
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
