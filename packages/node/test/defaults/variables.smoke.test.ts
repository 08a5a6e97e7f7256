/** The simulated world reads no variables, so these nodes are real. They stay on loopback, and wait for nobody. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createNetwork } from '../../src/index.ts'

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
    await expect(createNetwork('shop', { ...LOCAL, ...options })).rejects.toMatchObject(refusal(`^${name} is set but is not read.*env: true`))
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
