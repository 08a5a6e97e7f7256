/** Identifies a write by its caller's client session and its sequence number in that session. */
export interface WriteId {
  readonly session: string
  readonly number: number
}

/** Records which write stored an entry. A merge of two lineages uses it to tell new entries from removed ones. */
export interface EntryStamp extends WriteId {
  /** In a Vec, the element's position among the values of its command. 0 in other collections. */
  readonly offset: number
  /** Whether the write did not depend on the previous value. Such a write wins a conflict. */
  readonly isPlain: boolean
}

/** A stamp packed into one double. Only its `StampTable` can unpack it, and it is never sent to another member. */
export type PackedStamp = number

/** The stamps of a leaf's entries, by position. */
export interface StampColumns {
  readonly stamps: readonly PackedStamp[]
  /** Stamp of each element's last swap. Undefined if no element of the leaf was swapped. */
  readonly swaps?: readonly PackedStamp[] | undefined
}

export const NO_STAMP: PackedStamp = 0
/**
 * The pseudo-session of content stamps, which are derived from the key and value of an entry whose write is unknown.
 */
export const CONTENT_SESSION = '='

/** Bits of a packed stamp that the number and the offset share. */
const LOW_BITS = 28
const BLOCK_RANGE = 2 ** (LOW_BITS + 1)
/** Largest offset in a stamp. No command is large enough to hold more values. */
export const MAX_OFFSET: number = 2 ** LOW_BITS - 1
/** Number of unused blocks that a table may always hold before it is compacted. */
const SPARE_BLOCKS = 1_024
/** A table may hold one more unused block per this many entries, which amortizes the scan that compaction needs. */
const ENTRIES_PER_SPARE_BLOCK = 256

/** The stamps of one session whose numbers differ only in their low bits. */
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
 * Packs stamps into doubles, so that a column of them takes 8 bytes for each entry. A content stamp is negative. Any other has 24 bits for the
 * id of a block, 28 for the low part of the number and the offset, and one for `isPlain`. Equal stamps are packed into equal doubles.
 *
 * A table only grows, so views and merges share it without a copy. `compact` returns its successor.
 */
export class StampTable {
  readonly #blocks: (Block | undefined)[] = [NO_BLOCK]
  readonly #byName = new Map<string, Block>()
  /** The block that each session used last. */
  readonly #recent = new Map<string, Block>()
  /** Lowest block id that may be free. */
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
   * Returns a new table without the blocks that these leaves do not use. The leaves' packed stamps stay valid in it.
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
