import { canonical, decodeCanonical, silentLogger } from '@mosaik/core'
import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { defineSet } from '../../src/define.ts'
import { partsOf } from '../../src/definition.ts'
import { CollectionHandle } from '../../src/host/handle.ts'
import type { Change, OpenOptions } from '../../src/index.ts'
import { keyText } from '../../src/logic/keys/key-text.ts'
import { Stamper } from '../../src/logic/stamps/stamper.ts'
import { createKeyTree, treeLoader, treeSource } from '../../src/logic/structures/key-tree.ts'
import { countArgument } from '../../src/logic/values/argument.ts'
import { elementOf } from '../../src/logic/values/element.ts'
import { CommandScope } from '../../src/machine/command-scope.ts'
import { createMachine } from '../../src/machine/machine.ts'
import { mergeableKeyed, treeDraft } from '../../src/machine/merge/by-key.ts'
import { command, WRITE } from '../../src/machine/command.ts'
import { Timekeeper } from '../../src/machine/time/timekeeper.ts'
import type { CollectionMachine, MachineOptions } from '../../src/machine/types.ts'
import { CollectionWorld, type Node } from './world.ts'

// Time is the same for all kinds of collection. These tests use the smallest kind that has timers: numbered items, each
// of which is removed by its timer, or when it is a minute old.

interface Items {
  snapshot(): number[]
}

function itemsMachine(options: MachineOptions): CollectionMachine<Items> {
  const [stamper, scope] = [new Stamper(), new CommandScope()]
  let tree = createKeyTree<number>()
  const remove = (key: string): void => {
    stamper.delete(tree, key)
    scope.touch()
  }
  let next = 0 // enough for these tests, which add no item after a restart or a snapshot
  const end = (): number => (next = Math.max(next, (tree.last() ?? -1) + 1))
  const dropBefore = (position: number): void => {
    while ((tree.first() ?? Infinity) < position) remove(keyText(tree.first()!))
  }
  const time = new Timekeeper({
    level: 0,
    timerFired: remove,
    aging: { start: () => tree.first() ?? end(), end, maxAge: () => 60_000, dropBefore },
  })
  const decode = (_: string, bytes: Uint8Array): number => decodeCanonical(bytes) as number
  const draft = () => treeDraft(tree, (merged) => (tree = merged))
  return createMachine(options, {
    kind: 'set',
    state: { snapshot: () => [...tree.values()] },
    methods: () => ({
      add: command(
        [countArgument('first'), countArgument('count'), countArgument('ms')],
        { role: WRITE, level: 0, grows: 'never', result: 'plain' },
        (first, count, ms) => {
          for (let item = first; item < first + count; item++) {
            stamper.set(tree, keyText(item), item)
            if (ms > 0) time.timers.set(keyText(item), ms)
          }
        },
      ),
    }),
    result: elementOf(undefined),
    stamper,
    scope,
    time,
    entries: () => mergeableKeyed({ tree: () => tree, draft, encode: (item) => canonical(item), decode, displaced: undefined }),
    size: () => tree.size,
    heapBytes: () => 0,
    source: () => treeSource(tree, (item) => item),
    loader: () => treeLoader(decode, (loaded) => (tree = loaded)),
  })
}

class Handle extends CollectionHandle<Items, number[], Change> {
  /** Adds items. With `ms` 0 they have no timers. */
  add(first: number, ms: number, count = 1): Promise<unknown> {
    return this.send('add', [first, count, ms], undefined)
  }
}

const plain = defineSet('timed')
const own = { machine: () => itemsMachine({ id: plain.id }), writer: (context) => new Handle(context) }
const Timed = { ...plain, [Symbol.for('mosaik.collection')]: { ...partsOf(plain), ...own } }

async function group(world: CollectionWorld, count: number, options?: OpenOptions): Promise<{ node: Node; items: Handle }[]> {
  const all = (await world.some(count, { logger: silentLogger })).map((node) => ({ node, items: node.collections.writer(Timed, options) }))
  await world.together(...all.map(({ items }) => items))
  await world.pass(count > 1 ? 15_000 : 0) // newcomers become voters
  return all.toSorted((a, b) => Number(b.items.group.isLeader) - Number(a.items.group.isLeader))
}

