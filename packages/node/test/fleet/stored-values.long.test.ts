import { describe, expect, it } from 'vitest'
import {
  defineCell,
  defineMap,
  defineOnce,
  definePriorityQueue,
  defineVec,
  defineWorkQueue,
  groupKey,
  type Network,
} from '../../src/index.ts'
import { DISKS, DisksAndPods, PODS } from '../disks-and-pods.ts'

// After a power cut, pods in memory are back before the disks. They start an empty lineage, and write to it.

function open(from: Pick<Network['collections'], 'writer'>) {
  return {
    map: from.writer(defineMap<string, string | number>('map')),
    cell: from.writer(defineCell<string>('cell')),
    once: from.writer(defineOnce<string>('once')),
    ranks: from.writer(definePriorityQueue<number, string, string>('ranks')),
    vec: from.writer(defineVec<string>('vec')),
    jobs: from.writer(defineWorkQueue<string>('jobs')),
  }
}
type Shop = ReturnType<typeof open>
const FORMS = {
  'a database': (node: Network) => open(node.database('shop')),
  'standalone collections': (node: Network) => open(node.collections),
}

async function store({ map, cell, once, ranks, vec, jobs }: Shop): Promise<void> {
  for (const key of ['inserted', 'removed']) await map.insert(key, 'stored')
  await map.insert('expiring', 'stored', { ttl: '1h' })
  await map.compareExchange('exchanged', undefined, 'stored')
  await map.insert('raised', 100)
  await map.increment('counted', 100)
  await Promise.all([cell.write('stored'), once.write('stored'), ranks.insert(1, 'key', 'stored'), vec.pushBack('stored')])
  await jobs.add('stored', { id: 'job' })
}

async function overwrite({ map, cell, once, ranks, vec, jobs }: Shop): Promise<void> {
  await map.insert('removed', 'pod')
  await Promise.all([map.clear(), vec.clear()])
  for (let i = 0; i < 30; i++) await map.insert('inserted', 'pod')
  for (const key of ['expiring', 'exchanged', 'new']) await map.insert(key, 'pod')
  for (const key of ['raised', 'counted']) await map.increment(key)
  await Promise.all([cell.write('pod'), once.write('pod'), ranks.insert(2, 'key', 'pod'), vec.pushBack('pod')])
  await using _worker = jobs.work(() => {})
  await jobs.add('pod', { id: 'job' })
  await jobs.result('job')
}

function contentsOf({ map, cell, once, ranks, vec }: Shop): unknown {
  return [Object.fromEntries(map.entries()), cell.read(), once.read(), ranks.get('key'), [...vec].toSorted()]
}

// Increments from a missing entry do not conflict, and are added.
const MAP = { inserted: 'stored', removed: 'stored', expiring: 'stored', exchanged: 'stored', raised: 100, counted: 101, new: 'pod' }
const MERGED = [MAP, 'stored', 'stored', 'stored', ['pod', 'stored']]

async function untilMerged(service: DisksAndPods<Shop>, names: readonly string[]): Promise<void> {
  const isTogether = (kind: keyof Shop): boolean =>
    names.every((name) => service.at(name)[kind].isOnline) && new Set(names.map((name) => service.at(name)[kind].group.lineage)).size === 1
  await service.until(() => (Object.keys(service.at(names[0]!)) as (keyof Shop)[]).every(isTogether))
  await service.world.run(Promise.all(Object.values(service.at(names[0]!)).map(({ when }) => when.current())))
}

async function forked(seed: string, form: keyof typeof FORMS = 'a database'): Promise<{ service: DisksAndPods<Shop>; lineage: unknown }> {
  const service = new DisksAndPods(`${seed} ${form}`, FORMS[form])
  await service.start(DISKS)
  await service.world.run(store(service.at('disk-0')))
  const { lineage } = service.at('disk-0').map.group
  await service.world.run('1s')
  await service.stop(DISKS, 'power cut')
  await service.start(PODS)
  await service.world.run(overwrite(service.at('pod-0')))
  return { service, lineage }
}

