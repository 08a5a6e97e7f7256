import type { Coverage, Steps } from '@mosaik/raft/internal'
import { eachInSteps } from '../steps.ts'
import type { StampedTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable, type WriteId } from './stamp-table.ts'

/**
 * Maximum number of content stamps that one command records when it removes entries. Further ones are skipped. A
 * content stamp is a hash of an entry. It serves as the entry's id if the write that stored the entry is unknown.
 *
 * Recording more would be useless:
 * 1. A command records the ids of the entries that it removes in a `Coverage`, the set of writes that this state has
 *    seen.
 * 2. That set stores ids as ranges, and holds at most 65 536 ranges.
 * 3. Hashes are not consecutive, so each content stamp takes up a whole range.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Records which writes have stored and removed a collection's entries, so that the state can later be merged with
 * another one. While a command is applied, this class records two things:
 *
 * - Each entry that the command writes gets a *stamp*, the id of that write.
 * - If the command removes an entry, that entry's stamp is added to the set of writes that this state has seen (the
 *   *coverage*).
 *
 * The second record matters when the other state in a merge still has the entry. Its stamp in the coverage shows that
 * the entry was removed here, and is not a new one.
 *
 * Call `begin` before each command and `end` after it. Entries that are written at any other time get `NO_STAMP`.
 */
export class Stamper {
  /**
   * The table that packs a stamp into a single number, and unpacks it again. A stamp is the id of the write that stored
   * an entry. The collection's current state holds its stamps in this packed form.
   */
  table: StampTable = new StampTable()
  /**
   * The set of writes that the collection's state has seen, to which the command being applied must be added.
   *
   * Undefined if there is nothing to add: between commands, and for a command that has no write id or was refused.
   */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /**
   * The client session of the write that was last added to `#coverage`, the set of writes that this state has seen.
   * `#coveredNumber` holds that write's sequence number. The two fields avoid adding the same write twice in a row.
   *
   * Undefined from the start of each command until that command has been added to the set.
   */
  #coveredSession: string | undefined
  #coveredNumber = 0
  #contentStamps = 0
  /** See `CollectionCommand.ordinal`. */
  ordinal = 0

  begin(session: string, number: number, coverage: Coverage | undefined, ordinal: number = 0): void {
    this.ordinal = ordinal
    this.#coverage = coverage
    this.#session = session
    this.#number = number
    this.#coveredSession = undefined
    this.#contentStamps = 0
  }

  end(): void {
    this.#coverCommand()
    this.#coverage = undefined
  }

  /**
   * Marks the current command as refused, and returns false. A refused command is not added to the set of writes that
   * the collection has seen.
   *
   * Adding it could lose data when two lineages merge:
   * 1. The other lineage has accepted the same write, and has stored an entry.
   * 2. The merge finds that this lineage has seen the write, but does not have the entry.
   * 3. The merge concludes that this lineage has removed the entry, and wrongly drops it.
   */
  refuse(): false {
    this.#coverage = undefined
    return false
  }

  /** The id of the command that is being applied. Undefined if the state has no stamps. */
  get write(): WriteId | undefined {
    return this.#coverage === undefined ? undefined : { session: this.#session, number: this.#number }
  }

  stamp(isPlain: boolean, offset: number = 0): PackedStamp {
    return this.#coverage === undefined ? NO_STAMP : this.table.pack(this.#session, this.#number, offset, isPlain)
  }

  /**
   * Records that an entry was removed or overwritten, so that later merges do not restore it.
   *
   * `packed` is the id of the write that stored the entry. That id is added to the set of writes that this state has
   * seen. Another lineage may still have the entry. A merge then finds that this state has seen the write but lacks the
   * entry, and concludes that the entry was removed here.
   */
  drop(packed: PackedStamp): void {
    if (this.#coverage === undefined || packed === NO_STAMP) return
    if (packed < 0 && ++this.#contentStamps > MAX_CONTENT_STAMPS) return
    this.dropWrite(this.table.unpack(packed))
  }

  /** Like `drop`, for a stamp that is not packed. */
  dropWrite({ session, number }: WriteId): void {
    this.#coverCommand()
    if (number !== this.#coveredNumber || session !== this.#coveredSession) this.#cover(session, number)
  }

  *dropAll(leaves: Iterable<StampColumns>): Steps<void> {
    if (this.#coverage === undefined) return
    const drop = ({ stamps }: StampColumns): void => {
      for (let i = 0; i < stamps.length; i++) this.drop(stamps[i] as PackedStamp)
    }
    yield* eachInSteps(leaves, drop, ({ stamps }) => stamps.length)
  }

  /**
   * Writes an entry to the tree, and records the id of the current write with it (its stamp). Returns the previous
   * value. `isPlain` is true if the write does not depend on the previous value.
   */
  set<V>(tree: StampedTree<V>, key: string, value: V, isPlain: boolean = true): V | undefined {
    const previous = tree.set(key, value, this.stamp(isPlain))
    this.drop(tree.droppedStamp)
    return previous
  }

  /** Removes an entry. Returns its value. */
  delete<V>(tree: StampedTree<V>, key: string): V | undefined {
    const previous = tree.delete(key)
    this.drop(tree.droppedStamp)
    return previous
  }

  #coverCommand(): void {
    if (this.#coveredSession === undefined) this.#cover(this.#session, this.#number)
  }

  #cover(session: string, number: number): void {
    this.#coveredSession = session
    this.#coveredNumber = number
    this.#coverage?.add(session, number)
  }
}
