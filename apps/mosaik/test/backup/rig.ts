/** Runs backup and restore in the simulated world. It uses no files, because virtual time would outrun their I/O. */
import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { type NetworkClient, withMonitor } from '../../src/connect.ts'
import type { Backup } from '../../src/data/backup/file.ts'
import type { RestoreResult } from '../../src/data/backup/restore-collection.ts'
import { restoreCollections, type RestoreOptions } from '../../src/data/backup/restore.ts'
import { saveCollections } from '../../src/data/backup/save.ts'
import type { SaveOptions } from '../../src/data/backup/saver.ts'
import { VISITOR } from '../../src/monitor/index.ts'

export interface Rig {
  readonly world: SimWorld
  readonly warnings: readonly string[]
  node(network?: string): Promise<Network>
  save(options?: Partial<SaveOptions>, network?: string): Promise<Backup>
  restore(backup: Backup, options?: Partial<RestoreOptions>, network?: string): Promise<readonly RestoreResult[]>
}

export async function inWorld<T>(test: (rig: Rig) => Promise<T>): Promise<T> {
  await using world = simWorld({ seed: 1, lan: true })
  const shared = { signal: new AbortController().signal, secrets: [], onProgress: () => {} }
  const warnings: string[] = []
  const logger = { ...silentLogger, warn: (...args: unknown[]) => void warnings.push(format(...args)) }
  const visiting = async <R>(name: string, work: (seen: NetworkClient) => Promise<R>): Promise<R> => {
    await using network = await world.node(name, { discovery: { tags: [VISITOR] } })
    await network.discovery.catalog.until(({ size }) => size > 0)
    await sleep(world.clock, 500)
    using seen = withMonitor(network, logger)
    return await work(seen)
  }
  const rig: Rig = {
    world,
    warnings,
    node: (name = 'shop') => world.node(name),
    save: (options, name = 'shop') =>
      visiting(name, (seen) => saveCollections(seen, { ...shared, only: [], exclude: [], stale: false, onCopied: () => {}, ...options })),
    restore: async ({ collections }, options, name = 'shop') => {
      const results: RestoreResult[] = []
      const onRestored = (_: unknown, result: RestoreResult): void => void results.push(result)
      await visiting(name, (seen) => restoreCollections(seen, collections, { ...shared, replace: true, onRestored, ...options }))
      return results
    },
  }
  return await world.run(() => test(rig), { within: '5m' })
}
