/** Adds up all pages of a file, to give it its first page sum, or to check it against the one that it stores. */
import { closeSync, openSync, read, readSync } from 'node:fs'
import type { DatabaseSync } from 'node:sqlite'
import { promisify } from 'node:util'
import { crc32 } from 'node:zlib'
import { MosaikError } from '@mosaik/core'
import { type Image, PageReader } from '../logic/page-reader.ts'
import { PageSum } from './page-sum.ts'
import { addPointerMap } from './pointer-map.ts'
import { damageError, localFailure, pragmaNumber, sqlite } from './runtime.ts'
import { addSumsColumn, OWN_TABLE, ownRootOf, storedSums, storeSums } from './stored-sums.ts'
import { needsThread, type ThreadOptions } from './threads.ts'

/** Bytes that one step reads. Their checksums take about a millisecond. */
const STEP_BYTES = 2 ** 20

/** An image whose pages lie in a file, unless later commits have overwritten them. */
export interface OpenImage extends Image {
  readonly fd: number
  isInFile(page: number): boolean
  close(): void
}

/** Returns the page sum of an image, and closes it. */
export async function pageSumOf(image: OpenImage, ownRoot: number, options: ThreadOptions): Promise<number> {
  try {
    const crcs = needsThread(image.pages * image.pageSize, options) ? await crcsOf(image, options.signal) : []
    return new PageSum(new PageReader(image), ownRoot).total((page) => (image.isInFile(page) ? crcs[page - 1] : undefined))
  } finally {
    image.close()
  }
}

/**
 * Returns the CRC-32 of each page in the file, which the thread pool reads. A worker would not do: Deno's cannot borrow a descriptor,
 * and closing one of its own would drop the process's locks on the file.
 */
async function crcsOf({ fd, pageSize, pages }: OpenImage, signal: AbortSignal): Promise<Uint32Array> {
  const crcs = new Uint32Array(pages)
  const block = Buffer.alloc(STEP_BYTES)
  for (let page = 0; page < pages;) {
    await promisify(read)(fd, block, 0, block.length, page * pageSize)
    signal.throwIfAborted()
    for (let at = 0; at < block.length && page < pages; at += pageSize) crcs[page++] = crc32(block.subarray(at, at + pageSize))
  }
  return crcs
}

/**
 * Rejects with a `damageError` unless a checkpoint of level 6 fits its page sum. A file to which this process has a connection needs
 * `open`, which gives its last commit.
 */
export async function checkSeal(path: string, options: ThreadOptions, open?: () => OpenImage): Promise<void> {
  const { sums, ownRoot, shape } = withDatabase(path, true, (db) => ({ sums: storedSums(db), ownRoot: ownRootOf(db), shape: shapeOf(db) }))
  if (sums === undefined)
    throw damageError(`${path} lacks the sums of level 6; its group has risen before it was converted, or a disk has changed it`)
  if (sums.pages === undefined) return
  if ((await pageSumOf(open?.() ?? openCopy(path, shape), ownRoot, options)) !== sums.pages)
    throw damageError(`${path} has pages that this database has not written; a disk or another program has changed it`)
}

/**
 * Makes a closed copy of any SQLite file one of level 6, whose row sum starts at 0. Any later change of the copy but a checkpoint
 * breaks its sums. Rejects with `ERR_INVALID_DATUM` if it cannot be converted.
 */
export async function sealCopy(path: string, options: ThreadOptions): Promise<void> {
  const obstacle = await addPointerMap(path, options)
  if (obstacle !== undefined) throw new MosaikError('ERR_INVALID_DATUM', `the database cannot be converted, because ${obstacle}`)
  const { ownRoot, shape } = withDatabase(path, false, (db) => {
    db.exec(`PRAGMA auto_vacuum = INCREMENTAL; ${OWN_TABLE}`)
    addSumsColumn(db)
    return { ownRoot: ownRootOf(db), shape: shapeOf(db) }
  })
  const pages = await pageSumOf(openCopy(path, shape), ownRoot, options)
  withDatabase(path, false, (db) => storeSums(db, { rows: 0, pages }))
}

function withDatabase<Result>(path: string, readOnly: boolean, use: (db: DatabaseSync) => Result): Result {
  try {
    using db = new sqlite.DatabaseSync(path, { readOnly, readBigInts: true })
    return use(db)
  } catch (error) {
    throw localFailure(error, path) ?? error
  }
}

type Shape = Pick<Image, 'pageSize' | 'pages'>

const shapeOf = (db: DatabaseSync): Shape => ({ pageSize: pragmaNumber(db, 'page_size'), pages: pragmaNumber(db, 'page_count') })

function openCopy(path: string, { pageSize, pages }: Shape): OpenImage {
  const fd = openSync(path, 'r')
  const readPage = (page: number, bytes: Uint8Array): number => readSync(fd, bytes, 0, bytes.length, (page - 1) * pageSize)
  return { fd, pageSize, pages, read: readPage, isInFile: () => true, close: () => closeSync(fd) }
}
