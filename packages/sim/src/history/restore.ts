import { loadRestoring } from '@mosaik/sqlite/internal'
import { withMonitor } from '../../../../apps/mosaik/src/connect.ts'
import { restoreCollections } from '../../../../apps/mosaik/src/data/backup/restore.ts'
import { isWhole } from './checks.ts'
import { replayMoment } from './replay.ts'
import type { HistoryScene } from './scene.ts'
import { SHOP_REPLICAS } from './service.ts'

/** Restores an earlier moment into the running service, as `mosaik history --at` and `mosaik restore --replace` do. The ledger stays. */
export async function restoreMoment({ run, service, archiver, scratch }: HistoryScene): Promise<void> {
  const { prepareRestore, restoreInto } = await loadRestoring()
  const { signal } = new AbortController()
  await run.reach('moments-resume', 120_000, () => (archiver.rounds.at(-1)?.isSaved ? undefined : 'the archiver saves no moment'))
  const history = await archiver.openHistory()
  const moment = run.draw.pick((await Array.fromAsync(history.between(-Infinity, Infinity))).filter(isWhole))
  const { contents, collections, sqlFile } = await replayMoment(history, moment, run.world.clock, scratch)
  await prepareRestore(sqlFile, `${sqlFile}.prepared`, { signal, mustBlock: true })

  await using network = await service.visitor('restore')
  using client = withMonitor(network)
  await using sql = restoreInto(service.replica('a').sql)
  await sql.check({ signal })
  await sql.stage(`${sqlFile}.prepared`, { signal })
  run.log(`restore ${moment.stamp}`)
  const from = run.now
  await sql.load({ signal, replace: true })
  service.records.sql.replace(contents.sql, { from, to: run.now })
  const options = { signal, secrets: [], replace: true, inFile: collections, withSql: true, onProgress() {}, onRestored() {} }
  await restoreCollections(client, collections, options)
  for (const store of ['database', 'collection'] as const) service.records[store].replace(contents[store], { from, to: run.now })
}

/** Returns all volumes to copies of one instant, so that the archiver has entries that the groups have lost. SQLite's real files stay. */
export async function restoreVolumes({ run, service }: HistoryScene): Promise<void> {
  const sqlDirectory = `/data/${service.replica('a').stores.sql.group.id}/`
  const isRestored = (path: string): boolean => !path.startsWith(sqlDirectory)
  const volumes = SHOP_REPLICAS.map((name) => ({ disk: run.world.disk(name), copy: run.world.disk(name).copy() }))
  const copiedAt = run.now
  await run.pass(run.draw.float(500, 5_000))
  for (const name of SHOP_REPLICAS) await service.stop(name, 'kill')
  for (const { disk, copy } of volumes) {
    for (const path of disk.paths().filter(isRestored)) disk.put(path, undefined)
    for (const path of copy.paths().filter(isRestored)) disk.put(path, copy.read(path))
  }
  await run.pass(100)
  for (const store of ['database', 'collection', 'ledger'] as const) service.records[store].rewind(copiedAt, run.now)
  for (const name of SHOP_REPLICAS) await service.start(name)
}
