import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/**
 * Maximum number of content stamps that one command adds to the `Coverage` (the set of writes that this state has
 * seen). Further ones are skipped.
 *
 * A content stamp is a hash that identifies an entry when the write that stored it is unknown. It is added to the set
 * when the entry is removed. The set is stored as at most this many ranges, and each content stamp takes up a whole
 * range.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Records, while a command is applied, the metadata that later merges need.
 *
 * Each entry that the command writes gets a *stamp*, the id of that write. When the command removes an entry, that
 * entry's stamp is added to the *coverage*, the set of writes that this state has seen. Entries written outside a
 * `begin`/`end` pair get `NO_STAMP`.
 */
export class Stamper {
  /** The table that packs and unpacks the write ids (stamps) stored in the current state. */
  table: StampTable = new StampTable()
  /**
   * The set of writes that the collection's state has seen. The command that is being applied gets added to this set.
   * Undefined if that command has no write id, or was refused.
   */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /**
   * The client session of the write that was last added to `#coverage`, the set of writes that this state has seen. It
   * is remembered to avoid adding the same write twice in a row. Undefined until the current command's own write has
   * been added.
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
   * Marks the current command as refused, so that it is not recorded among the writes that this state has seen. Another
   * lineage may have accepted the same write. If it were recorded as seen, a later merge would treat its entry as
   * removed and drop it. Always returns false.
   */
  refuse(): false {
    this.#coverage = undefined
    return false
  }

  stamp(isPlain: boolean, offset: number = 0): PackedStamp {
    return this.#coverage === undefined ? NO_STAMP : this.table.pack(this.#session, this.#number, offset, isPlain)
  }

  /**
   * Stops later merges from restoring an entry that was removed or overwritten. `packed` is the id of the write that
   * stored the entry. That id is added to the set of writes that this state already includes, so a merge does not treat
   * the entry as new.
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

  /** Writes an entry to the tree, stamped with the id of the current write. Returns the previous value. */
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
