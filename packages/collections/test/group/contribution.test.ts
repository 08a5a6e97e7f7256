import { format } from 'node:util'
import { MosaikError } from '@mosaik/core'
import { fileLog, memoryLog } from '@mosaik/raft'
import type { LogStore } from '@mosaik/raft'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { defineMap, defineVec } from '../../src/index.ts'
import type { Collection, MapWriter } from '../../src/index.ts'
import { IN_DATABASE } from '../forms.ts'
import { CollectionWorld, outcome } from './world.ts'
import type { Node } from './world.ts'

const Files = defineMap<string, string>('files', undefined, { consensus: 'fast' })
const Lines = defineVec<string>('lines', undefined, { consensus: 'fast' })
/** The log is compacted almost at once, so only a merge of states can deliver the writes. */
const retention = { entries: 8, resubmitBytes: 0 }
/** A state with this many values is sent in as many pieces, and takes four seconds on a slow link. */
const FILES = 40
const VALUE = 'x'.repeat(70_000)
const NARROW = { bandwidth: 700_000 }

type Writer = MapWriter<string, string>

async function fill(world: CollectionWorld, files: Writer, prefix: string, count: number, value = 'small'): Promise<void> {
  for (let i = 0; i < count; i++) await world.run(files.insert(`${prefix} ${i}`, value))
}

function diskOf(world: CollectionWorld, node: Node): LogStore {
  return fileLog('/data', { disk: world.sim.disk(node.id).mount({ clock: node.endpoint.clock }) })
}

async function superseded({ group }: Collection<unknown>): Promise<void> {
  for await (const event of group.events()) if (event.type === 'superseded') return
}

function narrow(world: CollectionWorld, from: readonly Node[], to: Node): void {
  for (const { endpoint } of from) world.sim.shapePath(endpoint, to.endpoint, NARROW)
}

/** Returns a lineage of one member that continues, and one of `others` with a large state that yields to it. */
async function forked(
  world: CollectionWorld,
  main: Node,
  others: readonly Node[],
  open = (node: Node) => node.collections.writer(Files, { retention }),
) {
  const heal = world.partition(...others)
  const continuing = open(main)
  const ending = others.map(open)
  await world.together(...ending)
  await fill(world, continuing, 'main', 2 * FILES)
  await fill(world, ending[0]!, 'other', FILES, VALUE)
  await world.level(ending[0]!, ...ending)
  narrow(world, others, main)
  heal()
  return { continuing, ending }
}

/**
 * Waits until `member` has joined the lineage of `continuing`, and that lineage has appended a quarter of the pieces.
 */
async function halfway(world: CollectionWorld, continuing: Collection<unknown>, member: Collection<unknown>): Promise<void> {
  await world.until(
    () => member.group.lineage === continuing.group.lineage,
    () => 'the member joins',
  )
  const { index } = continuing.group.position.value
  await world.until(
    () => continuing.group.position.value.index >= index + FILES / 4,
    () => 'pieces arrive',
  )
}

it('pieces stay unseen until the last one, and the contributor waits for it', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('unseen', { quorum: 1 })
  const [main, other] = await world.some(2)
  const { continuing, ending } = await forked(world, main!, [other!])
  await halfway(world, continuing, ending[0]!)
  expect([continuing.size, ending[0]!.isOnline]).toEqual([2 * FILES, false])
  expect(ending[0]!.group.status().missing).toBeUndefined()
  const sizes = new Set<number>()
  const merged = continuing.group.position.until(() => sizes.add(continuing.size).has(3 * FILES - 1))
  expect((await world.run(ending[0]!.remove('other 0'))).result).toBe(VALUE)
  await world.run(merged)
  expect([...sizes]).toEqual([2 * FILES, 3 * FILES, 3 * FILES - 1])
})

