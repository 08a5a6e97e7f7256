import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import { GroupWorld } from '../group/world.ts'
import type { Node } from '../group/world.ts'

it(
  'two of three disks are restored from a backup: the third member keeps its log and supplies the lost entries',
  { tags: ['slow'] },
  async () => {
    await using world = new GroupWorld('backup')
    let disks = ['one', 'two', 'three'].map((name) => world.sim.disk(name))
    const options = (i: number) => ({ resubmit: true, storage: fileLog('/log', { disk: disks[i]!.mount({ clock: world.sim.clock }) }) })
    const members: Node[] = []
    for (const i of [0, 1, 2]) members.push(await world.node(options(i)))
    const [keeper, ...others] = members as [Node, ...Node[]]
    await world.run(world.settled(members))
    const write = async (text: string): Promise<string[]> => {
      const lines = Array.from({ length: 10 }, (_, i) => `${text} ${i}`)
      for (const line of lines) await world.run(others[0]!.group.execute(line))
      return lines
    }
    const before = await write('before')
    const backups = disks.slice(1).map((disk) => disk.copy())
    const after = await write('after')
    const meet = world.sim.partition(keeper.endpoint)
    for (const member of others) world.crash(member)
    disks = [disks[0]!, ...backups]
    for (const [i, member] of others.entries()) await world.restart(member, options(i + 1))
    await world.run(world.settled(others))
    const later = await write('later')
    meet()
    const expected = [...before, ...after, ...later].sort()
    const hasAll = (): boolean => members.every(({ journal }) => journal.lines.toSorted().join() === expected.join())
    await world.run(world.until(hasAll, 'all lines are everywhere, once'))
    expect(disks[0]!.paths().filter((path) => path.startsWith('/log/ended/')).length).toBeGreaterThan(0)
  },
)

it('the only server is restored from a backup: a client supplies the entries that it has seen', async () => {
  await using world = new GroupWorld('backup of one')
  const disk = world.sim.disk('server')
  const options = (on: typeof disk) => ({ resubmit: true, storage: fileLog('/log', { disk: on.mount({ clock: world.sim.clock }) }) })
  const server = await world.node(options(disk))
  await world.run(server.group.execute('before'))
  const backup = disk.copy()
  const client = await world.node({ resubmit: true })
  for (const line of ['after 1', 'after 2']) await world.run(client.group.execute(line))
  await world.run(world.until(() => client.journal.lines.length === 3, 'the client has all lines'))
  world.crash(server)
  await world.restart(server, options(backup))
  const hasAll = (): boolean => [server, client].every(({ journal }) => journal.lines.join() === 'before,after 1,after 2')
  await world.run(world.until(hasAll, 'all lines are on both, once'))
  const told = client.told.find(({ type }) => type === 'superseded')
  expect(told).toMatchObject({ complete: true, entries: [{ command: 'after 1' }, { command: 'after 2' }] })
})
