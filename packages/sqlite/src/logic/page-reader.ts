/** Reads the pages of a SQLite file. The methods that tell a page's purpose need a pointer map: https://sqlite.org/fileformat2.html#pointer_map_or_ptrmap_pages */

/** The kinds of entries in the pointer map. */
const ENTRY = { root: 1, free: 2, firstOverflow: 3, laterOverflow: 4, branch: 5 } as const
const ENTRY_BYTES = 5
/** The kinds of b-tree pages. The first two are also those of a table without rowids, and all but the last hold rows. */
export const PAGE = { indexInterior: 2, indexLeaf: 10, tableLeaf: 13, tableInterior: 5 } as const
/** SQLite never uses the page that has this byte. */
const LOCK_BYTE = 2 ** 30
/** SQLite's limit. It ends the walk through a damaged map. */
export const MAX_DEPTH = 20
export const FILE_HEADER_BYTES = 100
const RESERVED_BYTES_AT = 20
export const PAGE_COUNT_AT = 28
/** The field of the file's header that is zero without `auto_vacuum`. */
export const LARGEST_ROOT_AT = 52

/** Returns the position of a b-tree page's header. */
export const treeHeaderAt = (page: number): number => (page === 1 ? FILE_HEADER_BYTES : 0)

/** A database at one commit. */
export interface Image {
  readonly pageSize: number
  readonly pages: number
  /** Fills `bytes` with a page. Pages count from 1. A view or a closed file also fills larger `bytes`, with the pages that follow. */
  read(page: number, bytes: Uint8Array): void
}

/** Adds a word to a checksum. Both sums of a file depend on it, so it is a format. */
export function mix(checksum: number, word: number): number {
  const product = Math.imul(checksum ^ word, 0x85ebca6b)
  return Math.imul(product ^ (product >>> 15), 0xc2b2ae35) ^ (product >>> 13)
}

/** The methods throw a `RangeError` for some malformed pages. */
export class PageReader {
  readonly image: Image
  /** Size of a page without the bytes that are reserved at its end. */
  readonly usable: number
  readonly hasPointerMap: boolean
  readonly #maps = new Map<number, Buffer>()
  readonly #bytes: Buffer
  #loaded = 0

  constructor(image: Image) {
    this.image = image
    this.#bytes = Buffer.alloc(image.pageSize)
    this.usable = image.pageSize - this.load(1).readUInt8(RESERVED_BYTES_AT)
    this.hasPointerMap = this.load(1).readUInt32BE(LARGEST_ROOT_AT) !== 0
  }

  /** Returns a page's bytes, which the next call overwrites. */
  load(page: number): Buffer {
    if (this.#loaded !== page) this.image.read(page, this.#bytes)
    this.#loaded = page
    return this.#bytes
  }

  /** Returns the page of the pointer map that describes `page`, or that is `page`. */
  mapOf(page: number): number {
    const span = Math.floor(this.usable / ENTRY_BYTES) + 1
    const map = Math.floor((page - 2) / span) * span + 2
    return map === LOCK_BYTE / this.image.pageSize + 1 ? map + 1 : map
  }

  /** Returns the first page after the end of the file that SQLite does not set aside for the pointer map or its locks. */
  nextUsablePage(): number {
    let page = this.image.pages + 1
    while (page === LOCK_BYTE / this.image.pageSize + 1 || (this.hasPointerMap && page === this.mapOf(page))) page++
    return page
  }

  /** Writes the entry of a free page into `map`, which is a copy of its page of the pointer map. */
  markAsFree(page: number, map: Buffer): void {
    const at = ENTRY_BYTES * (page - this.mapOf(page) - 1)
    map.fill(0, at, at + ENTRY_BYTES).writeUInt8(ENTRY.free, at)
  }

  /** Whether a page belongs to a table or an index. */
  isUsed(page: number): boolean {
    const kind = this.#kindOf(page)
    return kind !== ENTRY.free && kind !== 0
  }

  isOverflow(page: number): boolean {
    const kind = this.#kindOf(page)
    return kind === ENTRY.firstOverflow || kind === ENTRY.laterOverflow
  }

  parentOf(page: number): number {
    const map = this.mapOf(page)
    return this.#map(map).readUInt32BE(ENTRY_BYTES * (page - map - 1) + 1)
  }

  /** Returns the root of a page's b-tree, or the page itself if it is in none. */
  rootOf(page: number): number {
    let root = page
    for (let depth = 0; depth < MAX_DEPTH && this.#kindOf(root) === ENTRY.branch; depth++) root = this.parentOf(root)
    return root
  }

  /** Returns how much of a row of `length` bytes lies in its cell, on a page of that `kind`. */
  localBytes(kind: number, length: number): number {
    const { usable } = this
    const most = kind === PAGE.tableLeaf ? usable - 35 : Math.floor(((usable - 12) * 64) / 255) - 23
    if (length <= most) return length
    if (length > this.image.pages * usable) throw new RangeError(`a row has ${length} bytes, which is more than its file`)
    const least = Math.floor(((usable - 12) * 32) / 255) - 23
    const fitted = least + ((length - least) % (usable - 4))
    return fitted <= most ? fitted : least
  }

  #kindOf(page: number): number {
    if (page === 1) return ENTRY.root
    const map = this.mapOf(page)
    if (page <= map || page > this.image.pages) return ENTRY.free
    return this.#map(map)[ENTRY_BYTES * (page - map - 1)] as number
  }

  #map(map: number): Buffer {
    return this.#maps.getOrInsertComputed(map, () => {
      const bytes = Buffer.alloc(this.image.pageSize)
      this.image.read(map, bytes)
      return bytes
    })
  }
}

/** Returns the pages whose share of a sum a commit may have changed, given those that it has `written`. */
export function changedPages(before: PageReader, after: PageReader, written: Iterable<number>): Set<number> {
  const changed = new Set<number>()
  for (const page of written) {
    if (after.mapOf(page) !== page) changed.add(page)
    // SQLite frees a page without writing it.
    else for (let each = page + 1; after.mapOf(each) === page; each++) if (before.isUsed(each) && !after.isUsed(each)) changed.add(each)
  }
  for (let page = after.image.pages + 1; page <= before.image.pages; page++) changed.add(page)
  // SQLite can overwrite the end of a large row without writing its cell. The loop also visits the pages that it adds.
  for (const page of changed) {
    if (before.isOverflow(page)) changed.add(before.parentOf(page))
    if (after.isOverflow(page)) changed.add(after.parentOf(page))
  }
  return changed
}