it.each([0, 1])(
  'of two members with the same state one sends, and either finishes when the other is killed (%d)',
  { tags: ['slow'] },
  async (killed) => {
    await using world = new CollectionWorld('resume', { quorum: 1 })
    const [main, ...others] = await world.some(3)
    const storage = memoryLog()
    const open = (node: Node): Writer => node.collections.writer(Files, node === main ? { storage } : { retention })
    const { continuing, ending } = await forked(world, main!, others, open)
    await halfway(world, continuing, ending[0]!)
    await halfway(world, continuing, ending[1]!)
    world.crash(others[killed]!)
    await world.until(
      () => continuing.size === 3 * FILES,
      () => `the merge; the sizes are ${[continuing, ...ending].map(({ size }) => size).join(', ')}`,
    )
    const log = await storage.entries(1, storage.last.index)
    expect(log.filter(({ bytes }) => Buffer.from(bytes).includes('other 11'))).toHaveLength(1) // a key of the first half
  },
)

it('a member on disk that is killed during its contribution finishes it after the restart', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('restart', { quorum: 1 })
  const [main, other] = await world.some(2)
  const open = (node: Node): Writer => node.collections.writer(Files, { retention, storage: diskOf(world, node) })
  const { continuing, ending } = await forked(world, main!, [other!], open)
  await halfway(world, continuing, ending[0]!)
  world.crash(other!)
  world.sim.disk(other!.id).cutPower()
  const again = open(await world.restart(other!))
  await world.together(continuing, again)
  expect([continuing.size, again.size]).toEqual([3 * FILES, 3 * FILES])
})

it('a member that joins by a snapshot during a contribution merges as the others do', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('joiner', { quorum: 1 })
  const [main, other] = await world.some(2)
  const { continuing, ending } = await forked(world, main!, [other!])
  await halfway(world, continuing, ending[0]!)
  await world.run(Promise.all(Array.from({ length: 30 }, (_, i) => continuing.insert(`more ${i}`, 'small'))))
  await world.pass(200)
  const node = await world.node()
  const late = node.collections.reader(Files, { retention })
  await world.run(late.when.online())
  expect(late.size).toBe(2 * FILES + 30)
  const incarnationOf = (): unknown => late.group.members.value.find(({ peerId }) => peerId === node.id)?.incarnation
  const incarnation = incarnationOf()
  await world.together(continuing, ending[0]!)
  await world.level(continuing, late)
  expect([...late.keys()]).toEqual([...continuing.keys()])
  expect(incarnationOf()).toBe(incarnation) // without the pieces it would have returned as a new member
})

it('the leader drops the pieces of a state whose only holder has died', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('abandoned', { quorum: 1 })
  const warnings: string[] = []
  const ignore = (): void => {}
  const warn = (...args: unknown[]): void => void warnings.push(format(...args))
  const main = await world.node({ logger: { debug: ignore, info: ignore, warn, error: warn } })
  const other = await world.node()
  const { continuing, ending } = await forked(world, main, [other])
  await halfway(world, continuing, ending[0]!)
  world.crash(other)
  await world.pass(200_000)
  expect(warnings.filter((line) => line.includes('abandoning a merge'))).toHaveLength(1)
  expect(continuing.size).toBe(2 * FILES)
})

it('a member starts again in a third lineage when the second one ends before the merge', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('third', { quorum: 1 })
  const [main, other, third] = await world.some(3)
  const rejoin = world.partition(third!)
  const last = third!.collections.writer(Files, { retention })
  await fill(world, last, 'third', 4 * FILES)
  const { continuing, ending } = await forked(world, main!, [other!])
  await halfway(world, continuing, ending[0]!)
  world.crash(main!)
  rejoin()
  await world.together(last, ending[0]!)
  await world.until(
    () => last.size === 7 * FILES,
    () => `all three states, not ${last.size} entries`,
  )
})

