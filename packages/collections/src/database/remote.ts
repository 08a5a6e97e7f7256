import {
  canonical,
  type CanonicalValue,
  decodeCanonical,
  type Endpoint,
  metricsScope,
  noMetrics,
  type PeerId,
  type StoreId,
} from '@mosaik/core'
import { type GroupStateCopy, readGroupState, type ReadStateOptions } from '@mosaik/raft'
import { storeIdOf } from '../definition.ts'
import { MemoryBudget } from '../host/memory-budget.ts'
import { latin1 } from '../logic/keys/latin1.ts'
import { LENGTHS_BYTES } from '../logic/structures/key-tree.ts'
import { unpackItems } from '../machine/packed-items.ts'
import type { Database } from '../types/database.ts'
import { NodeDatabase } from './database.ts'
import { DatabaseMachine } from './machine/machine.ts'
import { addressOfText, type CollectionAddress } from './machine/slots.ts'
import { type SlotHead, PART_BYTES, partOf } from './machine/snapshot.ts'
import type { OpenedCollection, Question, Selection } from './questions.ts'
import { RemoteLog } from './remote-log.ts'

export interface CopiedCollection extends CollectionAddress {
  readonly id: StoreId
  /** Number of entries in the whole collection. */
  readonly size: number
  /** The selected items, as the snapshot of a standalone collection has them. See `GroupStateCopy.items`. */
  readonly items: Uint8Array
}

export interface DatabaseCopy extends Pick<GroupStateCopy, 'lineage' | 'index'> {
  /** The replicated time, ms. */
  readonly now: number
  readonly collections: readonly CopiedCollection[]
}

/** Reads and writes a database through one of its members, without joining it. The methods reject like `readGroupState`. */
export class RemoteDatabase {
  readonly #endpoint: Endpoint
  readonly #options: ReadStateOptions
  readonly #members: () => readonly PeerId[]

  /** `members` returns the database's present members, which take the writes if `options.member` does not. */
  constructor(endpoint: Endpoint, options: ReadStateOptions, members: () => readonly PeerId[] = () => []) {
    this.#members = members
    this.#endpoint = endpoint
    this.#options = options
  }

  /** Returns the definitions that the member has open: all, or those of one name. */
  async opened(name?: string): Promise<readonly (OpenedCollection & Pick<CopiedCollection, 'id'>)[]> {
    const { items } = await this.#ask({ opened: name ?? null })
    const opened = decodeCanonical(items.subarray(LENGTHS_BYTES)) as unknown as OpenedCollection[]
    return opened.map((each) => ({ ...each, id: storeIdOf(each.name, each.options.version) }))
  }

  /** Copies the selected collections at one version. */
  async copy(selection: Selection): Promise<DatabaseCopy> {
    const { lineage, index, items } = await this.#ask(selection)
    const machine = new DatabaseMachine()
    const shared = machine.receiver()
    const heads: { readonly head: SlotHead; readonly start: number }[] = []
    // Remove the part number from each key (see `machine/snapshot.ts`), and compact the items within the same buffer.
    const target = Buffer.from(items.buffer, items.byteOffset, items.length)
    let end = 0
    for (const [key, value] of unpackItems(items)) {
      const part = partOf(key)
      if (part === 0) shared.add([[key, value]])
      else if (part % 2 === 1) heads.push({ head: decodeCanonical(Uint8Array.from(value)) as SlotHead, start: end })
      else {
        end = target.writeUInt32BE(value.length, target.writeUInt32BE(key.length - PART_BYTES, end))
        end += target.copy(target, end, key.byteOffset - items.byteOffset + PART_BYTES, value.byteOffset - items.byteOffset + value.length)
      }
    }
    shared.commit()
    const collections = heads.map(({ head, start }, i) => {
      const address = addressOfText(latin1(head[0]))
      return {
        ...address,
        id: storeIdOf(address.name, address.version),
        size: head[3],
        items: items.subarray(start, heads[i + 1]?.start ?? end),
      }
    })
    return { lineage, index, now: machine.time.now, collections }
  }

  /** Returns a database whose handles read a fixed copy of the selection, and write through the member. It supports no leases. */
  async open(name: string, selection: Selection): Promise<Database> {
    const endpoint = this.#endpoint
    const copy = await this.#ask(selection)
    const memory = new MemoryBudget({ total: Infinity, heap: Infinity }, endpoint.logger, metricsScope(noMetrics), {})
    return new NodeDatabase(
      name,
      {},
      { endpoint, memory, openLog: (machine) => new RemoteLog(endpoint, this.#options, this.#members, copy, machine) },
    )
  }

  #ask(question: Question): Promise<GroupStateCopy> {
    return readGroupState(this.#endpoint, { ...this.#options, question: canonical(question as CanonicalValue) })
  }
}
