/** Does what `mosaik history --at` does, and reads the stores in its result. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { formatOf, unpackItems } from '@mosaik/collections/internal'
import type { Clock } from '@mosaik/core'
import type { SavedCollection } from '../../../../apps/mosaik/src/data/backup/file.ts'
import type { History, JudgedRound } from '../../../../apps/mosaik/src/data/history/driver/reader.ts'
import { recover } from '../../../../apps/mosaik/src/data/history/driver/recover.ts'
import { ledgerMachine, MAP_NAMES } from './program.ts'
import type { StoredValues, StoreName } from './record.ts'

export interface ReplayedMoment {
  /** A store that the result lacks is empty here. */
  readonly contents: Readonly<Record<StoreName, StoredValues>>
  readonly collections: readonly SavedCollection[]
  readonly sqlFile: string
}

/** `scratch` is a real directory, since SQLite replays on real files. */
export async function replayMoment(history: History, moment: JudgedRound, clock: Clock, scratch: string): Promise<ReplayedMoment> {
  const newDirectory = (): string => mkdtempSync(join(scratch, 'replay-'))
  const ledger = new Map<number, number>()
  await using recovered = await recover(history, moment, { clock, newDirectory, machineNamed: () => ledgerMachine(ledger) })
  const { collections } = recovered.backup
  const [file] = recovered.files
  const sqlFile = join(newDirectory(), 'moment.db')
  for (const piece of file?.bytes ?? []) writeFileSync(sqlFile, piece, { flag: 'a' })
  const contents = {
    database: entriesOf(collections, MAP_NAMES.database),
    collection: entriesOf(collections, MAP_NAMES.collection),
    sql: file === undefined ? new Map() : rowsOf(sqlFile),
    ledger,
  }
  return { contents, collections, sqlFile }
}

function entriesOf(collections: readonly SavedCollection[], name: string): StoredValues {
  const saved = collections.find((each) => each.name === name)
  if (saved === undefined) return new Map()
  const entries = Array.from(unpackItems(saved.items), (item) => formatOf('map').entryOf(item) as { key: number; value: number })
  return new Map(entries.map(({ key, value }) => [key, value]))
}

function rowsOf(path: string): StoredValues {
  using db = new DatabaseSync(path, { readOnly: true })
  const rows = db.prepare('SELECT key, value FROM sales').all()
  return new Map(rows.map(({ key, value }) => [key as number, value as number]))
}