it.each(sized([2], [2, 4]))(
  'a member on disk that passes through %d lineages before a merge brings all their states after a restart',
  { tags: ['slow'] },
  async (count) => {
    await using world = new CollectionWorld('passage', { quorum: 1 })
    const [traveller, ...hosts] = await world.some(count + 1)
    const open = (node: Node): Writer => node.collections.writer(Files, { retention, storage: diskOf(world, node) })
    const heals = hosts.map((host) => world.partition(host))
    const [own, ...lineages] = [traveller!, ...hosts].map(open) as [Writer, ...Writer[]]
    await fill(world, own, 'own', FILES, VALUE)
    for (const [i, files] of lineages.entries()) await fill(world, files, `host ${i}`, FILES * (i + 2))
    for (const [i, files] of [own, lineages[0]!].entries()) await world.run(files.insert('contested', `side ${i}`))
    for (const [i, host] of hosts.entries()) {
      if (i > 0) world.crash(hosts[i - 1]!)
      world.sim.shapePath(traveller!.endpoint, host.endpoint, { bandwidth: 20_000 })
      heals[i]!()
      await world.until(
        () => own.group.lineage === lineages[i]!.group.lineage,
        () => `the move to lineage ${i}`,
      )
      await world.pass(2_000)
    }
    world.crash(traveller!)
    world.sim.disk(traveller!.id).cutPower()
    const again = await world.restart(traveller!)
    narrow(world, [again], hosts.at(-1)!)
    await world.together(lineages.at(-1)!, open(again))
    const last = lineages.at(-1)!
    expect(last.size).toBe(1 + (FILES * ((count + 1) * (count + 2))) / 2)
    expect([last.get('contested'), hosts.at(-1)!.collections.describe()[0]?.displaced?.count]).toEqual(['side 0', 1])
  },
)

it('values that the lineage holds are not sent, and a state that adds nothing is not sent at all', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('abridged', { quorum: 1 })
  const nodes = await world.some(3)
  const [a, , c] = nodes.map((node) => node.collections.writer(Files, { retention }))
  await fill(world, a!, 'shared', FILES, VALUE)
  await world.pass(3_000)
  const merge = async (write: () => Promise<unknown>) => {
    const heal = world.partition(nodes[2]!)
    await world.until(
      () => c!.isOnline && c!.group.lineage !== a!.group.lineage,
      () => 'a fork',
    )
    await write()
    heal()
    await world.until(
      () => c!.group.lineage === a!.group.lineage,
      () => 'the member joins',
    )
    for (const node of nodes.slice(0, 2)) narrow(world, [nodes[2]!], node)
    const [index, since] = [a!.group.position.value.index, world.sim.now]
    await world.together(a!, c!)
    const cost = { ms: world.sim.now - since, entries: a!.group.position.value.index - index }
    await world.pass(3_000)
    return cost
  }
  // Each lineage of a database writes the gate of its locks, so its keys are always sent.
  expect((await merge(async () => {})).entries).toBeLessThan(IN_DATABASE ? FILES + 5 : 3)
  expect((await merge(() => world.run(c!.insert('new', 'value')))).ms).toBeLessThan(2_000)
  expect(a!.get('new')).toBe('value')
})

it(
  'quorum members that are spread over two lineages without a leader gather in one, with the writes of both',
  { tags: ['slow'] },
  async () => {
    await using world = new CollectionWorld('gather', { quorum: 1 })
    const nodes = await world.some(3)
    const open = (node: Node, quorum: number) => node.collections.writer(Lines, { quorum, storage: diskOf(world, node) })
    const heal = world.partition(nodes[2]!)
    const before = nodes.map((node) => open(node, 1))
    await world.run(Promise.all([before[0]!.pushBack('left'), before[2]!.pushBack('right')]))
    await world.level(before[0]!, before[1]!)
    await world.run(Promise.all(before.map((lines) => lines.close())))
    const after = nodes.map((node) => open(node, 3))
    expect(await world.run(outcome(after[0]!.pushBack('refused', { timeout: '2s' })))).toBe('ERR_OFFLINE')
    heal()
    await world.together(...after)
    await world.until(
      () => after.every(({ length }) => length === 2),
      () => 'both lines',
    )
    expect([...after[0]!].sort()).toEqual(['left', 'right'])
  },
)

