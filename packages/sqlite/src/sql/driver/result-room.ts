import { hasRoomFor } from '../../driver/rows.ts'
import { rowHeapBytes, rowObjectBytes } from '../../logic/row-sizes.ts'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import type { RowForm } from '../logic/result-sets.ts'
import type { Outcome } from '../wire/messages.ts'

/** Throws `SQLITE_TOOBIG` if the rows of an outcome would not fit into this node's heap as objects, which take several times their cells. */
export function checkRoomForRows({ results, failure }: Outcome, form: RowForm): void {
  if (form === 'cells' || failure !== undefined) return
  let count = 0
  let cellBytes = 0
  let objectBytes = 0
  for (const { rows } of results) {
    count += rows.length
    for (const cells of rows) {
      cellBytes += rowHeapBytes(cells)
      objectBytes += rowObjectBytes(cells, form !== 'number')
    }
  }
  if (hasRoomFor(objectBytes, cellBytes)) return
  const mib = Math.ceil((cellBytes + objectBytes) / 2 ** 20)
  const advice = 'add a LIMIT and read in pages, or raise --max-old-space-size'
  throw new SqlError(RESULT_CODES.TOOBIG, `the ${count} rows of the call would take ${mib} MiB, which this node's heap lacks; ${advice}`)
}
