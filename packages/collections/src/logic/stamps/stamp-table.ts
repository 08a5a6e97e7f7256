/** Identifies a write by its caller's client session and its sequence number in that session. */
export interface WriteId {
  readonly session: string
  readonly number: number
}

/**
 * A *stamp* records which write stored an entry. Merges need it when only one of the two lineages has the entry. The
 * stamp then shows whether the entry is new, or was removed by the other lineage.
 */
export interface EntryStamp extends WriteId {
  /** For a Vec, the element's position among the values added by the same command. Always 0 in other collections. */
  readonly offset: number
  /**
   * True if the write was unconditional (it did not depend on the previous value). Such a write wins a merge conflict.
   */
  readonly isPlain: boolean
}

/**
 * An `EntryStamp` packed into one JavaScript number. Only the `StampTable` that packed it can unpack it, so it is never
 * sent to another member.
 */
export type PackedStamp = number

/** The stamps (ids of the writes that stored the entries) of one tree leaf, in the order of its entries. */
export interface StampColumns {
  readonly stamps: readonly PackedStamp[]
  /** For each element, the id of the write that last swapped it. Undefined if no element of the leaf was swapped. */
  readonly swaps?: readonly PackedStamp[] | undefined
}

export const NO_STAMP: PackedStamp = 0
/**
 * Placeholder session id for an entry that was stored by an unknown write. An entry's stamp is normally the id of the
 * write that stored it. A stamp with this session id is a *content stamp*: it identifies the entry by a hash of its key
 * and value instead.
 */
export const CONTENT_SESSION = '='

/**
 * Number of bits that two fields share in a packed stamp (a write's id, encoded as one number). The fields are the low
 * bits of the write's sequence number, and the element's position within the write.
 */
const LOW_BITS = 28
const BLOCK_RANGE = 2 ** (LOW_BITS + 1)
/** Maximum value of `EntryStamp.offset`, an element's position within its command. No command can hold more values. */
export const MAX_OFFSET: number = 2 ** LOW_BITS - 1
/**
 * Number of unused blocks that a `StampTable` may hold without needing compaction, however small the collection is. A
 * block is a range of sequence numbers of one client session.
 */
const SPARE_BLOCKS = 1_024
/**
 * Number of collection entries that allow a `StampTable` one extra unused `Block` before it needs compaction.
 * Compaction scans all entries, so this allowance lets large collections compact less often.
 */
const ENTRIES_PER_SPARE_BLOCK = 256

/**
 * A range of consecutive sequence numbers of one client session. Blocks let a stamp (a write's id: its session and
 * sequence number) fit into one number. That number holds only the block's id and the low bits of the sequence number.
 */
interface Block {
  readonly id: number
  readonly session: string
  readonly firstNumber: number
  readonly offsetBits: number
}

const NO_BLOCK: Block = { id: 0, session: '', firstNumber: 0, offsetBits: 0 }

export function packContent(number: number): PackedStamp {
  return -1 - number
}

/**
 * Packs stamps into JavaScript numbers, so that each takes only 8 bytes. A stamp identifies the write that stored a
 * collection entry. Equal stamps are packed into equal numbers.
 *
 * If that write is unknown, the stamp is a hash of the entry's content, and is packed as a negative number. Any other
 * stamp is packed as:
 * - 24 bits for the id of a `Block` (a range of sequence numbers of one client session);
 * - 28 bits shared by the low part of the write's sequence number and the entry's offset within the write;
 * - one bit for `isPlain`.
 *
 * A table only grows, so snapshots and merges can share it without copying. `compact` returns a new, smaller table.
 */
export class StampTable {
  readonly #blocks: (Block | undefined)[] = [NO_BLOCK]
  readonly #byName = new Map<string, Block>()
  /** The most recently used `Block` of each client session, cached to speed up `pack`. */
  readonly #recent = new Map<string, Block>()
  /** The id at which the search for a free block id starts. All lower ids are in use. */
  #nextId = 1
  #maxBlocks = SPARE_BLOCKS

  get needsCompaction(): boolean {
    return this.#byName.size > this.#maxBlocks
  }

  pack(session: string, number: number, offset: number, isPlain: boolean): PackedStamp {
    if (session === CONTENT_SESSION && offset === 0 && !isPlain) return packContent(number)
    const offsetBits = offset === 0 ? 0 : offset < 2 ** 8 ? 8 : offset < 2 ** 16 ? 16 : LOW_BITS
    const low = number & (MAX_OFFSET >>> offsetBits)
    const { id } = this.#blockFor(session, number - low, offsetBits)
    return id * BLOCK_RANGE + ((((low << offsetBits) | offset) << 1) | (isPlain ? 1 : 0))
  }

  unpack(packed: PackedStamp): EntryStamp {
    const isContent = packed < 0
    const { session, firstNumber, offsetBits } = isContent ? NO_BLOCK : (this.#blocks[Math.floor(packed / BLOCK_RANGE)] as Block)
    const bits = isContent ? 0 : packed & (BLOCK_RANGE - 1)
    return {
      session: isContent ? CONTENT_SESSION : session,
      number: isContent ? -1 - packed : firstNumber + (bits >>> (offsetBits + 1)),
      offset: (bits >>> 1) & ((1 << offsetBits) - 1),
      isPlain: (bits & 1) === 1,
    }
  }

  /**
   * Returns a new table without the unused blocks (ranges of a client session's sequence numbers). A block is kept if a
   * write id (stamp) in `leaves` refers to it. The packed stamps in `leaves` remain valid in the new table.
   */
  compact(leaves: Iterable<StampColumns>): StampTable {
    const isUsed = new Uint8Array(this.#blocks.length)
    let entries = 0
    for (const { stamps, swaps } of leaves) {
      entries += stamps.length
      markBlocks(stamps, isUsed)
      if (swaps !== undefined) markBlocks(swaps, isUsed)
    }
    const next = new StampTable()
    for (const [name, block] of this.#byName) if (isUsed[block.id] === 1) next.#add(name, block)
    next.#maxBlocks = SPARE_BLOCKS + 2 * next.#byName.size + entries / ENTRIES_PER_SPARE_BLOCK
    return next
  }

  #blockFor(session: string, firstNumber: number, offsetBits: number): Block {
    const recent = this.#recent.get(session)
    if (recent?.firstNumber === firstNumber && recent.offsetBits === offsetBits) return recent
    const name = `${offsetBits} ${firstNumber} ${session}`
    while (this.#blocks[this.#nextId] !== undefined) this.#nextId++
    const block = this.#byName.get(name) ?? this.#add(name, { id: this.#nextId, session, firstNumber, offsetBits })
    this.#recent.set(session, block)
    return block
  }

  #add(name: string, block: Block): Block {
    while (this.#blocks.length < block.id) this.#blocks.push(undefined)
    this.#blocks[block.id] = block
    this.#byName.set(name, block)
    return block
  }
}

function markBlocks(column: readonly PackedStamp[], isUsed: Uint8Array): void {
  for (let i = 0; i < column.length; i++) {
    const packed = column[i] as PackedStamp
    if (packed > 0) isUsed[Math.floor(packed / BLOCK_RANGE)] = 1
  }
}