it('a member on disk that has abandoned its lineage for lack of a quorum merges its state after a restart', async () => {
  await using world = new CollectionWorld('abandoned and restarted', { quorum: 1 })
  const [a, b] = await world.some(2)
  const open = (node: Node, quorum: number) => node.collections.writer(Lines, { quorum, storage: diskOf(world, node) })
  const heal = world.partition(b!)
  const [long, short] = [open(a!, 1), open(b!, 1)]
  for (const line of ['a0', 'a1', 'a2', 'a3', 'a4', 'a5']) await world.run(long.pushBack(line))
  await world.run(short.extend(['b0', 'b1']).then(() => short.popFront()))
  await world.run(Promise.all([long.close(), short.close()]))
  const [stayer, leaver] = [open(a!, 2), open(b!, 2)]
  heal()
  await world.until(
    () => leaver.group.lineage !== undefined && leaver.group.lineage === stayer.group.lineage,
    () => 'one lineage',
  )
  if (IN_DATABASE) await stayer.when.reaches(stayer.version) // it has yet to catch up
  expect(stayer.includes('b1')).toBe(false)
  world.crash(b!)
  world.sim.disk(b!.id).killAll()
  await world.together(stayer, open(await world.restart(b!), 2))
  await world.until(
    () => stayer.includes('b1'),
    () => 'the merge',
  )
  expect([...stayer]).toEqual(['a0', 'a1', 'a2', 'a3', 'a4', 'a5', 'b1'])
})

it('a member keeps its writes until it has caught up, although the log of the lineage that it joins has them', async () => {
  await using world = new CollectionWorld('older snapshot', { quorum: 1 })
  const nodes = await world.some(2)
  const Patient = defineMap<string, string>('files')
  const handles = nodes.map((node) => node.collections.writer(Patient, { retention }))
  await world.together(...handles)
  if (handles[0]!.group.leader === nodes[0]!.id) for (const list of [nodes, handles]) list.reverse() // a leader would continue alone
  const [[a, b], [sleeper, server]] = [nodes, handles]
  await fill(world, sleeper!, 'in the snapshot', 16)
  await world.pass(15_000)
  await fill(world, sleeper!, 'in the log', 3)
  await world.level(sleeper!, server!)
  world.sim.pause(a!.endpoint)
  await world.pass(45_000)
  const moved = superseded(sleeper!)
  world.sim.resume(a!.endpoint)
  await world.run(moved)
  expect(sleeper!.size).toBeLessThan(19)
  world.crash(b!)
  await world.run(sleeper!.when.online())
  expect(sleeper!.size).toBe(19)
})

it('a newcomer whose connection breaks while it fetches the stamps does not take the state without them', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('flap', { quorum: 1 })
  const [a, b] = await world.some(2)
  const first = a!.collections.writer(Lines, { retention })
  await world.run(first.extend(Array.from({ length: 10_000 }, () => '')))
  for (let i = 0; i < 30; i++) await world.run(first.truncate(10_000))
  await world.pass(500)
  world.sim.shapePath(a!.endpoint, b!.endpoint, { bandwidth: 50_000 })
  const late = b!.collections.writer(Lines, { retention })
  await world.run(late.group.when.online())
  await world.pass(200)
  const reconnect = world.partition(b!)
  await world.pass(2_000)
  world.sim.shapePath(a!.endpoint, b!.endpoint, { bandwidth: 100_000_000 })
  reconnect()
  await world.run(late.group.position.until(({ index }) => index > 0))
  const heal = world.partition(b!)
  await world.run(late.pushBack('late', { timeout: '30s' }))
  heal()
  await world.until(
    () => first.back() === 'late',
    () => 'the merge',
  )
  expect(first.length).toBe(10_001)
})

