import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/**
 * Maximum number of content stamps that one command records when it removes entries. Further ones are skipped.
 *
 * A content stamp is a hash that identifies an entry when the write that stored it is unknown. When such an entry is
 * removed, its stamp is added to the `Coverage`: the set of writes that this state has seen.
 *
 * That set holds at most 65 536 ranges of ids, and each content stamp takes up a whole range. It therefore could not
 * keep more stamps than this.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Records the metadata that a later merge of two states needs, while a command is being applied:
 *
 * - Each entry that the command writes gets a *stamp*, the id of that write.
 * - The stamp of each entry that the command removes is added to the *coverage*, the set of writes that this state has
 *   seen. A merge can then tell that the entry was removed here, and is not new.
 *
 * Call `begin` before each command and `end` after it. Entries that are written at any other time get `NO_STAMP`.
 */
export class Stamper {
  /**
   * The table that converts between a stamp (the id of the write that stored an entry) and the single number in which
   * the current state stores that stamp.
   */
  table: StampTable = new StampTable()
  /**
   * The set of writes that the collection's state has seen. The field is set only while a command is applied, so that
   * the command can be added to the set. It is undefined if that command has no write id or was refused, since such a
   * command must not be recorded.
   */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /**
   * The id of the write that was last added to `#coverage`, the set of writes that this state has seen. This field
   * holds the write's client session, and `#coveredNumber` holds its number. They are kept to avoid adding the same
   * write twice in a row.
   *
   * Each command resets this field to undefined. It stays undefined until that command's own id has been added.
   */
  #coveredSession: string | undefined
  #coveredNumber = 0
  #contentStamps = 0

  begin(session: string, number: number, coverage: Coverage): void {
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
   * this state has seen.
   *
   * This matters because another lineage may have accepted the same write. A merge treats an entry as removed if this
   * state has seen its write but does not have the entry. Recording the refused write would therefore make a merge drop
   * the other lineage's entry.
   */
  refuse(): false {
    this.#coverage = undefined
    return false
  }

  stamp(isPlain: boolean, offset: number = 0): PackedStamp {
    return this.#coverage === undefined ? NO_STAMP : this.table.pack(this.#session, this.#number, offset, isPlain)
  }

  /**
   * Records that an entry was removed or overwritten, so that later merges do not restore it. `packed` is the id of the
   * write that stored the entry. That id is added to the set of writes that this state has seen. If another lineage
   * still has the entry, a merge then knows that it is not new, but was removed here.
   */
  drop(packed: PackedStamp): void {
    if (this.#coverage === undefined || packed === NO_STAMP) return
    if (packed < 0 && ++this.#contentStamps > MAX_CONTENT_STAMPS) return
    this.#coverCommand()
    const { session, number } = this.table.unpack(packed)
    if (number !== this.#coveredNumber || session !== this.#coveredSession) this.#cover(session, number)
  }

  dropAll(leaves: Iterable<StampColumns>): void {
    if (this.#coverage === undefined) return
    for (const { stamps } of leaves) for (let i = 0; i < stamps.length; i++) this.drop(stamps[i] as PackedStamp)
  }

  /**
   * Writes an entry to the tree, and records the id of the current write with it (its stamp). Returns the previous
   * value. `isPlain` is true if the write does not depend on the previous value.
   */
  set<V>(tree: KeyTree<V>, key: string, value: V, isPlain: boolean = true): V | undefined {
    const previous = tree.set(key, value, this.stamp(isPlain))
    this.drop(tree.droppedStamp)
    return previous
  }

  /** Removes an entry. Returns its value. */
  delete<V>(tree: KeyTree<V>, key: string): V | undefined {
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
