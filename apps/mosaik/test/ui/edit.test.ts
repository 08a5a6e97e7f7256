import type { EntryKind } from '@mosaik/collections/internal'
import { sleep } from '@mosaik/core'
import { defineCell, defineMap, definePriorityQueue, defineStream, defineVec, type Definition } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { KIND_ADAPTERS } from '../../src/data/collections/kinds.ts'
import type { Handle, OpenCollection } from '../../src/ui/collection-cache.ts'
import { type CollectionEdit, type DisplayedEntry, writeEdit } from '../../src/ui/edit.ts'
import { peek } from '../../src/ui/peek.ts'

const FAST = { consensus: 'fast' } as const
const Jobs = defineMap<string, string>('jobs', undefined, FAST)
const List = defineVec<string>('list', undefined, FAST)
const Queue = definePriorityQueue<number, string, string>('queue', undefined, FAST)
const Mode = defineCell<string>('mode', undefined, FAST)
const SUPERSEDED = { code: 'ERR_SUPERSEDED' }
/**
 * One-way latency between the owner and the page, ms. The page's replica lags this far behind each write of the owner.
 */
const LATENCY = 20

type Test<Writer> = (owner: Writer, edit: (edit: CollectionEdit) => Promise<unknown>, world: SimWorld) => Promise<void>

async function withPage<Writer extends Handle>(
  kind: EntryKind,
  definition: Definition<unknown, Writer>,
  test: Test<Writer>,
): Promise<void> {
  await using world = simWorld({ seed: 1 })
  const ann = await world.node('net')
  const page = await world.node('net', { discovery: { bootstrap: ann.local.addresses } })
  world.shapePath(ann, page, { latency: LATENCY, jitter: 0 })
  const [owner, handle] = [ann.collections.writer(definition), page.collections.writer(definition, { preference: 'observer' })]
  const open = { kind, handle, adapter: KIND_ADAPTERS[kind] } as OpenCollection
  await world.run(handle.when.online())
  await world.run(() => test(owner, (edit) => writeEdit(open, edit), world))
}

/** Resolves after the page has compared an entry, and before its write arrives. An edit begins with a write that changes nothing. */
async function duringEdit(owner: Handle, world: SimWorld): Promise<void> {
  await owner.when.updated()
  await sleep(world.clock, 1.5 * LATENCY)
}

const shown = (entry: object): DisplayedEntry =>
  Object.fromEntries(Object.entries(entry).map(([field, value]) => [field, JSON.stringify(value)]))
const done = (key: string): DisplayedEntry => shown({ key, value: 'done' })

it('removes several entries of a map, and none when one has changed', () =>
  withPage('map', Jobs, async (jobs, edit, world) => {
    await jobs.extend(['a', 'b', 'c'].map((key) => [key, 'done']))
    await sleep(world.clock, 1_000)
    await jobs.insert('b', 'restarted')
    await expect(edit({ old: [done('a'), done('b')] })).rejects.toMatchObject(SUPERSEDED)
    expect(jobs.size).toBe(3)
    await edit({ old: [done('a'), done('c')] })
    expect([...jobs]).toEqual([['b', 'restarted']])
  }))

it('sets a ttl, and keeps it through an edit or a refused removal', () =>
  withPage('map', Jobs, async (jobs, edit, world) => {
    await edit({ old: [], put: { ...shown({ key: 'a', value: 'new' }), ttl: '1m' } })
    await sleep(world.clock, 20_000)
    await edit({ old: [shown({ key: 'a', value: 'new' })], put: { value: '"done"', ttl: '' } })
    await expect(edit({ old: [done('a'), done('b')] })).rejects.toMatchObject(SUPERSEDED)
    expect(jobs.ttlOf('a')).toBeCloseTo(40_000, -4)
    await edit({ old: [done('a')], put: { value: '"done"', ttl: 'never' } })
    expect(jobs.ttlOf('a')).toBeUndefined()
  }))

it('keeps a lease through an unchanged save and a refused removal', async () => {
  await using world = simWorld({ seed: 1 })
  const ann = await world.node('net')
  const bob = await world.node('net', { discovery: { bootstrap: ann.local.addresses } })
  const handle = ann.collections.writer(Jobs)
  await world.run(handle.when.online())
  const holder = bob.collections.writer(Jobs, { preference: 'observer' })
  const edit = (change: CollectionEdit) => writeEdit({ kind: 'map', handle, adapter: KIND_ADAPTERS.map } as OpenCollection, change)
  await world.run(async () => {
    await holder.insert('a', 'done', { lease: true })
    await edit({ old: [done('a')], put: { value: '"done"', ttl: '' } })
    await expect(edit({ old: [done('a'), done('b')] })).rejects.toMatchObject(SUPERSEDED)
    await holder.close()
    await sleep(world.clock, 30_000)
  })
  expect(handle.has('a')).toBe(false)
})

