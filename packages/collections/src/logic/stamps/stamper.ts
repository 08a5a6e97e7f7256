import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/**
 * Maximum number of content stamps that one command records when it removes entries. Further ones are skipped.
 *
 * An entry is normally identified by the id of the write that stored it. If that write is unknown, a hash of the entry
 * (a content stamp) serves as the id. When a command removes an entry, it adds the entry's id to the set of writes that
 * this state has seen (`Coverage`).
 *
 * That set stores ids as ranges, and holds at most 65 536 ranges. Hashes are not consecutive, so each needs a range of
 * its own. The set could therefore not keep more content stamps than this.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Records which commands have written and removed a collection's entries. A later merge of two states needs that
 * information. While a command is applied, this class records two things:
 *
 * - Each entry that the command writes gets a *stamp*, the id of that write.
 * - For each entry that the command removes, the entry's stamp is added to the set of writes that this state has seen
 *   (the *coverage*). If the other state in a merge still has that entry, the merge can tell that it was removed here,
 *   and is not new.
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
   * The set of writes that the collection's state has seen. The field holds the set only while a command is being
   * applied, so that the command can be added to it.
   *
   * A command that has no write id, or that was refused, must not be added. For such a command, the field is undefined.
   */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /**
   * The client session of the write that was last added to `#coverage`, the set of writes that this state has seen.
   * `#coveredNumber` holds that write's sequence number. The two fields avoid adding the same write twice in a row.
   *
   * This field is reset to undefined at the start of each command, and stays undefined until that command has been
   * added to the set.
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
   * Marks the current command as refused, and returns false. The collection keeps a set of the writes that it has seen,
   * and a refused command is left out of that set.
   *
   * This matters when two lineages merge, because the other lineage may have accepted the same write and stored an
   * entry. If the write were in the set, the merge would find a write that was seen here but has no entry here. It
   * would conclude that the entry had been removed, and wrongly drop it.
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
