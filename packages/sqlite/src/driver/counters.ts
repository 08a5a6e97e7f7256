import type { DatabaseSync } from 'node:sqlite'

/** Sets `changes()` to `count`, or to 1 if that is 0, and `last_insert_rowid()` to `id`. */
const RESTORE = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < :count)
  REPLACE INTO _mosaik_reset SELECT :id FROM n`

type Counters = { readonly count: bigint; readonly id: bigint }

/** Returns a function that runs Mosaik's own statements within a command, and keeps `changes()` and `last_insert_rowid()`. */
export function counterKeeper(db: DatabaseSync): (work: () => void) => void {
  const read = db.prepare('SELECT changes() AS count, last_insert_rowid() AS id')
  const restore = db.prepare(RESTORE)
  const deleteOthers = db.prepare('DELETE FROM _mosaik_reset WHERE id != :id')
  return (work) => {
    const { count, id } = read.get() as Counters
    work()
    const after = read.get() as Counters
    if (after.count === count && after.id === id) return
    deleteOthers.get({ id })
    restore.get({ count, id })
    if (count === 0n) deleteOthers.get({ id }) // it finds no row
  }
}