/** Returns the virtual time at which `item` is gone. */
async function goneAt(world: CollectionWorld, items: Handle, item: number): Promise<number> {
  while (items.snapshot().includes(item)) await world.run(items.when.updated())
  return world.sim.now
}

function expectOnTime(lateness: number, allowed = 1_000): void {
  expect(lateness).toBeGreaterThanOrEqual(0)
  expect(lateness).toBeLessThan(allowed)
}

describe('timers', () => {
  it('never fire early and at most 1 s late, whatever the wall clocks do', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('timers')
    const [leader, follower] = await group(world, 3)
    for (const [item, ms] of [1, 30, 999, 5_000, 45_000].entries()) {
      await world.pass(700 * item)
      const began = world.sim.now
      await world.run(follower!.items.add(item, ms))
      world.sim.stepClock(leader!.node.endpoint, item % 2 === 0 ? 20_000 : -20_000)
      expectOnTime((await goneAt(world, leader!.items, item)) - began - ms)
    }
  })

  it('change the version only when they fire, and cost nothing while there is none', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('quiet')
    const [leader, { items } = leader!] = await group(world, 3)
    await world.run(items.add(0, 10_000))
    const { version } = items
    await world.pass(9_000)
    expect([items.version, leader!.items.version]).toEqual([version, version])
    expect(items.group.position.value.index).toBeGreaterThan(version.index)
    await goneAt(world, items, 0)
    const { index } = items.group.position.value
    await world.pass(120_000)
    // The tick that has fired the timer is followed by a last one.
    expect([items.version.index, items.group.position.value.index]).toEqual([index, index + 1])
  })

  it('are continued by a new leader', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('new leader')
    const [leader, { items } = leader!] = await group(world, 3)
    const began = world.sim.now
    await world.run(items.add(0, 40_000))
    await world.pass(20_000)
    world.crash(leader!.node)
    expectOnTime((await goneAt(world, items, 0)) - began - 40_000)
  })

  it('are continued by a member that came later, through a snapshot', async () => {
    await using world = new CollectionWorld('newcomer')
    const [first] = await group(world, 1, { retention: { entries: 8, resubmitBytes: 0 } })
    const began = world.sim.now
    await world.run(first!.items.add(0, 50_000))
    await world.pass(30_000)
    const items = (await world.node()).collections.writer(Timed)
    await world.together(first!.items, items)
    await world.run(first!.items.close())
    expectOnTime((await goneAt(world, items, 0)) - began - 50_000)
  })

  it.each(['close', 'crash'])('continue after a %s and a restart from disk, with the time in between', async (how) => {
    await using world = new CollectionWorld('restart')
    const open = ({ collections, endpoint, id }: Node): Handle =>
      collections.writer(Timed, { storage: fileLog('/data', { disk: world.sim.disk(id).mount({ clock: endpoint.clock }) }) })
    const node = await world.node()
    const before = open(node)
    await world.run(before.add(0, 40_000))
    const began = world.sim.now - 10
    await world.pass(20_500)
    if (how === 'close') await world.run(before.close())
    world.crash(node)
    world.sim.disk(node.id).killAll()
    await world.pass(10_000)
    const items = open(await world.restart(node))
    await world.run(items.when.online())
    expectOnTime((await goneAt(world, items, 0)) - began - 40_000, 100)
  })

  it('fire in several ticks when there are many', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('many')
    const { items } = (await group(world, 1))[0]!
    await world.run(items.add(0, 2_000, 10_000))
    const began = world.sim.now
    const sizes = new Set<number>()
    void (async () => {
      for await (const _ of items.group.position) sizes.add(items.snapshot().length)
    })()
    expectOnTime((await goneAt(world, items, 9_999)) - began - 2_000)
    expect([...sizes]).toEqual([10_000, 5_904, 1_808, 0])
  })
})

describe('an age limit', () => {
  it('removes no item early, and none more than 1 s late', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('ages')
    const { items } = (await group(world, 3))[1]!
    const addedAt: number[] = []
    for (let item = 0; item < 30; item++) {
      addedAt.push(world.sim.now)
      await world.run(items.add(item, 0))
      await world.pass(10 * item)
    }
    for (const [item, at] of addedAt.entries()) expectOnTime((await goneAt(world, items, item)) - at - 60_000)
  })
})
