/** The program that each replica runs: four stores, and a writer for each. */
import { defineMap, groupKey, type Network } from '@mosaik/node'
import { openSql, type SqlClient } from '@mosaik/sqlite'
import type { StoreName, WriteRecord } from './record.ts'
import type { HistoryRun } from './run.ts'

export const GROUP_SECRETS = { sql: 'the till', ledger: 'the books' } as const
export const MAP_NAMES = { database: 'orders', collection: 'stock' } as const
const EXPECTED_ERRORS = /^ERR_(?:CLOSED|OFFLINE|UNKNOWN|TIMEOUT|FULL|STORAGE)$/

export type WriteRecords = Readonly<Record<StoreName, WriteRecord>>

interface Store {
  readonly group: Pick<SqlClient['group'], 'id' | 'isLeader' | 'upgrade' | 'status'>
  /** Removes the key if `value` is undefined. */
  write(key: number, value: number | undefined): PromiseLike<unknown>
}

export interface ShopProgram {
  readonly stores: Readonly<Record<StoreName, Store>>
  readonly sql: SqlClient
}

/** The ledger adds to a key, so a command that is applied twice leaves a value that nobody has written. */
export function ledgerMachine(sums: Map<number, number>) {
  return {
    name: 'ledger',
    apply: ([key, amount]: [number, number]): null => {
      sums.set(key, (sums.get(key) ?? 0) + amount)
      return null
    },
    query: (): null => null,
    snapshot: (): [number, number][] => [...sums],
    install: (entries: [number, number][]): void => {
      sums.clear()
      for (const [key, sum] of entries) sums.set(key, sum)
    },
  }
}

export function openShop(network: Network, logEntries: number): ShopProgram {
  const retention = { entries: logEntries }
  const orders = network.database('shop', { retention }).writer(defineMap<number, number>(MAP_NAMES.database))
  const stock = network.collections.writer(defineMap<number, number>(MAP_NAMES.collection), { retention })
  const sql = openSql(network, { key: groupKey(GROUP_SECRETS.sql), retention })
  const ledger = network.groups.join({ key: groupKey(GROUP_SECRETS.ledger), machine: ledgerMachine(new Map()), retention })
  const storeOf = (map: typeof orders): Store => ({
    group: map.group,
    write: (key, value) => (value === undefined ? map.delete(key) : map.set(key, value)),
  })
  const writeRow: Store['write'] = (key, value) =>
    value === undefined
      ? sql.execute('DELETE FROM sales WHERE key = ?', [key])
      : sql.execute('REPLACE INTO sales (key, value) VALUES (?, ?)', [key, value])
  const stores = {
    database: storeOf(orders),
    collection: storeOf(stock),
    sql: { group: sql.group, write: writeRow },
    ledger: { group: ledger, write: (key: number, value: number | undefined) => ledger.execute([key, value as number]) },
  }
  return { stores, sql }
}

/** Makes the writes of all replicas, and notes them in the records. */
export class ShopWriters {
  readonly #run: HistoryRun
  readonly #records: WriteRecords
  readonly #counts: Record<StoreName, number> = { database: 0, collection: 0, sql: 0, ledger: 0 }

  constructor(run: HistoryRun, records: WriteRecords) {
    this.#run = run
    this.#records = records
  }

  /** Most writes insert a new key. The others overwrite or remove a recent one. */
  async work(name: StoreName, store: Store, isRunning: () => boolean): Promise<void> {
    const run = this.#run
    while (isRunning()) {
      const number = ++this.#counts[name]
      const isNew = name === 'ledger' || run.draw.chance(0.7)
      const key = isNew ? number : number - run.draw.int(1, 10)
      const value = isNew || run.draw.chance(0.5) ? number : undefined
      const onAcknowledged = this.#records[name].send(key, value, run.now)
      try {
        await store.write(key, value)
        onAcknowledged(run.now)
        run.count('acknowledged writes')
      } catch (error) {
        if (!EXPECTED_ERRORS.test(String((error as { code?: unknown }).code))) run.surprise(error)
      }
      await run.pass(run.draw.float(0, 2_400))
    }
  }
}
