/** Whether a write is undone depends on these sizes, so they omit the columns' names, which versions of SQLite may choose differently. */
import { valueBytes } from '../../logic/sizes.ts'
import type { Outcome, ResultCell } from '../wire/messages.ts'

/** Sessions keep replies, and every checkpoint stores them. */
export const MAX_RESULT_BYTES: number = 64 * 1024

export const replyRowBytes = (row: readonly ResultCell[]): number => row.reduce<number>((sum, cell) => sum + 1 + valueBytes(cell), 0)

export function isLarge({ results }: Outcome): boolean {
  let bytes = 0
  for (const { columns, rows } of results) {
    bytes += 16 * (1 + columns.length)
    for (const row of rows) bytes += replyRowBytes(row)
  }
  return bytes > MAX_RESULT_BYTES
}
