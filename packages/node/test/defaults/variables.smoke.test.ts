/** The simulated world reads no variables, so these nodes are real. They stay on loopback, and wait for nobody. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createNetwork, defineMap, groupKey, memoryLog } from '../../src/index.ts'

const LOCAL = { listen: ['/ip4/127.0.0.1/tcp/0/tls'], logger: false }
const PEER = '127.0.0.1:1'
const refusal = (text) => ({ code: 'ERR_INVALID_OPTION', message: expect.stringMatching(text) })

afterEach(() => void vi.unstubAllEnvs())

describe('another spelling', () => {
  it.each([
    [{ datadir: '/data' }, /"datadir"; write dataDir$/],
    [{ env: { MOSAIK_DATADIR: '/data' } }, /MOSAIK_DATADIR is not read; rename it to MOSAIK_DATA_DIR$/],
  ])('is refused in %j', (options, text) => expect(createNetwork('shop', { ...LOCAL, ...options })).rejects.toMatchObject(refusal(text)))

  it('is refused without env only for a variable that the node reads anyway', async () => {
    vi.stubEnv('MOSAIK_DATADIR', '/data')
    await (await createNetwork('shop', LOCAL)).close()
    vi.stubEnv('MOSAIK_MEMORYLIMIT', '1GiB')
    await expect(createNetwork('shop', LOCAL)).rejects.toMatchObject(refusal(/rename it to MOSAIK_MEMORY_LIMIT$/))
  })
})

describe('peers in the environment', () => {
  it.each([
    ['MOSAIK_BOOTSTRAP', {}],
    ['MOSAIK_PEERS', { env: {} }],
  ])('are refused if %s is not read with %j', async (name, options) => {
    vi.stubEnv(name, PEER)
    await expect(createNetwork('shop', { ...LOCAL, ...options })).rejects.toMatchObject(
      refusal(`^${name} is set but is not read.*env: true`),
    )
  })

  it.each([{ env: true }, { env: false }, { bootstrap: [] }, { discovery: { bootstrap: [] } }, { listen: [] }])(
    'do not stop a node with %j',
    async (options) => {
      vi.stubEnv('MOSAIK_BOOTSTRAP', PEER)
      await using network = await createNetwork('shop', { ...LOCAL, ...options })
      expect(network.id).toBeDefined()
    },
  )
})

describe('a node that reads its peers from the environment', () => {
  const start = (env, options = {}) => createNetwork('shop', { ...LOCAL, ...options, env: { MOSAIK_BOOTSTRAP: PEER, ...env } })
  const ADVICE = 'MOSAIK_REPLICAS.*MOSAIK_QUORUM.*MOSAIK_DATA_DIR.*MOSAIK_IN_MEMORY.*MOSAIK_CLIENT'

  it.each([
    [{}, 'how many replicas there are, or where to keep the data'],
    [{ MOSAIK_BOOTSTRAP: '', MOSAIK_PEERS: PEER, MOSAIK_IN_MEMORY: 'true' }, 'how many replicas there are'],
    [{ MOSAIK_REPLICAS: '3', MOSAIK_IN_MEMORY: 'false' }, 'where to keep the data'],
    [{ MOSAIK_REPLICAS: '3', MOSAIK_CLIENT: 'true', MOSAIK_DATA_DIR: '/data' }, 'where to keep the data'],
  ])('is no replica with %j', async (env, unknown) => {
    await using network = await start(env)
    await expect(Promise.try(() => network.database('shop', { client: false }))).rejects.toMatchObject(
      refusal(`does not know ${unknown}\\. .*${ADVICE}`),
    )
    expect(network.groups.describe()).toEqual([])
  })

  it.each([
    [{ MOSAIK_REPLICAS: '3', MOSAIK_IN_MEMORY: 'true', MOSAIK_DATA_DIR: '' }, {}, {}],
    [{}, { quorum: 1, dataDir: false }, {}],
    [{}, { groups: { replicas: 3, storage: () => memoryLog() } }, {}],
    [{}, {}, { replicas: 3, storage: memoryLog() }],
    [{}, {}, { preference: 'observer' }],
    [{}, {}, { client: true }],
    [{ MOSAIK_CLIENT: 'true' }, {}, {}],
    [{ MOSAIK_BOOTSTRAP: '' }, { bootstrap: PEER }, {}],
  ])('opens a database with %j and %j (%#), and later without options', async (env, options, own) => {
    await using network = await start(env, options)
    expect(network.database('shop', own)).toBe(network.database('shop'))
  })

  it('opens standalone collections and groups with nothing else', async () => {
    await using network = await start({})
    network.collections.writer(defineMap('prices'))
    network.groups.join({ key: groupKey('election') })
    expect(network.groups.describe()).toHaveLength(2)
  })
})
