import { buffer } from 'node:stream/consumers'
import { sleep, uniqueId } from '@mosaik/core'
import type { Codec, TicketValidator } from '@mosaik/core'
import { defineCell, defineMap, defineOnce, definePriorityQueue, defineSet, defineVec, fileLog } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { expect, it } from 'vitest'
import { decodeBackup, encodeBackup } from '../../src/data/backup/file.ts'
import { FAST } from '../commands/collections.ts'
import { inWorld } from './rig.ts'

/** A codec whose bytes sort differently from its values. */
const decimal: Codec<number> = { encode: (n) => Buffer.from(String(n)), decode: (bytes) => Number(Buffer.from(bytes).toString()) }
const deep = (levels: number): unknown => (levels === 0 ? 'core' : [deep(levels - 1)])
const KEYS = ['', '\0', '\ufeffü', '7', 7, -1.5, 0, -Infinity, 7n, 2n ** 70n, null, new Date(5), Uint8Array.of(1), { a: [1] }, deep(30)]
const VALUES = [...KEYS, Number.NaN, new Set([1]), new Map([[1n, 'x']]), Float32Array.of(1.5), 'x'.repeat(300_000)]
const STAFF: TicketValidator = { class: uniqueId('staff'), signature: uniqueId('staff'), validate: () => 'never' }
const Stock = defineMap<string, number>('stock', undefined, FAST)

function openAll({ collections }: Network) {
  return {
    map: collections.writer(defineMap<unknown, unknown>('map', undefined, { ...FAST, version: 2 })),
    older: collections.writer(defineMap<unknown, unknown>('map', undefined, FAST)),
    coded: collections.writer(defineMap('coded', { key: decimal, value: decimal }, { ...FAST, version: 1, secret: 'a,b' })),
    vec: collections.writer(defineVec<unknown>('vec', undefined, FAST)),
    set: collections.writer(defineSet<unknown>('set', undefined, FAST)),
    cell: collections.writer(defineCell<unknown>('cell', undefined, FAST)),
    unset: collections.writer(defineCell<unknown>('unset', undefined, FAST)),
    once: collections.writer(defineOnce<unknown>('once', undefined, FAST)),
    queue: collections.writer(definePriorityQueue<number | bigint | string, string, unknown>('queue', undefined, { ...FAST, capacity: 5 })),
    ranks: collections.writer(definePriorityQueue<number, string, number>('ranks', { priority: decimal }, FAST)),
  }
}

function contentOf(all: ReturnType<typeof openAll>): unknown {
  return Object.entries(all).map(([name, handle]) => [name, 'read' in handle ? handle.read() : [...(handle as Iterable<unknown>)]])
}

it('a network of another name that has other data equals the saved one after a restore', async () => {
  const secrets = ['wrong', 'a,b']
  const [backup, saved] = await inWorld(async ({ node, save }) => {
    const all = openAll(await node())
    for (const [i, key] of KEYS.entries()) await Promise.all([all.map.insert(key, VALUES.at(-1 - i)), all.set.insert(key)])
    for (const value of VALUES) await all.vec.pushFront(value)
    await all.coded.extend([[10, 1], [9, 2]]) // prettier-ignore
    await Promise.all([all.cell.write(null), all.once.write(new Date(1))])
    await all.queue.extend([[1, 'b', 1], [1, 'a', 2], [1n, 'c', 3], ['x', 'd', 4], [-2, 'e', 5]]) // prettier-ignore
    await all.ranks.extend([[10, 'a', 1], [9, 'b', 2]]) // prettier-ignore
    return [await save({ secrets }), contentOf(all)] as const
  })
  expect(backup.missing).toEqual([])
  const read = await decodeBackup(await buffer(encodeBackup(backup)), 'file')
  await inWorld(async ({ node, restore }) => {
    const all = openAll(await node('staging'))
    await Promise.all([all.map.extend([[7, 'changed'], ['extra', 1]]), all.older.insert(1, 1), all.set.insert(deep(29)), all.set.insert([deep(28), [deep(28)]])]) // prettier-ignore
    await Promise.all([
      all.vec.extend([VALUES.at(-1), 'other', VALUES.at(-3)]),
      all.cell.write(1),
      all.unset.write(1),
      all.ranks.insert(1, 'z', 0),
    ])
    await all.queue.extend([[1n, 'c', 3], ['y', 'v', 0], ['y', 'w', 0], ['y', 'x', 0], ['y', 'y', 0]]) // prettier-ignore
    const results = await restore(read, { secrets }, 'staging')
    expect(contentOf(all)).toStrictEqual(saved)
    expect(results).toMatchObject(Array.from({ length: 10 }, () => ({ differing: 0, hasOtherOptions: false })))
    expect(await restore(read, { secrets, replace: false }, 'staging')).toMatchObject(results.map(() => ({ written: 0, removed: 0 })))
  })
})

it('saves one version of a collection that is written all the time', () =>
  inWorld(async ({ node, save, restore, world }) => {
    const Pages = defineMap<number, { round: number; text: string }>('pages', undefined, FAST)
    const pages = (await node()).collections.writer(Pages)
    await pages.extend(Array.from({ length: 40 }, (_, key) => [key, { round: 0, text: 'x'.repeat(100_000) }]))
    const write = (round: number): Promise<unknown> => pages.extend([0, 39].map((key) => [key, { round, text: '' }]))
    const writes: Promise<unknown>[] = []
    const backup = await save({ onProgress: () => void writes.push(write(writes.length + 1)) })
    await Promise.all(writes)
    expect(pages.get(39)?.round).toBeGreaterThan(5)

    const restored = (await node('staging')).collections.writer(Pages)
    await sleep(world.clock, 1_000)
    await restore(backup, {}, 'staging')
    expect([restored.size, restored.get(0)?.round, restored.get(39)?.round]).toEqual([40, 0, 0])
  }))

