import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/**
 * Maximum number of content stamps that one command records as seen; further ones are skipped. A content stamp is a
 * hash that identifies an entry whose write is unknown. It is recorded when the entry is removed. Each one takes a
 * whole range in the `Coverage` (the set of seen writes), which holds at most this many ranges.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Records the metadata that later merges need, while a command is applied. Each entry that the command writes gets a
 * *stamp*, the id of that write. The stamps of removed entries are added to the *coverage*, the set of writes that this
 * state has seen. Entries written outside a `begin`/`end` pair get `NO_STAMP`.
 */
export class Stamper {
  /** The table that packs and unpacks the write ids (stamps) stored in the current state. */
  table: StampTable = new StampTable()
  /**
   * The set of writes that this state has seen. The current command is added to it. Undefined if that command has no
   * write id, or was refused.
   */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /**
   * The client session of the write most recently recorded as seen. It is kept to avoid recording the same write twice
   * in a row. Undefined until the current command itself has been recorded.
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
   * Marks the current command as refused, so that it is not recorded as a write that this state has seen. If another
   * lineage has accepted the same write, a later merge will then keep that write. Always returns false.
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
   * stored the entry; that write is recorded as seen.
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
