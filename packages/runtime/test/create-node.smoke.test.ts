import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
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

it('a node that has lost the layer groups keeps its identity, and warns of their stores', { tags: ['slow'] }, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-node-'))
  const warnings = []
  const logger = { debug() {}, info() {}, warn: (...words) => warnings.push(format(...words)), error() {} }
  const options = { ...LOCAL, logger, dataDir: directory.path }
  const before = await createNode('shop', { groups: createGroups }, { ...options, replicas: 1 })
  before.groups.join({ key: groupKey('leader'), consensus: 'fast' })
  await before.ready()
  await before.close()
  expect(warnings).toEqual([])
  await using after = await createNode('shop', { streams: createStreams }, options)
  expect(after.local.id).toBe(before.local.id)
  expect(warnings).toEqual([expect.stringContaining('has the stores of groups, but this node lacks the layer groups')])
})