it('keeps and names an entry that changes while several are removed', () =>
  withPage('map', Jobs, async (jobs, edit, world) => {
    await jobs.extend(['a', 'b'].map((key) => [key, 'done']))
    const late = expect(edit({ old: [done('a'), done('b')] })).rejects.toThrow('changed "b" meanwhile; only the other entries were removed')
    await duringEdit(jobs, world)
    await jobs.insert('b', 'restarted')
    await late
    expect([...jobs]).toEqual([['b', 'restarted']])
  }))

it('neither removes nor replaces an entry of a queue whose value or priority has changed', () =>
  withPage('priority-queue', Queue, async (queue, edit, world) => {
    const old = [shown({ priority: 1, key: 'a', value: 'done' })]
    const changes = [() => queue.updateValue('a', 'restarted'), () => queue.updatePriority('a', 2)]
    for (const change of changes) {
      for (const attempt of [{ old }, { old, put: shown({ priority: 5, value: 'mine' }) }]) {
        await queue.insert(1, 'a', 'done')
        await sleep(world.clock, 1_000)
        await change()
        const before = [...queue]
        await expect(edit(attempt)).rejects.toMatchObject(SUPERSEDED)
        expect([...queue]).toEqual(before)
      }
    }
    await queue.insert(1, 'b', 'theirs')
    await expect(edit({ old: [], put: shown({ priority: 5, key: 'b', value: 'mine' }) })).rejects.toMatchObject({
      code: 'ERR_ALREADY_EXISTS',
    })
    await queue.insert(1, 'a', 'done')
    await edit({ old, put: shown({ priority: 5, value: 'mine' }) })
    await edit({ old: [shown({ priority: 1, key: 'b', value: 'theirs' })] })
    expect([...queue]).toEqual([[5, 'a', 'mine']])
  }))

it.each([{}, { put: shown({ value: 'mine' }) }])('leaves a list alone whose items have moved before or during the edit %o', (change) =>
  withPage('vec', List, async (list, edit, world) => {
    await list.extend(['a', 'b'])
    await sleep(world.clock, 1_000)
    await list.pushFront('x')
    await expect(edit({ old: [shown({ index: 0, value: 'a' })], ...change })).rejects.toThrow('nothing was written')
    expect([...list]).toEqual(['x', 'a', 'b'])
    const late = expect(edit({ old: [shown({ index: 0, value: 'x' })], ...change })).rejects.toThrow('"y" was put back')
    await duringEdit(list, world)
    await list.pushFront('y')
    await late
    expect([...list]).toEqual(['y', 'x', 'a', 'b'])
  }),
)

it('removes an item of a list once when two windows ask at the same time', () =>
  withPage('vec', List, async (list, edit) => {
    await list.extend(['a', 'b'])
    const removal = { old: [shown({ index: 0, value: 'a' })] }
    const outcomes = await Promise.allSettled([edit(removal), edit(removal)])
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { message: expect.stringContaining('nothing was written') } }])
    expect([...list]).toEqual(['b'])
  }))

it('leaves a cell alone that has changed', () =>
  withPage('cell', Mode, async (mode, edit) => {
    await mode.write('theirs')
    const [old, put] = [[shown({ value: 'old' })], shown({ value: 'mine' })]
    for (const attempt of [{ old }, { old, put }, { old: [], put }]) await expect(edit(attempt)).rejects.toMatchObject(SUPERSEDED)
    expect(mode.get()).toBe('theirs')
  }))

it('refuses an incomplete edit', () =>
  withPage('map', Jobs, async (jobs, edit) => {
    await jobs.insert('a', 'done')
    await expect(edit({ old: [] })).rejects.toThrow('the edit is empty')
    await expect(edit({ old: [done('a')], put: {} })).rejects.toThrow('the value is missing')
    await expect(edit({ old: [{ key: '"a"' }] })).rejects.toThrow('the value is missing')
    await expect(edit({ old: [{ key: '"a"', value: '"do…' }] })).rejects.toThrow('too long')
    expect([...jobs]).toEqual([['a', 'done']])
  }))

it('sends a long stream item as JSON, truncated', async () => {
  await using world = simWorld({ seed: 1 })
  const ann = await world.node('net')
  const page = await world.node('net', { discovery: { bootstrap: ann.local.addresses } })
  const Pages = defineStream<{ text: string }>('pages')
  const producer = ann.streams.produce(Pages)
  const items = peek(page, { streams: [{ id: Pages.id, name: 'pages' }] } as never, Pages.id, {})
  const sent = async (text: string): Promise<unknown> => {
    const [{ value }] = await world.run(Promise.all([items.next(), producer.send({ text })]))
    return JSON.parse(String(value))
  }
  expect(await sent('short')).toEqual({ text: 'short' })
  expect(await sent('x'.repeat(20_000))).toBe(`{"text":"${'x'.repeat(9_991)}…`)
})
