/** What `mosaik backup` and `mosaik restore` do with a shop, in virtual time. */
import { join } from 'node:path'
import { silentLogger } from '@mosaik/core'
import { type NetworkClient, withMonitor } from '../../../../apps/mosaik/src/connect.ts'
import type { SavedCollection } from '../../../../apps/mosaik/src/data/backup/file.ts'
import { restoreCollections } from '../../../../apps/mosaik/src/data/backup/restore.ts'
import { saveCollections } from '../../../../apps/mosaik/src/data/backup/save.ts'
import { VISITOR } from '../../../../apps/mosaik/src/monitor/index.ts'
import { prepareRestore, restoreInto } from '../../../sqlite/src/sql/restore.ts'
import { temporary } from '../../../sqlite/test/support.ts'
import type { Shop } from './shop.ts'

export interface ShopBackup {
  readonly collections: readonly SavedCollection[]
  readonly path: string
}

export interface RestoreWay {
  readonly only?: 'queue' | 'sql'
  /** Runs after SQL has been replaced, and before the queue is. */
  readonly between?: () => Promise<unknown>
}

const { signal } = new AbortController()
const SHARED = { signal, secrets: [], onProgress: () => {} }

async function visiting<R>({ world, wait, replicas }: Shop, work: (client: NetworkClient) => Promise<R>): Promise<R> {
  const bootstrap = replicas.map(({ network }) => network.local.addresses[0] as string)
  await using network = await world.node('shop', { bootstrap, client: true, logger: false, discovery: { tags: [VISITOR] } })
  await network.discovery.catalog.until(({ size }) => size > 0)
  await wait(500)
  using client = withMonitor(network, silentLogger)
  return await work(client)
}

/** `between` runs after the collections have been copied, and before SQL is. */
export async function backUp(shop: Shop, between?: () => Promise<unknown>): Promise<ShopBackup> {
  const options = { ...SHARED, only: [], exclude: ['sql'], stale: false, onCopied: () => {} }
  const { collections, missing } = await visiting(shop, (client) => saveCollections(client, options as never))
  if (missing.length > 0) throw new Error(JSON.stringify(missing))
  await between?.()
  const path = join(temporary(), 'backup.db')
  await shop.replica.sql.group.backup({ to: path })
  return { collections, path }
}

export async function restore(shop: Shop, { collections, path }: ShopBackup, { only, between }: RestoreWay = {}): Promise<void> {
  await using sql = restoreInto(shop.replica.sql)
  const first = {
    async prepare() {
      if (only === 'queue') return
      const prepared = join(temporary(), 'prepared.db')
      await prepareRestore(path, prepared, { signal, mustBlock: true })
      await sql.check({ signal })
      await sql.stage(prepared, { signal })
    },
    async replace() {
      if (only !== 'queue') await sql.load({ signal, replace: true })
      await between?.()
    },
  }
  const selected = collections.filter(({ kind }) => only === undefined || (only === 'queue' && kind === 'work-queue'))
  const options = { ...SHARED, replace: true, onRestored: () => {}, first, inFile: collections, withSql: only !== 'queue' }
  await visiting(shop, (client) => restoreCollections(client, selected, options))
}
