import type { Coverage } from '@mosaik/raft'
import type { KeyTree } from '../structures/key-tree.ts'
import { NO_STAMP, type PackedStamp, type StampColumns, StampTable } from './stamp-table.ts'

/** Content stamps that one command covers at most. Each takes a range of its own, and a coverage keeps no more ranges. */
const MAX_CONTENT_STAMPS = 65_536

/** Stamps the entries that a command writes, and covers what it removes. Outside `begin` and `end` it hands out `NO_STAMP`. */
export class Stamper {
  /** Table of the current state's stamps. */
  table: StampTable = new StampTable()
  /** Undefined for a command without a stamp, and once the command is refused. */
  #coverage: Coverage | undefined
  #session = ''
  #number = 0
  /** Stamp that the command covered last. The session is undefined until it covers its own. */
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

  /** Leaves the command's stamp uncovered, since another lineage may have accepted the write. Returns false. */
  refuse(): false {
    this.#coverage = undefined
    return false
  }

  stamp(isPlain: boolean, offset: number = 0): PackedStamp {
    return this.#coverage === undefined ? NO_STAMP : this.table.pack(this.#session, this.#number, offset, isPlain)
  }

  /** Covers the stamp of an entry that the command removes or overwrites. */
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