it('names the collections that it cannot save, and saves the best copy of one without a majority when asked', () =>
  inWorld(async ({ node, save, restore, world }) => {
    const [ann, bob, eve] = [await node(), await node(), await node()]
    const open = (network: Network, name: string) =>
      network.collections.writer(Stock, {
        storage: fileLog('/log', { disk: world.disk(name).mount({ clock: network.discovery.endpoint.clock }) }),
      })
    const [stock] = [open(ann, 'ann'), open(bob, 'bob'), open(eve, 'eve')] as const
    ann.collections.writer(defineSet('vault', undefined, { ...FAST, secret: 'sesame' }))
    ann.collections.writer(defineVec('staff', undefined, { ...FAST, requireTicket: STAFF }))
    ann.collections.writer(defineCell('unfounded', undefined, { consensus: { minMembers: 2 } }))
    bob.collections.writer(defineCell('gone', undefined, FAST))
    await stock.group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === 3)
    await stock.insert('bolts', 1)
    for (const network of [bob, eve]) world.crash(network)
    await stock.when.offline()

    const { collections, missing } = await save()
    expect(collections).toEqual([])
    expect(missing.map(({ title, reason }) => `${title}: ${reason}`).toSorted()).toEqual([
      expect.stringMatching(/^cell gone: no member reports the collection/),
      expect.stringMatching(/^cell unfounded: the collection has no majority/),
      expect.stringMatching(/^map stock: the collection has no majority.*--stale/),
      expect.stringMatching(/^set \w{10}: the collection has a secret/),
      expect.stringMatching(/^vec staff: .*ticket/),
    ])
    const stale = await save({ stale: true, exclude: ['vault', 'staff', 'gone'] })
    expect(stale).toMatchObject({ collections: [{ name: 'stock', isStale: true }], missing: [{ title: 'cell unfounded' }] })
    const restored = (await node('staging')).collections.writer(Stock)
    await restore(stale, {}, 'staging')
    expect([...restored]).toEqual([['bolts', 1]])
  }))

it('changes nothing unless every collection can be restored', () =>
  inWorld(async ({ node, save, restore }) => {
    const fill = async ({ collections }: Network, value: number, capacity: number, secret?: { secret: string }) => {
      await collections.writer(defineOnce('id', undefined, FAST)).write(value)
      await collections.writer(definePriorityQueue('top', undefined, { ...FAST, capacity })).extend([[1, 'a', 1], [2, 'b', 2]]) // prettier-ignore
      await collections.writer(defineSet('vault', undefined, { ...FAST, ...secret })).insert(value)
      return collections.writer(Stock)
    }
    const ann = await node()
    await (await fill(ann, 1, 2, { secret: 'sesame' })).insert('bolts', 1)
    await ann.collections.writer(defineVec('closed', undefined, FAST)).pushBack(1)
    const backup = await save({ secrets: ['sesame'] })
    const stock = await fill(await node('staging'), 2, 1)
    const { message } = (await restore(backup, {}, 'staging').catch((error: unknown) => error)) as Error
    expect(message.split('\n').toSorted()).toEqual([
      expect.stringMatching(/once id: the once collection already has a different value/),
      expect.stringMatching(/queue top: the queue has a capacity of 1, but the file has 2/),
      expect.stringMatching(/set \w{10}: the collection was saved with a secret/),
      expect.stringMatching(/vec closed: no program has the collection open/),
      expect.stringMatching(/^nothing was changed, since 4 of 5/),
    ])
    expect(stock.size).toBe(0)
  }))

it('continues an interrupted restore, never hides an entry that stays, and reports writes of others', () =>
  inWorld(async ({ node, save, restore }) => {
    const pages = (await node()).collections.writer(defineMap<string, string>('pages', undefined, FAST))
    const entries = ['a', 'b', 'c', 'd'].map((key): [string, string] => [key, key.repeat(600_000)])
    await pages.extend(entries)
    const backup = await save()
    await pages.removeMany(['b', 'c', 'd'])
    let wasHidden = false
    pages.group.position.until(() => (wasHidden ||= !pages.has('a'))).catch(() => {})

    await expect(restore(backup, { replace: false })).rejects.toThrow(
      'the collection already has 1 entry; pass --replace to write 3 and remove 0',
    )
    const stop = new AbortController()
    await expect(restore(backup, { signal: stop.signal, onProgress: () => stop.abort() })).rejects.toMatchObject({
      code: 'ERR_INTERRUPTED',
    })
    expect(pages.size).toBe(2)
    const results = await restore(backup, { onProgress: () => void pages.insert('late', '') })
    expect(results).toMatchObject([{ written: 2, removed: 0, differing: 1 }])
    expect([...pages]).toEqual([...entries, ['late', '']])
    expect(wasHidden).toBe(false)
  }))

it('fails when the replicas have a codec that refuses the saved bytes', () =>
  inWorld(async ({ node, save, restore }) => {
    await (await node()).collections.writer(Stock).insert('bolts', 1)
    const backup = await save()
    await (await node('staging')).collections.writer(defineMap('stock', { value: decimal }, FAST)).when.online()
    await expect(restore(backup, {}, 'staging')).rejects.toThrow("the collection's replicas refuse 1 entry")
  }))
