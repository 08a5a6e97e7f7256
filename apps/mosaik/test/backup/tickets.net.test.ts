import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, groupKey } from '@mosaik/node'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createScene } from '../commands/scene.ts'
import { requireTicket, start } from './setup.ts'

const SETUP = ['--setup', join(import.meta.dirname, 'setup.ts')]
const Orders = defineMap('orders')

/** Starts a network of one node that has a ticket. */
async function service() {
  const stack = new AsyncDisposableStack()
  onTestFinished(() => stack.disposeAsync())
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'mosaik-tickets-')))
  const settings = { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, replicas: 1 }
  const { node, mosaik } = createScene(async (name, discovery) => stack.use(await createNetwork(name, { ...settings, discovery })))
  const ann = await node('ann')
  start(ann)
  return { ann, mosaik, file: join(path, 'shop.gz') }
}

function counter(total = 0) {
  return { name: 'counter', apply: (by) => (total += by), query: () => total, snapshot: () => total, install: (saved) => (total = saved) }
}

it.each([
  ['database', (node, options) => node.database('shop', options).writer(Orders), ['--database', 'shop']],
  ['standalone collection', (node, options) => node.collections.writer(defineMap('orders', undefined, options)), ['--only', 'orders']],
])('commands reach a %s with tickets, and move its data to another secret', async (_, open, named) => {
  const [{ ann, mosaik, file }, next] = [await service(), await service()]
  await open(ann, { requireTicket }).insert('a', 1)
  await expect(mosaik('map orders get a')).rejects.toThrow('pass --setup')
  await expect(mosaik(['backup', file])).rejects.toThrow(/requires a ticket.*pass --setup/)
  await mosaik(['map', 'orders', 'set', 'b', 'two', ...SETUP])
  await mosaik(['group', 'orders', 'recover', ...SETUP])
  await mosaik(['backup', file, ...SETUP])

  const moved = open(next.ann, { requireTicket, secret: 'sesame' })
  await next.ann.ready()
  const secrets = ['--collection-secret', 'wrong', '--collection-secret', 'sesame', '--add-secret']
  await expect(next.mosaik(['restore', file, ...secrets])).rejects.toThrow('pass --setup')
  await next.mosaik(['restore', file, ...secrets, ...named, ...SETUP])
  expect(Object.fromEntries(moved)).toEqual({ a: 1, b: 'two' })
})

it('mosaik backup saves the groups whose keys it is given, and new groups start from the file', async () => {
  const [{ ann, mosaik, file }, next] = [await service(), await service()]
  const east = ann.groups.join({ key: groupKey('e'), name: 'east', machine: counter(), requireTicket })
  const west = ann.groups.join({ key: groupKey('w'), name: 'west', machine: counter() })
  await Promise.all([east.execute(3), west.execute(4), ann.database('open').writer(Orders).insert('a', 1)])
  await expect(mosaik(['backup', file])).rejects.toThrow(/^(?=[^]*east: the group has a key)(?=[^]*west: the group has a key)/)
  await expect(mosaik(['backup', file, '--exclude', 'east'])).rejects.toThrow(/1 could not be saved.*\n {2}group west: /)
  expect(await mosaik(['backup', file, '--exclude', 'east', '--exclude', 'west'])).toMatchObject([{ name: 'orders' }])
  await expect(mosaik(['backup', file, '--only', 'west'])).rejects.toThrow('pass --group-secret')
  await expect(mosaik(['backup', file, '--group-secret', 'e'])).rejects.toThrow(/^(?=[^]*east: .*--setup)(?=[^]*west: .*another key)/)
  expect(await mosaik(['backup', file, '--group-secret', 'w', '--group-secret', 'e', ...SETUP])).toHaveLength(3)

  const restored = (name) => next.ann.groups.join({ key: groupKey(name), name, machine: counter(), restore: readFileSync(file) })
  expect(await Promise.all([restored('east').query(), restored('west').query()])).toMatchObject([{ result: 3 }, { result: 4 }])
  expect(() => restored('north')).toThrow('has several groups')

  writeFileSync(file, await west.backup())
  expect(await mosaik(['restore', file, '--check'])).toMatchObject([{ name: 'west', kind: 'group' }])
  await expect(mosaik(['restore', file])).rejects.toThrow('the option restore')
})

it('commands wait for a ticket from an issuer whose clock is ahead', async () => {
  const { ann, mosaik, file } = await service()
  await ann.groups.join({ key: groupKey('e'), machine: counter(), requireTicket }).execute(3)
  await ann.database('shop', { requireTicket }).writer(Orders).insert('a', 1)
  const recover = ['group', 'counter', 'recover', '--group-secret', 'e']
  await expect(mosaik(recover)).rejects.toThrow('pass --setup')

  vi.stubEnv('ISSUER_AHEAD_MS', '4000')
  onTestFinished(() => vi.unstubAllEnvs())
  const commands = [
    ['backup', file, '--only', 'orders'],
    ['backup', `${file}.2`, '--only', 'counter', '--group-secret', 'e'],
    ['map', 'orders', 'get', 'a'],
    recover,
  ]
  const printed = await Promise.all(commands.map((command) => mosaik([...command, ...SETUP])))
  expect(printed.flat()).toMatchObject([{ name: 'orders' }, { name: 'counter' }, 1, { leader: ann.local.id }])
})
