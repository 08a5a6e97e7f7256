import { defineMap, networkOn } from '@mosaik/node'
import type { MapWriter, Network } from '@mosaik/node'
import { CopyOracle } from '../copies.ts'
import { printingLogger } from '../operations/cluster.ts'
import type { ReleasesRun } from './run.ts'

const SLEEP_MS = 20_000

/** A client of the service's database. It runs through all releases, and reaches both sides of a partition. */
export interface ServiceClient {
  readonly name: string
  readonly network: Network
  readonly orders: MapWriter<string, number>
  /** Undefined if the client holds no copy. */
  readonly copies: CopyOracle | undefined
}

export async function startClient(run: ReleasesRun, copy: boolean): Promise<ServiceClient> {
  const name = copy ? 'the client with a copy' : 'the client without a copy'
  const endpoint = await run.world.endpoint('releases', { logger: run.detail === undefined ? false : printingLogger(name, run.detail) })
  const network = await networkOn(endpoint, {})
  const database = network.database('shop', { client: true })
  const orders = database.writer(defineMap<string, number>('orders'), { copy }) as MapWriter<string, number>
  const copies = copy ? new CopyOracle(run, name, database) : undefined
  copies?.handles.set('orders', orders)
  run.related?.watch(database)
  run.related?.join({ name, db: database, isClient: true, hasCopy: copy, isRunning: () => true })
  const draw = run.draw.under('sleep')
  if (copy && draw.chance(0.3))
    void run.pass(draw.int(5_000, 20_000)).then(async () => {
      run.log(`${name} sleeps for ${SLEEP_MS} ms`)
      run.world.pause(endpoint)
      await run.pass(SLEEP_MS)
      run.world.resume(endpoint)
    })
  run.count(copy ? 'clients with copies' : 'clients without copies')
  return { name, network, orders, copies }
}
