import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { createNetwork, groupKey } from '@mosaik/node'
import { sqliteMachine } from '@mosaik/sqlite'
import { LISTEN } from '../listen.ts'
import { serveLoads } from './load.ts'
import { now, tell, told } from './role.ts'

export interface SqliteOptions {
  readonly dataDir: string
  readonly bootstrap: readonly string[]
  readonly schema: string
  readonly restore?: string | undefined
}

const IN_FLIGHT = 64
/** Number of rows among which a read chooses. The warm-up has written them. */
const READ_ROWS = 1_000

/** Runs one of three members of a replicated SQLite, with default timing. Its writes are those of `dqlite-benchmark`. */
export async function run({ dataDir, bootstrap, schema, restore }: SqliteOptions): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap }, dataDir, replicas: 3 })
  const machine = sqliteMachine({
    name: 'bench',
    setup: (db) => db.exec(schema),
    apply: (db, [key, value]: [string, string]) =>
      void db.prepare('INSERT OR REPLACE INTO model (key, value) VALUES (?, ?)').run(key, value),
    query: (db, id: number | null) =>
      id === null ? db.prepare('SELECT max(rowid) AS last FROM model').get() : db.prepare('SELECT * FROM model WHERE rowid = ?').get(id),
  })
  const group = network.groups.join({ key: groupKey('bench'), machine, ...(restore !== undefined && { restore: { from: restore } }) })
  const value = randomBytes(512).toString('hex')
  const write = (key: string = randomUUID().replaceAll('-', '')): Promise<unknown> => group.execute([key, value])
  const rows = async (): Promise<number> => Number((await group.query(null)).result?.['last'])
  tell({ type: 'listening', addresses: network.local.addresses })
  await network.ready()
  await rows()
  serveLoads({ write, read: () => group.query(randomInt(1, READ_ROWS + 1)) })
  tell({ type: 'ready', at: now() })
  const figures: Readonly<Record<string, (argument: never) => Promise<number> | number>> = {
    rows,
    term: () => group.term,
    peak: () => process.resourceUsage().maxRSS / 1024,
    backup: async (to: string) => (await group.backup({ to })).bytes,
    async overwrite(count: number) {
      for (let done = 0; done < count; done += IN_FLIGHT) await Promise.all(Array.from({ length: IN_FLIGHT }, (_, i) => write(`key ${i}`)))
      return count
    },
  }
  for (;;) {
    const { figure, argument } = await told<{ figure: string; argument: never }>('measure')
    tell({ type: 'measured', value: await figures[figure]?.(argument) })
  }
}