describe('with `replicas`, stored values', () => {
  it.each(['a database', 'standalone collections'] as const)('win against pods that have never seen them, in %s', async (form) => {
    const { service, lineage } = await forked('pods first', form)
    await using _ = service
    await service.launch(DISKS)
    await untilMerged(service, [...DISKS, ...PODS])
    const shop = service.at('disk-0')
    expect([shop.map.group.lineage, contentsOf(shop)]).toEqual([lineage, MERGED])
    expect(shop.jobs.get('job')).toMatchObject({ data: 'stored', state: 'waiting' })
    const warnings = service.warnings.filter((line) => line.startsWith('disk-0') && line.includes('displaced')).join('\n')
    expect(warnings).toMatch(/collection map: a merge displaced 4 .* set `existing: true` on processes without a disk/)
    expect(warnings).toContain('collection jobs: a merge displaced 1 ')
    expect(service.warnings.join('\n')).not.toContain('set `replicas`')
  })

  it('also win against a child of that lineage', async () => {
    const { service } = await forked('child')
    await using _ = service
    const parent = service.at('pod-0').map.group.lineage
    await service.stop(PODS.slice(1), 'kill')
    await service.start(PODS.slice(1))
    expect(service.at('pod-0').map.group.lineage).not.toBe(parent)
    await service.launch(DISKS)
    await untilMerged(service, [...DISKS, ...PODS])
    expect(contentsOf(service.at('disk-0'))).toEqual(MERGED)
  })

  it('also win if one disk joins the pods first, and a write that has seen them is kept', async () => {
    const { service, lineage } = await forked('one disk first')
    await using _ = service
    await service.launch(['disk-0'])
    await untilMerged(service, ['disk-0', ...PODS])
    expect(contentsOf(service.at('disk-0'))).toEqual(MERGED)
    await service.world.run(service.at('pod-0').map.insert('inserted', 'later'))
    await service.launch(DISKS.slice(1))
    await untilMerged(service, [...DISKS, ...PODS])
    expect([service.at('disk-0').map.group.lineage, contentsOf(service.at('disk-0'))]).toEqual([
      lineage,
      MERGED.with(0, { ...MAP, inserted: 'later' }),
    ])
  })
})

it('pods that have recovered from the lineage on disks have seen its values, so their later writes win', async () => {
  await using service = new DisksAndPods('descendant', FORMS['a database'])
  const { world } = service
  await service.start(DISKS)
  await service.start(PODS)
  const heal = world.partition(PODS.map((name) => service.node(name)))
  await world.run(service.at('disk-0').cell.write('disk'))
  await world.run('15s')
  await world.run(service.at('pod-0').cell.group.recover())
  await world.run(service.at('pod-0').cell.write('pod'))
  heal()
  await untilMerged(service, [...DISKS, ...PODS])
  expect(service.at('disk-0').cell.read()).toBe('pod')
})

it("a user's group on disks survives pods whose log is pruned", async () => {
  await using service = new DisksAndPods('group', (node) => {
    const machine = {
      name: 'lines',
      lines: [] as string[],
      apply: (line: string) => machine.lines.push(line),
      query: () => machine.lines,
      snapshot: () => machine.lines,
      install: (lines: string[]) => void (machine.lines = lines),
    }
    return node.groups.join({ key: groupKey('lines'), machine, retention: { entries: 16, resubmitBytes: 0 } })
  })
  const { world } = service
  await service.start(DISKS)
  await world.run(service.at('disk-0').execute('stored'))
  await service.stop(DISKS, 'power cut')
  await service.start(PODS)
  for (let i = 0; i < 100; i++) await world.run(service.at('pod-0').execute('pod'))
  await service.launch(DISKS)
  await service.until(() => new Set([...DISKS, ...PODS].map((name) => service.at(name).lineage)).size === 1)
  expect(await world.run(service.at('disk-0').query(undefined))).toMatchObject({ result: ['stored'] })
})
