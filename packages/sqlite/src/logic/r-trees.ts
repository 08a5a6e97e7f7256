/**
 * An R*Tree keeps its entries in *nodes*, which are blobs of a fixed size in the table `…_node`. When it removes an entry, it lowers the
 * node's count, and can leave the entry's bytes after the others.
 */
import type { Extent } from './b-trees.ts'
import { masked, outerText } from './sql-text.ts'
import { unquotedName, WORD } from './statement-targets.ts'
import type { StoredRow } from './stored-rows.ts'

const MODULE = new RegExp(String.raw`(?<![\w$\x80-\uffff])USING(?![\w$\x80-\uffff])\s*(${WORD})\s*\(?`, 'di')
/** A node begins with the depth of the tree, and the number of its entries. */
const COUNT_AT = 2
const HEADER_BYTES = 4
const ID_BYTES = 8
const COORDINATE_BYTES = 4
const GEOPOLY_COORDINATES = 4

/** Returns the size of an entry, if the definition of a virtual table is that of an R*Tree. */
export function entryBytesOf(sql: string): number | undefined {
  const found = MODULE.exec(masked(sql))
  if (found === null) return undefined
  const module = unquotedName(sql.slice(...(found.indices?.[1] ?? [])))
  if (module === 'geopoly') return ID_BYTES + COORDINATE_BYTES * GEOPOLY_COORDINATES
  if (module !== 'rtree' && module !== 'rtree_i32') return undefined
  const columns = outerText(sql.slice(found.index + found[0].length, masked(sql).lastIndexOf(')'))).split(',')
  // The first column is the id. Those that begin with + are stored in another table.
  const coordinates = columns.filter((column) => /^\s*[^\s+]/.test(column)).length - 1
  return ID_BYTES + COORDINATE_BYTES * coordinates
}

/** Returns the places of a node's bytes after its entries, unless those are zeros. The node is the last value of its row. */
export function leftoversOf({ extents, values }: StoredRow, entryBytes: number): Extent[] {
  const node = values.at(-1)?.bytes
  if (node === undefined || node.length < HEADER_BYTES) return []
  const unused = node.subarray(HEADER_BYTES + entryBytes * node.readUInt16BE(COUNT_AT))
  const places: Extent[] = []
  let left = unused.some((byte) => byte !== 0) ? unused.length : 0
  for (const { page, at, length } of extents.toReversed()) {
    const taken = Math.min(left, length)
    if (taken > 0) places.push({ page, at: at + length - taken, length: taken })
    left -= taken
  }
  return places
}
