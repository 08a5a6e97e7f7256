import type * as Mosaik from '@mosaik/node'
import type * as Sqlite from '@mosaik/sqlite'

export const KEY = 'sesame'

/** Starts the only replica of the service whose backups are frozen here. */
export async function startShop(release: typeof Mosaik & typeof Sqlite, dataDir: string) {
  const network = await release.createNetwork('shop', { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false, dataDir, replicas: 1 })
  const db = network.database('shop')
  const prices = db.writer(release.defineMap<string, number>('prices'))
  const mails = db.writer(release.defineWorkQueue<string>('mails'))
  const events = db.writer(release.defineTopic<string>('events'))
  const sql = release.openSql(network, { key: release.groupKey(KEY) })
  await network.ready()
  return { network, prices, mails, events, sql }
}
