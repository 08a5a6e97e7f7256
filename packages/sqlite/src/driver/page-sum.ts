/** The *page sum* adds up a checksum of each page in use, except those of `_mosaik`, which stores it. It belongs to one file. */
import { crc32 } from 'node:zlib'
import { FILE_HEADER_BYTES, mix, PAGE, type PageReader } from '../logic/page-reader.ts'

/** The fields of the file's header from the schema's format to the application's id. A commit or a copy changes the others. */
const STABLE_FIELDS = [44, 72] as const

/** Gives the pages of one image their shares of the page sum. */
export class PageSum {
  readonly #reader: PageReader
  readonly #ownPages: ReadonlySet<number>

  /** `ownRoot` is the root page of `_mosaik`. */
  constructor(reader: PageReader, ownRoot: number) {
    this.#reader = reader
    this.#ownPages = pagesOfOnlyRow(reader, ownRoot)
  }

  /** Returns a page's share. It reads the page unless the caller has the `crc` of its bytes. */
  of(page: number, crc?: number): number {
    if (!this.#reader.isUsed(page) || this.#ownPages.has(page)) return 0
    if (page > 1) return mix(page, crc ?? crc32(this.#reader.load(page)))
    const bytes = this.#reader.load(page)
    return mix(page, crc32(bytes.subarray(FILE_HEADER_BYTES), crc32(bytes.subarray(...STABLE_FIELDS))))
  }

  /** Returns the sum of all pages. `crcOf` may spare it the reading. */
  total(crcOf: (page: number) => number | undefined): number {
    let sum = 0
    for (let page = 1; page <= this.#reader.image.pages; page++) sum = (sum + this.of(page, crcOf(page))) | 0
    return sum
  }
}

/** Returns the pages of a table with one row: its root, and that row's overflow pages. */
function pagesOfOnlyRow(reader: PageReader, root: number): Set<number> {
  const bytes = reader.load(root)
  let at = bytes.readUInt16BE(8)
  let length = 0
  do length = length * 128 + (bytes.readUInt8(at) & 127)
  while (bytes.readUInt8(at++) > 127)
  while (bytes.readUInt8(at) > 127) at++
  const local = reader.localBytes(PAGE.tableLeaf, length)
  const pages = new Set([root])
  let page = local < length ? bytes.readUInt32BE(at + 1 + local) : 0
  while (page !== 0 && !pages.has(page)) {
    pages.add(page)
    page = reader.load(page).readUInt32BE()
  }
  return pages
}
