// @module-tag slow
import { describe, expect, it } from 'vitest'
import { defineMap, type MosaikError, type Network } from '../../src/index.ts'
import { DISKS, DisksAndPods } from '../disks-and-pods.ts'

const [A, B, C] = DISKS
const open = (node: Network) => node.database('shop').writer(defineMap<string, number>('accounts'))
type Service = DisksAndPods<ReturnType<typeof open>>

async function write(service: Service, name: string, keys: (i: number) => string, count: number): Promise<void> {
  for (let i = 1; i <= count; i++) await service.world.run(service.at(name).set(keys(i), i))
}

async function untilAllHave(service: Service, entries: Record<string, number>): Promise<void> {
  const lineages = () => new Set(service.running.map((name) => service.at(name).group.lineage))
  await service.until(() => lineages().size === 1 && service.running.every((name) => service.node(name).isReady))
  await service.world.run(Promise.all(service.running.map((name) => service.at(name).when.current())))
  for (const name of service.running) expect(Object.fromEntries(service.at(name).entries())).toMatchObject(entries)
}

it('a standalone Map does not read as empty while its replica joins again', async () => {
  const reads: unknown[] = []
  await using service = new DisksAndPods('rejoin', (node) => node.collections.writer(defineMap<string, number>('accounts')))
  const { world } = service
  await service.start(DISKS)
  await write(service, A, (i) => `copied ${i}`, 3)
  await world.run(1_000)
  const copies = [A, B].map((name) => ({ disk: world.disk(name), copy: world.disk(name).copy() }))
  await write(service, A, (i) => `later ${i}`, 40)
  await world.run(1_000)
  await service.stop(DISKS, 'kill')
  for (const { disk, copy } of copies) {
    for (const path of disk.paths()) disk.put(path, undefined)
    for (const path of copy.paths()) disk.put(path, copy.read(path))
  }
  await service.start([A, B])
  await write(service, A, (i) => `meanwhile ${i}`, 2)

  await service.launch([C])
  service.at(C).group.position.listen(() => {
    try {
      reads.push(service.at(C).size)
    } catch (error) {
      reads.push((error as MosaikError).code)
    }
  })
  await service.until(() => service.at(A).has('later 40'))
  await untilAllHave(service, { 'later 40': 40, 'meanwhile 2': 2 })
  const afterLoading = reads.slice(reads.indexOf(43))
  expect(afterLoading).toContain('ERR_OFFLINE')
  expect(afterLoading.filter((size) => typeof size === 'number' && size < 43)).toEqual([])
})

describe('a database on disks', () => {
  // After a stop, both sides elect a leader in the same term, so that only the length or the hash of their logs differs.
  it.for([
    { isStopped: false, meanwhile: 2 },
    { isStopped: true, meanwhile: 2 },
    { isStopped: true, meanwhile: 60 },
  ])('merges the writes that two volumes from older copies lack (%o)', async ({ isStopped, meanwhile }) => {
    await using service = new DisksAndPods('older copies', open)
    const { world } = service
    await service.start(DISKS)
    await write(service, A, (i) => `copied ${i}`, 3)
    await world.run(1_000)
    if (isStopped) await service.stop(DISKS, 'kill')
    const copies = [A, B].map((name) => ({ disk: world.disk(name), copy: world.disk(name).copy() }))
    if (isStopped) await service.start(DISKS)
    await write(service, A, (i) => `later ${i}`, 40)
    await world.run(1_000)
    await service.stop(DISKS, 'kill')
    for (const { disk, copy } of copies) {
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const path of copy.paths()) disk.put(path, copy.read(path))
    }

    await service.start([A, B])
    await write(service, A, (i) => `meanwhile ${i}`, meanwhile)
    await service.launch([C])
    await service.until(() => service.at(A).has('later 40'))
    await untilAllHave(service, { 'copied 3': 3, 'later 1': 1, 'later 40': 40, [`meanwhile ${meanwhile}`]: meanwhile })
    expect(service.warnings.join()).toMatch(/disk-2: .*rejoins as a new member/)
  })

  it.for([1, 2, 3])('keeps the values of the recovered side when the lost machines return (seed %d)', async (seed) => {
    await using service = new DisksAndPods(`returning ${seed}`, open)
    const keys = Array.from({ length: 8 }, (_, i) => `account ${i + 1}`)
    await service.start(DISKS)
    await service.stop([C], 'kill')
    await write(service, A, (i) => `account ${i}`, keys.length)
    await service.stop([A, B], 'kill')
    await service.launch([C, 'disk-3', 'disk-4'])
    await service.world.run(15_000)
    await service.world.run(service.at(C).group.recover())
    for (const value of [-3, -2, -1]) for (const key of keys) await service.world.run(service.at(C).set(key, value))

    await service.launch([A, B])
    await untilAllHave(service, Object.fromEntries(keys.map((key) => [key, -1])))
  })

  it('becomes ready after a power failure during its first start', async () => {
    await using service = new DisksAndPods('first start', open)
    const { world } = service
    for (const name of [B, C]) world.disk(name).shape({ writeLatency: 400 })
    await service.launch(DISKS)
    await service.until(() => DISKS.some((name) => service.at(name).group.lineage !== undefined))
    await service.stop(DISKS, 'power cut')
    await service.launch(DISKS)
    await untilAllHave(service, {})
  })
})
