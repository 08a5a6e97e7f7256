/** Whether a write is undone depends on these sizes, so they omit the columns' names, which versions of SQLite may choose differently. */
import { valueBytes } from '../../logic/sizes.ts'
import type { Outcome, ResultCell } from '../wire/messages.ts'

/** Sessions keep replies, and every checkpoint stores them. */
export const MAX_RESULT_BYTES: number = 64 * 1024
/** A migration cannot be sent again as a transaction, whose commit would neither check the keys nor record it. So it may return more. */
export const MAX_MIGRATION_BYTES: number = 2 ** 20

export const replyRowBytes = (row: readonly ResultCell[]): number => row.reduce<number>((sum, cell) => sum + 1 + valueBytes(cell), 0)

export const isLarge = (outcome: Outcome): boolean => 16 * outcome.results.length + selectedBytes(outcome) > MAX_RESULT_BYTES

/** Returns the size of the columns and rows. The rest of a result is smaller than its statement. */
export function selectedBytes({ results }: Outcome): number {
  let bytes = 0
  for (const { columns, rows } of results) {
    bytes += 16 * columns.length
    for (const row of rows) bytes += replyRowBytes(row)
  }
  return bytes
}
