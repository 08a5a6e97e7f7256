import { mkdtempDisposableSync, readdirSync, renameSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createGroups, groupKey } from '@mosaik/raft'
import { createStreams } from '@mosaik/streams'
import { afterEach, expect, it, vi } from 'vitest'
import { createNode } from '../src/index.ts'

const LOCAL = { listen: ['/ip4/127.0.0.1/tcp/0/tls'], logger: false }

afterEach(() => void vi.unstubAllEnvs())

it('a forgotten await or env is an error that names createNode', async () => {
  const starting = createNode('shop', { streams: createStreams }, LOCAL)
  expect(() => starting.streams).toThrow('createNode returns a promise')
  await (await starting).close()
  vi.stubEnv('MOSAIK_BOOTSTRAP', '127.0.0.1:1')
  await expect(createNode('shop', {}, LOCAL)).rejects.toThrow('pass env: true to createNode,')
})

it('the groups check MOSAIK_COMPATIBLE_WITH, and a node without them ignores their variables', async () => {
  const env = { MOSAIK_COMPATIBLE_WITH: '0.4', MOSAIK_REPLICAS: '3' }
  await expect(createNode('shop', { groups: createGroups }, { ...LOCAL, env })).rejects.toThrow('(MOSAIK_COMPATIBLE_WITH) is "0.4"')
  await using node = await createNode('shop', { streams: createStreams }, { ...LOCAL, env })
  expect(node.isReady).toBe(true)
})

it.each([
  ['MOSAIK_DATA_DIR', '', true],
  ['MOSAIK_DATA_DIR', join(tmpdir(), 'unread'), undefined],
  ['MOSAIK_REPLICAS', 'x', true],
  ['MOSAIK_QUORUM', '0', undefined],
  ['MOSAIK_EXISTING', 'maybe', undefined],
  ['MOSAIK_MEMORY_LIMIT', 'much', true],
])('%s=%j with env: %s stops only a node with groups', async (name, value, env) => {
  vi.stubEnv(name, value)
  await expect(createNode('shop', { groups: createGroups }, { ...LOCAL, env })).rejects.toThrow(name)
  await using node = await createNode('shop', { streams: createStreams }, { ...LOCAL, env })
  expect(node.isReady).toBe(true)
})

it('a wrapped factory is refused before the data directory is created', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-node-'))
  const layers = { groups: (discovery) => createGroups(discovery) }
  await expect(createNode('shop', layers, { ...LOCAL, dataDir: directory.path })).rejects.toThrow('without a wrapper')
  expect(readdirSync(directory.path)).toEqual([])
})

it(
  'a node that has lost the layer groups starts only once their stores are moved, and keeps its identity',
  { tags: ['slow'] },
  async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-node-'))
    const options = { ...LOCAL, dataDir: join(directory.path, 'data') }
    const before = await createNode('shop', { groups: createGroups }, { ...options, replicas: 1 })
    before.groups.join({ key: groupKey('leader'), consensus: 'fast' })
    await before.ready()
    await before.close()
    await expect(createNode('shop', { streams: createStreams }, options)).rejects.toMatchObject({
      code: 'ERR_INVALID_OPTION',
      message: expect.stringContaining('has the stores of groups, but this node lacks the layer groups'),
    })
    renameSync(join(options.dataDir, 'groups'), join(directory.path, 'retired'))
    await using after = await createNode('shop', { streams: createStreams }, options)
    expect(after.local.id).toBe(before.local.id)
  },
)