it('a disk that fails while its member joins another lineage ends the collection on that node', async () => {
  await using world = new CollectionWorld('full', { quorum: 1 })
  const [a, b] = await world.some(2)
  const heal = world.partition(b!)
  const storage = diskOf(world, b!)
  storage.succeed = () => Promise.reject(new MosaikError('ERR_STORAGE', 'the disk is full'))
  const [continuing, ending] = [a!.collections.writer(Files, { storage: diskOf(world, a!) }), b!.collections.writer(Files, { storage })]
  await fill(world, continuing, 'main', 2)
  await fill(world, ending, 'other', 1)
  heal()
  expect(await world.run(outcome(ending.group.position.until(() => false)))).toBe('ERR_STORAGE')
})

it('a reader whose only voter on disk is gone joins the lineage of the next writer', async () => {
  await using world = new CollectionWorld('stranded', { quorum: 1 })
  const [a, b, c] = await world.some(3)
  const [writer, reader] = [a!.collections.writer(Files, { storage: diskOf(world, a!) }), b!.collections.reader(Files)]
  await fill(world, writer, 'old', 1)
  await world.level(writer, reader)
  world.crash(a!)
  const heal = world.partition(c!)
  const next = c!.collections.writer(Files)
  await fill(world, next, 'new', 1)
  heal()
  await world.together(reader, next)
  expect([...reader.keys()]).toEqual(['new 0', 'old 0'])
})

it('close() hands the writes of a member without a majority to a leader in reach', async () => {
  await using world = new CollectionWorld('last chance', { quorum: 1 })
  const [a, b, c] = await world.some(3)
  const heal = world.partition(c!)
  const [lost, survivor, other] = [a!, b!, c!].map((node) => node.collections.writer(Files))
  await world.pass(3_000)
  await fill(world, lost!, 'kept', 1)
  await fill(world, other!, 'other', 1)
  world.crash(a!)
  await world.run(survivor!.when.offline())
  heal()
  await world.run(survivor!.group.bonds.until((bonds) => bonds.some(({ peerId }) => peerId === c!.id)))
  await world.pass(100)
  await world.run(survivor!.close())
  expect([...other!.keys()]).toEqual(['kept 0', 'other 0'])
})

it('a piece that needs longer than all timeouts arrives over a narrow link', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('slow piece', { quorum: 1 })
  const Patient = defineMap<string, string>('files', undefined, { consensus: { maxVoters: 1 } })
  const [a, b] = await world.some(2)
  const heal = world.partition(b!)
  const [continuing, ending] = [a!.collections.writer(Patient), b!.collections.writer(Patient)]
  await fill(world, continuing, 'main', 2)
  await fill(world, ending, 'other', 1, 'x'.repeat(3_000_000))
  world.sim.shapePath(b!.endpoint, a!.endpoint, { bandwidth: 40_000 })
  heal()
  await world.run(continuing.group.position.until(() => continuing.size === 3))
  expect(continuing.get('other 0')).toHaveLength(3_000_000)
})

it('a refused write does not run again after a restart, although the store has yet to mark its lineage as handed over', async () => {
  await using world = new CollectionWorld('refused', { quorum: 1 })
  const Locks = defineMap<string, string>('locks')
  const [main, other] = await world.some(2)
  const heal = world.partition(other!)
  const [continuing, ending] = [main!, other!].map((node) => node.collections.writer(Locks, { storage: diskOf(world, node) }))
  await fill(world, continuing!, 'lock', 4)
  await world.run(ending!.insert('other', 'small'))
  expect((await world.run(ending!.compareExchange('lock 0', 'small', 'stolen'))).result).toBe(false)
  heal()
  await world.run(superseded(ending!))
  world.crash(other!)
  world.sim.disk(other!.id).killAll()
  const node = await world.restart(other!)
  const storage = diskOf(world, node)
  const ended = storage.ended!.bind(storage)
  storage.ended = async () => (await ended()).map((each) => ({ ...each, handedOver: () => new Promise<void>(() => {}) }))
  const again = node.collections.writer(Locks, { storage })
  await world.pass(5_000)
  await world.run(again.insert('later', 'small'))
  expect([again.get('other'), again.get('lock 0')]).toEqual(['small', 'small'])
})
