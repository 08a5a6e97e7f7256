import { format } from 'node:util'
import { generateJwtKey, issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import { expect, it } from 'vitest'
import { defineMap, defineSet, fileLog, groupKey } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const [OLD, NEW, SHARED] = [generateJwtKey('EdDSA'), generateJwtKey('EdDSA'), generateJwtKey('HS256')]
const one = jwtValidator({ keys: [publicJwtKey(OLD)] })
const both = (id?) => jwtValidator({ id, keys: [OLD, NEW].map(publicJwtKey) })

const own =
  ({ machine = {}, ...options } = {}) =>
  ({ groups }) =>
    groups.join({
      key: groupKey('a'),
      ...options,
      machine: { name: 'm', apply() {}, query() {}, snapshot: () => 0, install() {}, ...machine },
    })
const database =
  (options?, name = 'bank') =>
  (network) =>
    network.database(name, options).group
const collection =
  (options?, define = defineMap) =>
  (network) =>
    network.collections.writer(define('accounts', undefined, options)).group

/** Returns a function that runs one release of a program on the same disk as the one before. */
function machineIn(world, path = (id) => `/data/${id}`) {
  const lines = []
  const warn = (...parts) => void lines.push(format(...parts))
  const storage = (id) => fileLog(path(id), { disk: world.disk('a').mount() })
  let network
  return (...opens) =>
    world.run(async () => {
      const logger = { debug() {}, info() {}, warn, error() {} }
      network = await (network ? world.restart(network) : world.node('app', { replicas: 1, logger, groups: { storage } }))
      for (const key of [OLD, SHARED]) network.discovery.addTicket(issueJwt({ key, peer: network.local.id, issuedAt: world.clock.now() }))
      const [group] = opens.map((open) => open(network))
      const error = await network.ready().catch((thrown) => thrown)
      const { id, lineage } = group
      await network.close()
      return { directory: path(id), lineage, error, warnings: lines.splice(0) }
    })
}

it.each([
  ...[own, database, collection].flatMap((form) => [
    [`configure the validator in requireTicket with id: '${one.signature}'`, form({ requireTicket: one }), form({ requireTicket: both() })],
    ['remove requireTicket', form(), form({ requireTicket: one })],
  ]),
  [`to 1 (now 0), and configure the validator in requireTicket with id: '${one.signature}'`, own({ requireTicket: one }), own()],
  ['configure validator 2', own({ requireTicket: [one, both()] }), own({ requireTicket: [both(), one] })],
  ['remove consensus.maxVoters (now 3)', own(), own({ consensus: { maxVoters: 3 } })],
  ['set sync.fetchTimeout to 1000 (now not set)', collection({ sync: { fetchTimeout: '1s' } }), collection()],
])(
  'a release with other validators or settings is refused at each start, and can be rolled back: case %#',
  async (advice, before, after) => {
    await using world = simWorld({ seed: 1 })
    const run = machineIn(world)
    const first = await run(before)
    for (const { error } of [await run(after), await run(after)]) {
      expect(error).toMatchObject({ code: 'ERR_STORAGE', message: expect.stringContaining(advice) })
      expect(error.message).toContain(`remove ${first.directory}`)
    }
    expect(await run(before)).toEqual(first)
  },
)

it.each([(id) => `/var/${id}/log`, (id) => `logs/a-${id.slice(0, 8)}.raft`])(
  "the error's id keeps the data, in layout %#",
  async (path) => {
    await using world = simWorld({ seed: 1 })
    const run = machineIn(world, path)
    const first = await run(database({ requireTicket: one }))
    const { error } = await run(database({ requireTicket: both() }))
    expect(await run(database({ requireTicket: both(/id: '(\w+)'/.exec(error.message)[1]) }))).toEqual(first)
  },
)

it.each([
  [/another secret.*backup.*restore/, database(), database({ secret: 'b' })],
  [/another secret/, collection({ secret: 'a' }), collection()],
  [/another secret or key/, own(), own({ key: groupKey('b') })],
  [/another version.*rulesVersion/, own({ machine: { version: 1 } }), own({ machine: { version: 2 } })],
  [/another name of the state machine/, own(), own({ machine: { name: 'n' } })],
  [/another version/, collection(), collection({ version: 2 })],
  [/kind/, collection(), collection({}, defineSet)],
])('a group that starts empty beside its earlier store warns once: %s', async (warning, before, after) => {
  await using world = simWorld({ seed: 1 })
  const run = machineIn(world)
  const { directory } = await run(before)
  const second = await run(after)
  expect(second).toMatchObject({ error: undefined, warnings: [expect.stringMatching(warning)] })
  expect(second.warnings[0]).toContain(directory)
  expect((await run(after)).warnings).toEqual([])
})

it('a group that is restored beside its earlier store is not said to start empty', async () => {
  await using world = simWorld({ seed: 1 })
  const restore = await world.run(async () => own()(await world.node('other', { replicas: 1 })).backup())
  const run = machineIn(world)
  const { directory } = await run(own())
  expect((await run(own({ restore, requireTicket: one }))).error.message).toContain('would start from the backup')
  const { warnings } = await run(own({ restore, key: groupKey('b') }))
  expect(warnings).toEqual([expect.stringContaining(`since the backup stay in that store; directory: ${directory}`)])
})

it('stores that are open or unrelated cause no warning', async () => {
  await using world = simWorld({ seed: 1 })
  const run = machineIn(world)
  await run(database(), own())
  expect(await run(own({ key: groupKey('b') }), own({ requireTicket: one }), own(), collection())).toMatchObject({
    error: undefined,
    warnings: [],
  })
  expect(await run(database({}, 'shop'))).toMatchObject({ error: undefined, warnings: [] })
})

it.each([undefined, '{"tit'])('a store with the manifest %s is named in a warning, and gets a new one when it opens', async (text) => {
  await using world = simWorld({ seed: 1 })
  const run = machineIn(world)
  const { directory } = await run(database())
  world.disk('a').put(`${directory}/group.json`, text && Buffer.from(text))
  expect((await run(database({ requireTicket: one }))).warnings).toEqual([expect.stringContaining(directory)])
  await run(database())
  expect(JSON.parse(Buffer.from(world.disk('a').read(`${directory}/group.json`))).title).toBe('database bank')
})

it.each([false, true])('a signature from which a key can be made is neither stored nor shown; as an id: %s', async (isId) => {
  await using world = simWorld({ seed: 1 })
  const run = machineIn(world)
  const { signature } = jwtValidator({ keys: [SHARED] })
  const [key, requireTicket] = [groupKey(isId ? signature : 'a'), jwtValidator({ keys: [SHARED], ...(isId && { id: signature }) })]
  const { directory } = await run(own({ key, requireTicket }))
  const { error } = await run(own({ key, requireTicket: one }))
  expect(error.message).toContain("the earlier validator's signature")
  expect(error.message + Buffer.from(world.disk('a').read(`${directory}/group.json`))).not.toContain(requireTicket.signature)
})
