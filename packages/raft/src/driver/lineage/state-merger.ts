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
 * Maximum number of completed merges whose ids are remembered. If another lineage's state arrives again after its id
 * was forgotten, that state is merged a second time, which is harmless.
 */
const MAX_MERGED = 64

interface Pieces {
  readonly coverage: Uint8Array[]
  readonly entries: Uint8Array[]
}

/**
 * Holds the replicated data that a member needs to merge the states of two lineages (histories of the group):
 *
 * - `coverage`, the set of writes that the member's state includes;
 * - the parts of other lineages' states that have arrived so far, if the state machine can merge states.
 *
 * At a given log index, this data is identical on all members that track write ids (stamps).
 */
export class StateMerger {
  /**
   * The set of writes that the state includes. It can be incomplete. For a state machine that merges states, it stays
   * empty until the member starts to track write ids (stamps). For any other state machine, it may lack older commands.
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
   * Whether to skip a command because its write is already in the state, added by a merge with another lineage's state.
   * Before the first such merge nothing is skipped, so that this member applies the same commands as members on older
   * releases.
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
   * Starts recording a stamp for each write: an id that is needed to merge the states of two lineages. Values that are
   * already in the state get a stamp derived from their content. All other data kept for merges is cleared.
   */
  *beginStamps(): Steps<void> {
    if (this.#merging === undefined) return
    yield* this.#merging.restamp()
    this.restore({ coverage: [], stamps: [], staged: [], merged: [] })
  }

  /**
   * Whether `piece` is the next expected part of a state that is arriving from another lineage to be merged. Parts are
   * numbered consecutively. Any other number means a duplicate, or that an earlier part was lost.
   */
  expects({ session: id, number }: PieceData): boolean {
    if (this.isMerged(id) || number !== this.piecesOf(id)) return false
    return number > 0 || this.#staged.size < MAX_STAGED
  }

  /**
   * Stores the next part of a state that another lineage is sending for a merge. A `drop` or `end` part is not stored:
   * it closes the transfer, and discards the parts received so far.
   */
  stage({ session: id, part, record }: PieceData): void {
    if (part === 'drop' || part === 'end') return void this.#staged.delete(id)
    const pieces = this.#staged.get(id) ?? { coverage: [], entries: [] }
    pieces[part].push(record)
    this.#staged.set(id, pieces)
  }

  /**
   * Merges a state from another lineage into the local state, once all of its parts have arrived. The local state
   * changes only in the generator's last step.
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

  /**
   * Returns whether merging the state in `records` would change anything here: either this state's content, or its
   * record of which writes it has seen.
   */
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
   * Returns an immutable view of the data that merges need, such as write ids and partly received states. This data is
   * saved with each snapshot, in a separate part called the annex. Returns undefined if there is no such data.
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
   * The state machine's merge methods. The cast is safe because this getter is used only when the state records which
   * command made each write (stamps). Only a machine with merge methods has such a state.
   */
  get #machine(): StateMerging<unknown, unknown> {
    return this.#merging as StateMerging<unknown, unknown>
  }

  *#prepare(records: Records): Steps<{ readonly prepared: PreparedMerge; readonly merged: CoverageSet }> {
    const incoming = yield* rangesOf(records)
    const theirs = new CoverageSet(incoming)
    yield
    // Copy `coverage`, the set of writes that the state includes, at the same moment as the state machine copies its
    // state. The two copies must match, and new commands keep changing the originals if this code runs in the
    // background.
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
