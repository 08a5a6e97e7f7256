/** Walks the b-trees and the freelist of a SQLite file. The functions throw a `RangeError` for some malformed pages, and never loop. */
import { Cells } from './cells.ts'
import { type Image, MAX_DEPTH, type PageReader } from './page-reader.ts'

export const SCHEMA_ROOT = 1
/** An overflow page begins with the number of the next one, and so does a trunk of the freelist. */
export const LINK_BYTES = 4
/** The fields of the file's header that have the first trunk of the freelist, and the number of free pages. */
export const FIRST_TRUNK_AT = 32
export const FREE_COUNT_AT = 36
const TRUNK_HEADER_BYTES = 8

/** A range of bytes within a page. */
export interface Extent {
  readonly page: number
  readonly at: number
  readonly length: number
}

/** Yields the pages of a b-tree, without its overflow pages. */
export function* pagesOfTree(reader: PageReader, root: number): Generator<number> {
  const pending = [{ page: root, depth: 0 }]
  for (let count = 1; pending.length > 0; count++) {
    const { page, depth } = pending.pop() as (typeof pending)[number]
    if (depth > MAX_DEPTH || count > reader.image.pages) throw new RangeError(`the b-tree of page ${root} has a cycle`)
    for (const child of new Cells(reader, checkedPage(reader.image, page)).children()) pending.push({ page: child, depth: depth + 1 })
    yield page
  }
}

/** Returns the places of each row of a page: its part in the cell, and then those on its overflow pages. */
export function extentsOfRows(reader: PageReader, page: number): Extent[][] {
  const cells = new Cells(reader, page)
  const starts = Array.from({ length: cells.count }, (_, index) => {
    cells.moveTo(index)
    return { local: { page, at: cells.rowAt, length: cells.local }, overflow: cells.overflow, rest: cells.length - cells.local }
  })
  return starts.map(({ local, overflow, rest }) => [local, ...overflowExtents(reader, overflow, rest)])
}

function* overflowExtents(reader: PageReader, first: number, bytes: number): Generator<Extent> {
  const capacity = reader.usable - LINK_BYTES
  for (let page = first, left = bytes; left > 0; left -= capacity) {
    yield { page: checkedPage(reader.image, page), at: LINK_BYTES, length: Math.min(left, capacity) }
    page = reader.load(page).readUInt32BE()
  }
}

/** The free pages. A *trunk* lists the numbers of *leaves*, whose bytes have no meaning. */
export interface Freelist {
  /** The number of bytes that each trunk uses. */
  readonly trunks: ReadonlyMap<number, number>
  /** 1 at the number of each leaf. */
  readonly leaves: Uint8Array
}

export function readFreelist(reader: PageReader): Freelist {
  const trunks = new Map<number, number>()
  const leaves = new Uint8Array(reader.image.pages + 1)
  let trunk = reader.load(1).readUInt32BE(FIRST_TRUNK_AT)
  while (trunk !== 0) {
    if (trunks.has(trunk)) throw new RangeError('the list of free pages has a cycle')
    const bytes = reader.load(checkedPage(reader.image, trunk))
    const end = TRUNK_HEADER_BYTES + LINK_BYTES * bytes.readUInt32BE(LINK_BYTES)
    for (let at = TRUNK_HEADER_BYTES; at < end; at += LINK_BYTES) leaves[checkedPage(reader.image, bytes.readUInt32BE(at))] = 1
    trunks.set(trunk, end)
    trunk = bytes.readUInt32BE()
  }
  return { trunks, leaves }
}

function checkedPage({ pages }: Image, page: number): number {
  if (page < 1 || page > pages) throw new RangeError(`it refers to page ${page}, but has ${pages} pages`)
  return page
}
