import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/**
 * Most content stamps that one command adds to the coverage. Each takes its own range, and a coverage keeps no more
 * ranges than this.
 */
const MAX_CONTENT_STAMPS = 65_536

/**
 * Stamps the entries that a command writes, and adds the stamps of the entries that it removes to the coverage, the set
 * of writes that this state has seen. Outside `begin` and `end` it returns `NO_STAMP`.
 */
export class Stamper {
  /** Table of the current state's stamps. */
  table: StampTable = new StampTable()
  /** The coverage to add to. Undefined for a command without a stamp, and after `refuse`. */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /** Session of the stamp last added to the coverage. Undefined until the command has added its own. */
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
   * Keeps a refused command's stamp out of the coverage, since another lineage may have accepted the same write.
   * Returns false.
   */
  refuse(): false {
    this.#coverage = undefined
    return false
  }

  stamp(isPlain: boolean, offset: number = 0): PackedStamp {
    return this.#coverage === undefined ? NO_STAMP : this.table.pack(this.#session, this.#number, offset, isPlain)
  }

  /** Adds the stamp of a removed or overwritten entry to the coverage. */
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

  /** Writes an entry. Returns the previous value. */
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
