import { createMetrics, createNetwork } from '@mosaik/node'
import type { Version } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { HoldUps } from './hold-ups.ts'
import type { HeldUp } from './hold-ups.ts'
import { metricSum } from './metrics.ts'
import { now, tell, told } from './role.ts'
import { Entries } from './stores.ts'

export interface Read extends HeldUp {
  readonly size: number
  /** When the reader reached the version, in ms on the machine's monotonic clock. */
  readonly at: number
  /** Bytes received on bonds. */
  readonly bytes: number
}

/** Opens the Map for reading, and reports when it has reached the requested version. */
export async function run({ bootstrap }: { readonly bootstrap: readonly string[] }): Promise<void> {
  const wanted = told<{ version: Version }>('reach')
  const metrics = createMetrics()
  const network = await createNetwork('bench', { listen: LISTEN, metrics, discovery: { bootstrap } })
  const map = network.collections.reader(Entries)
  const holdUps = new HoldUps()
  await map.when.reaches((await wanted).version)
  const at = now()
  const bytes = metricSum(metrics, 'mosaik_groups_bytes_received')
  tell({ type: 'reached', size: map.size, at, bytes, ...holdUps.longest() })
}
