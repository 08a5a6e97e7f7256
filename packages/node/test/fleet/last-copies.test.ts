import { format } from 'node:util'
import { expect, it } from 'vitest'
import { defineVec, fileLog } from '../../src/index.ts'
import type { Network, VecWriter } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Lines = defineVec<string>('lines')

/** A simulated world in which a new node knows the addresses of all earlier ones. */
function deployment() {
  const world = simWorld({ seed: '1', latency: { min: 1, max: 5 } })
  const addresses: string[] = []
  const warnings: string[] = []
  const ignore = (): void => {}
  const logger = { debug: ignore, info: ignore, error: ignore, warn: (...parts: unknown[]) => void warnings.push(format(...parts)) }
  const start = async (): Promise<Network> => {
    const node = await world.node('example', { logger, discovery: { bootstrap: [...addresses] } })
    addresses.push(...node.local.addresses.slice(0, 1))
    return node
  }
  const onDisk = (node: Network, name: string) => ({
    storage: fileLog('/data', { disk: world.disk(name).mount({ clock: node.discovery.endpoint.clock }) }),
  })
  const fill = (lines: VecWriter<string>, count: number) =>
    world.run(async () => {
      for (let i = 0; i < count; i++) await lines.pushBack(`line ${i}`)
    })
  return { world, warnings, start, onDisk, fill, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
}

it('a distant reader on disk gets every write of the member in memory that is closed with it', async () => {
  await using system = deployment()
  const { world, start, onDisk, fill } = system
  const inMemory = await start()
  const lines = inMemory.collections.writer(Lines)
  await fill(lines, 1)
  const durable = await start()
  durable.collections.reader(Lines, onDisk(durable, 'd'))
  await world.run('15s')
  world.shapePath(inMemory, durable, { latency: 30 })
  await fill(lines, 20)
  await world.run(() => Promise.all([inMemory.close(), durable.close()]))

  const restarted = await world.restart(durable)
  const restored = restarted.collections.writer(Lines, onDisk(restarted, 'd'))
  await world.run('60s')
  expect(restored.length).toBe(21)
})

it('two members without a leader that are closed together hand the state to the one that stays', { tags: ['slow'] }, async () => {
  await using system = deployment()
  const { world, start, fill } = system
  const leader = await start()
  const lines = leader.collections.writer(Lines)
  await fill(lines, 10)
  const holders = [await start(), await start()]
  const held = holders.map((node) => node.collections.writer(Lines))
  await world.run(() => Promise.all(held.map(({ group }, i) => group.position.until(() => held[i]!.length === 10))))
  world.crash(leader)
  const staying = (await start()).collections.reader(Lines)
  await world.run('10s')
  expect(staying.length).toBe(0)

  await world.run(() => Promise.all(holders.map((node) => node.close())))
  const next = await start()
  next.collections.writer(Lines)
  await world.run('90s')
  expect(staying.length).toBe(10)
})

it("a reader's dead connection to an earlier incarnation does not let voters on disk give each other up", { tags: ['slow'] }, async () => {
  await using system = deployment()
  const { world, start, onDisk, fill } = system
  const [first, lost, reader] = [await start(), await start(), await start()]
  const one = first.collections.writer(Lines, onDisk(first, 'first'))
  await fill(one, 1)
  lost.collections.writer(Lines, onDisk(lost, 'lost'))
  reader.collections.reader(Lines)
  await world.run('15s')
  world.partition([reader], [lost])
  world.disk('lost').killAll()
  const second = await world.restart(lost)
  const two = second.collections.writer(Lines, onDisk(second, 'empty'))
  await world.run('60s')
  await world.run(() => one.group.transferLeadership(second.local.id))
  await world.run('2s')

  world.partition([first], [second])
  await world.run('20s')
  const writes = await world.run(() => Promise.allSettled([one.pushBack('one'), two.pushBack('two')]))
  expect(writes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
})

it('quorum writers in two lineages get a leader, although a reader of the shorter one is nearer', { tags: ['slow'] }, async () => {
  await using system = deployment()
  const { world, start, onDisk, fill } = system
  const [long, short, reader] = [await start(), await start(), await start()]
  const heal = world.partition(long)
  const before = [long.collections.writer(Lines, onDisk(long, 'long')), short.collections.writer(Lines, onDisk(short, 'short'))]
  reader.collections.reader(Lines)
  await fill(before[0]!, 10)
  await fill(before[1]!, 1)
  await world.run('2s')
  for (const name of ['long', 'short']) world.disk(name).killAll()
  const [far, near] = [await world.restart(long), await world.restart(short)]
  heal()
  for (const node of [near, reader]) world.shapePath(far, node, { latency: 30 })

  const lines = far.collections.writer(Lines, { ...onDisk(far, 'long'), quorum: 2 })
  near.collections.writer(Lines, { ...onDisk(near, 'short'), quorum: 2 })
  await world.run('3m')
  await fill(lines, 1)
  expect(lines.length).toBe(12)
})

it('a voter on disk that returns as a reader does not keep the group offline', async () => {
  await using system = deployment()
  const { world, start, onDisk, fill } = system
  const nodes = [await start(), await start()]
  const [before] = nodes.map((node, i) => node.collections.writer(Lines, onDisk(node, `disk ${i}`)))
  await fill(before!, 1)
  await world.run('15s')
  await world.run(() => Promise.all(nodes.map((node) => node.close())))

  const [writer, reader] = [await world.restart(nodes[0]!), await world.restart(nodes[1]!)]
  const lines = writer.collections.writer(Lines, onDisk(writer, 'disk 0'))
  reader.collections.reader(Lines, onDisk(reader, 'disk 1'))
  await world.run('2m')
  await fill(lines, 1)
  expect(lines.length).toBe(2)
})

it('a member that fetches another lineage gets online although a leaver hands it a snapshot meanwhile', { tags: ['slow'] }, async () => {
  await using system = deployment()
  const { world, start, fill } = system
  const options = { quorum: 1, retention: { entries: 4, bytes: 65_536, resubmitBytes: 0 } }
  const [leader, leaver, stuck, other] = [await start(), await start(), await start(), await start()]
  world.partition([other], [leader, leaver])
  const meetOther = world.partition([other], [stuck])
  const [large, lines] = [other.collections.writer(Lines, options), leader.collections.writer(Lines, options)]
  for (let i = 0; i < 20; i++) await world.run(large.pushBack(`${i}`.padEnd(50_000, '.')))
  await fill(lines, 1)
  leaver.collections.reader(Lines, options)
  const behind = stuck.collections.writer(Lines, options)
  await world.run('2s')
  const meetLeaver = world.partition([stuck], [leader, leaver])
  await fill(lines, 40)
  await world.run('1s')
  world.crash(leader)
  meetLeaver()
  world.shapePath(stuck, other, { bandwidth: 100_000 })
  meetOther()
  await world.run('36s') // past recoveryTimeout, in the middle of a transfer of ten seconds
  expect(behind.length).toBe(1)

  await world.run(() => leaver.close())
  await world.run('3m')
  await fill(behind, 1)
  expect(behind.length).toBe(62)
})

it('a member without a leader hands on at close what it has fetched from an earlier leaver', { tags: ['slow'] }, async () => {
  await using system = deployment()
  const { world, start, fill } = system
  const [leader, reader, carrier, staying] = [await start(), await start(), await start(), await start()]
  reader.collections.reader(Lines)
  await fill(leader.collections.writer(Lines), 10)
  await world.run('1s')
  world.crash(leader)
  world.partition([staying], [reader])
  carrier.collections.writer(Lines)
  await world.run('4s')
  const lines = staying.collections.writer(Lines)
  await world.run('1s')

  for (const node of [reader, carrier]) await world.run(() => node.close())
  await world.run('2m')
  expect(lines.length).toBe(10)
})

it('close() warns if it takes the last copy from beside another lineage that has no leader', async () => {
  await using system = deployment()
  const { world, warnings, start, fill } = system
  const [first, leaver, second, staying] = [await start(), await start(), await start(), await start()]
  const heal = world.partition([first, leaver], [second, staying])
  for (const node of [first, second]) await fill(node.collections.writer(Lines), 1)
  for (const node of [leaver, staying]) node.collections.writer(Lines)
  await world.run('2s')
  for (const node of [first, second]) world.crash(node)
  heal()
  await world.run('27s')

  await world.run(() => leaver.close())
  expect(warnings).toContainEqual(
    expect.stringMatching(/closed with work remaining: .*another lineage, which has not received the state of this member/),
  )
})
