import { expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import type { NodeOptions } from './cluster.ts'

const timing = { recoveryTimeout: 5_000, memberGrace: 60_000 }
const ON_DISK: NodeOptions = { durable: true, timing }
const IN_MEMORY: NodeOptions = { durable: false, timing }

test(
  'a voter in memory is given up after `recoveryTimeout` of its own silence, however long the majority has been lost',
  { tags: ['slow'] },
  () => {
    const cluster = new Cluster('silence')
    for (const name of ['a', 'd']) cluster.add(name, ON_DISK)
    for (const name of ['m', 'n', 'o']) cluster.add(name, IN_MEMORY)
    cluster.tick(15_000)
    const parent = cluster.node('a').core.state.lineage?.id
    expect(cluster.node('a').core.state.log.configuration.voters).toHaveLength(5)
    // With m, and with d, whose log is on disk, there would be a majority again.
    for (const name of ['d', 'n', 'o']) cluster.crash(name)
    cluster.tick(20_000)
    cluster.unbond('a', 'm')
    cluster.tick(4_000)
    expect(cluster.node('a').core.state.lineage?.id).toBe(parent)
    cluster.tick(4_000)
    expect(cluster.node('a').core.state.lineage?.parent).toBe(parent)
  },
)
