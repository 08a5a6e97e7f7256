/** Identifies a write by its caller's client session and its sequence number in that session. */
export interface WriteId {
  readonly session: string
  readonly number: number
}

/**
 * A *stamp* identifies the write that stored an entry. A merge of two lineages needs the stamp when only one of them
 * has the entry. If the other lineage has never seen that write, the entry is new. If it has seen the write, it must
 * have removed the entry later.
 */
export interface EntryStamp extends WriteId {
  /** For a Vec, the element's position among the values added by the same command. Always 0 in other collections. */
  readonly offset: number
  /**
   * True if the write was unconditional, meaning that it did not depend on the previous value. A merge uses this flag
   * when both lineages have written the same key. The other lineage's entry replaces this lineage's entry only if the
   * other lineage's write was unconditional.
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
  /**
   * For each element of this tree leaf, the id of the last write that swapped the element's position in its Vec.
   * Undefined if no element of the leaf was swapped.
   */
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
 * Number of bits that two fields of a packed stamp have in total. A stamp identifies the write that stored an element,
 * and a packed stamp encodes it as one number. These two fields share the bits:
 * - the low bits of the write's sequence number;
 * - the element's position among the values of that write.
 */
const LOW_BITS = 28
const BLOCK_RANGE = 2 ** (LOW_BITS + 1)
/** Maximum value of `EntryStamp.offset`, an element's position within its command. No command can hold more values. */
export const MAX_OFFSET: number = 2 ** LOW_BITS - 1
/**
 * Number of unused `Block`s that a `StampTable` may always hold, even for a small collection, before it must be
 * compacted. A block is a range of sequence numbers of one client session. It is unused if no entry of the collection
 * refers to it.
 */
const SPARE_BLOCKS = 1_024
/**
 * Number of collection entries for which a `StampTable` may hold one more unused `Block` before it must be compacted.
 * Compaction removes the unused blocks, but has to scan all entries of the collection to find them. This allowance
 * makes large collections, whose scans are slow, compact less often.
 */
const ENTRIES_PER_SPARE_BLOCK = 256

/**
 * A range of consecutive sequence numbers of one client session.
 *
 * Blocks make write ids compact. A write's id (its stamp) consists of a session name and a sequence number, and has to
 * be packed into a single JavaScript number. The block stores the session name and the start of the range. The packed
 * number then needs only the block's id and the low bits of the sequence number.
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
 * collection entry, by the write's client session and sequence number. Equal stamps are packed into equal numbers.
 *
 * The table divides each session's sequence numbers into ranges (`Block`), and gives each range an id. A packed stamp
 * normally consists of:
 * - 24 bits for the id of the range;
 * - 28 bits shared by the low part of the sequence number and the entry's position within the write;
 * - one bit for `isPlain`, which is set if the write did not depend on the previous value.
 *
 * If it is unknown which write stored an entry, its stamp is a hash of its content instead. Such a stamp is packed as a
 * negative number.
 *
 * A table only grows, so snapshots and merges can share it without copying. `compact` returns a new, smaller table.
 */
export class StampTable {
  readonly #blocks: (Block | undefined)[] = [NO_BLOCK]
  readonly #byName = new Map<string, Block>()
  /**
   * For each client session, the `Block` (a range of the session's sequence numbers) that the method `pack` used last.
   * The next write of a session usually falls into the same block, so this cache saves `pack` a lookup.
   */
  readonly #recent = new Map<string, Block>()
  /** The lowest block id that may be free. The search for a free id starts here, because all lower ids are in use. */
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
   * Returns a new table without the blocks that are no longer in use.
   *
   * A block describes a range of one client session's sequence numbers. The collection stores each write's id (stamp)
   * as one number, which refers to a block. A block is in use if any stamp in `leaves` refers to it. Kept blocks keep
   * their ids, so the stamps in `leaves` remain valid in the new table.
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
