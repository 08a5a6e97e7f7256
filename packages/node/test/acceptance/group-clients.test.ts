import { createMetrics, createTicket, groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { sized } from '../../../../tools/test/time.ts'
import { codeOf, PASS, passes, passFor, stage } from './support.ts'

const key = groupKey('orders')
const QUERIES = {
  all: (orders) => [...orders],
  date: () => new Map([['at', new Date(5)]]),
  later: async (orders) => orders.length,
  throws: () => JSON.parse('broken'),
  rejects: () => Promise.reject(new Error('no such order')),
  lossy: () => ({ home: new URL('https://example.com') }),
  large: () => new Uint8Array(17 * 2 ** 20),
}

function ledger(more = {}) {
  let orders = []
  return {
    name: 'ledger',
    codecs: { command: z.string() },
    apply: (order) => (orders.push(order), order === 'lossy' ? QUERIES.lossy() : orders.length),
    query: (name) => QUERIES[name](orders),
    snapshot: () => [...orders],
    install: (saved) => void (orders = [...saved]),
    ...more,
  }
}

const never = () => expect.unreachable('a client has called its machine')
const unused = { name: 'ledger', apply: never, query: never, snapshot: never, install: never }

async function service(scene, options = {}, more = {}) {
  const nodes = await scene.nodes(3, { logger: false })
  const groups = nodes.map((node) => node.groups.join({ key, machine: ledger(more), replicas: 3, ...options }))
  const node = await scene.node({ logger: false })
  const client = node.groups.join({ key, machine: unused, copy: false, ...options })
  await node.ready()
  return { nodes, groups, node, client, replica: () => nodes.find((each) => each.groups.describe()[0].clients !== undefined) }
}

it('a client calls a group with settings of its own, and is not a member', { tags: ['slow'] }, () =>
  stage(1, async (scene) => {
    const { groups, client } = await service(scene, { consensus: 'fast', sync: { fetchBatchSize: 10 } }, { rulesVersion: 2 })
    const [one, many] = await Promise.all([client.execute('a'), client.executeMany(['b', 'c'])])
    expect([one.reply, many]).toEqual([1, { index: one.index + 1, replies: [2, 3] }])
    expect(await client.query('all')).toEqual({ result: ['a', 'b', 'c'], index: many.index })
    expect([groups[0].members.value.length, client.rulesVersion]).toEqual([3, 0])
    await groups[0].upgrade()
    expect((await client.query('date')).result).toEqual(QUERIES.date())
    expect((await client.query('later')).result).toBe(3)
    expect(client.rulesVersion).toBe(2)
    await client.close()
    expect(await codeOf(client.execute('d'))).toBe('ERR_CLOSED')
  }),
)

it('a bad command, reply or query fails only its call', () =>
  stage(2, async (scene) => {
    const { client } = await service(scene)
    const failures = [
      [client.execute(5), 'ERR_INVALID_DATUM', 'was not applied'],
      [client.executeMany(['a', 5]), 'ERR_INVALID_DATUM', 'expected string'],
      [client.executeMany([]), 'ERR_INVALID_OPTION', 'empty list'],
      [client.execute('lossy'), 'ERR_UNKNOWN', 'reply.home is a URL'],
      [client.query('throws'), 'ERR_HANDLER_FAILED', 'broken'],
      [client.query('rejects'), 'ERR_HANDLER_FAILED', 'no such order'],
      [client.query('lossy'), 'ERR_INVALID_DATUM', 'home is a URL'],
      [client.query('large'), 'ERR_TOO_LARGE', 'ask for less'],
      [client.query('all', { consistency: 'weak' }), 'ERR_INVALID_OPTION', 'copy: false'],
    ].map(([call, code, text]) => expect(call).rejects.toMatchObject({ code, message: expect.stringContaining(text) }))
    await Promise.all([...failures, client.execute('last')])
    expect((await client.query('all')).result).toEqual(['lossy', 'last'])
  }))

it('a client is refused like a member while the log is full', () =>
  stage(3, async (scene) => {
    const { client } = await service(scene, { retention: { bytes: 1_000 } }, { snapshot: QUERIES.lossy })
    await client.execute('x'.repeat(40_000))
    await scene.pass(2_000)
    expect(await codeOf(client.execute('a'))).toBe('ERR_FULL')
  }))

it('a check is final, although the former replica still holds the abandoned command', { tags: ['slow'] }, () =>
  stage(4, async (scene) => {
    const { nodes, groups, node, client, replica } = await service(scene)
    await client.execute('first')
    const others = nodes.filter((each) => each !== replica())
    const former = replica()
    await groups[0].transferLeadership(others[0].local.id)
    await scene.pass(1_000)
    const heals = [scene.world.partition(former, others)]
    expect(await codeOf(client.execute('abandoned', { timeout: 100 }))).toBe('ERR_UNKNOWN')
    heals.push(scene.world.partition(former, node))
    expect((await client.query('all')).result).toEqual(['first'])
    heals[0]()
    await scene.pass(20_000)
    expect((await client.query('all')).result).toEqual(['first'])
  }),
)

it('a client without a replica is not ready, and its metrics say so', () =>
  stage(5, async (scene) => {
    const metrics = createMetrics()
    const [node, member] = [await scene.node({ logger: false, metrics }), await scene.node()]
    const client = node.groups.join({ key, machine: unused, copy: false })
    const online = () => /^mosaik_groups_client_online\{.*\} (\d)/m.exec(metrics.text())?.[1]
    expect(await codeOf(client.execute('a'))).toBe('ERR_OFFLINE')
    expect([node.whyNotReady(), online()]).toEqual([[expect.stringContaining('the same network, key, state machine')], '0'])
    member.groups.join({ key, machine: ledger() })
    await node.ready()
    expect(online()).toBe('1')
  }))

it('a check is final, although the next replica has a stricter schema and refuses the resent command', { tags: ['slow'] }, () =>
  stage(6, async (scene) => {
    let isStrict = false
    const command = z.string().refine(() => !isStrict)
    const { nodes, groups, node, client, replica } = await service(scene, {}, { codecs: { command } })
    await client.execute('first')
    const [former, others] = [replica(), nodes.filter((each) => each !== replica())]
    await groups[0].transferLeadership(others[0].local.id)
    await scene.pass(1_000)
    const heal = scene.world.partition(former, others)
    const code = codeOf(client.execute('doubtful'))
    await scene.pass(100)
    isStrict = true
    scene.world.partition(former, node)
    expect(await code).toBe('ERR_UNKNOWN')
    expect((await client.query('all')).result).toEqual(['first'])
    isStrict = false
    heal()
    await scene.pass(20_000)
    expect((await client.query('all')).result).toEqual(['first'])
  }),
)

it("a merge resubmits a client's commands, although it has already written in the lineage that continues", { tags: ['slow'] }, () =>
  stage(8, async (scene) => {
    const options = { replicas: undefined, quorum: 1, consensus: 'fast', resubmit: true }
    const { nodes, groups, node, client, replica } = await service(scene, options)
    await scene.pass(5_000)
    await client.executeMany(['a', 'b'])
    const former = replica()
    scene.world.partition(
      former,
      nodes.filter((each) => each !== former),
    )
    const heal = scene.world.partition(
      node,
      nodes.filter((each) => each !== former),
    )
    await client.execute('in the child', { timeout: '1m' })
    scene.world.partition(node, former)
    heal()
    await client.execute('in the parent', { timeout: '2m' })
    scene.world.heal()
    await scene.pass(30_000)
    expect((await groups[0].query('all')).result).toEqual(['a', 'b', 'in the parent', 'in the child'])
  }),
)

it.each([
  ['has seen an earlier one', ['seen']],
  ['has seen none', []],
])('a command that a merge has resubmitted runs once, if its client has missed the reply and %s', { tags: ['slow'] }, (_, seen) =>
  stage(8, async (scene) => {
    const options = { replicas: undefined, quorum: 1, consensus: 'fast', resubmit: true }
    const { nodes, groups, node, client, replica } = await service(scene, options)
    await scene.pass(5_000)
    await client.execute('first')
    const former = replica()
    const [child, parent] = [groups[nodes.indexOf(former)], groups[nodes.findIndex((each) => each !== former)]]
    const others = nodes.filter((each) => each !== former)
    const rejoin = scene.world.partition(former, others)
    scene.world.partition(node, others)
    await scene.pass(30_000)
    for (const order of seen) await client.execute(order)
    const stop = child.position.listen(() => scene.world.partition(node, former))
    const code = codeOf(client.execute('doubtful', { timeout: '5m' }))
    await parent.executeMany(['a', 'b', 'c'])
    await scene.pass(1_000)
    stop()
    rejoin()
    await scene.pass(30_000)
    const merged = ['first', 'a', 'b', 'c', ...seen, 'doubtful']
    expect((await parent.query('all')).result).toEqual(merged)
    scene.world.heal()
    const outcome = await code
    expect([(await parent.query('all')).result, outcome]).toEqual([merged, 'ERR_SUPERSEDED'])
  }),
)

it('a client is served only while it has a valid ticket', () =>
  stage(7, async (scene) => {
    const [member, node] = await scene.nodes(2, { logger: false })
    const admit = ({ discovery, local }, until) => discovery.addTicket(createTicket(PASS, passFor(local.id, until)))
    admit(member, 'never')
    member.groups.join({ key, machine: ledger(), requireTicket: passes })
    const client = node.groups.join({ key, machine: unused, copy: false, requireTicket: passes })
    const refusal = { code: 'ERR_OFFLINE', message: expect.stringMatching(/no replica serves.*ticket/) }
    await expect(client.execute('early')).rejects.toMatchObject(refusal)
    admit(node, Math.floor(node.discovery.endpoint.clock.now()) + 10_000)
    expect((await client.execute('admitted')).reply).toBe(1)
    await client.when.offline()
    await expect(client.query('all')).rejects.toMatchObject(refusal)
  }))

const LARGE_MB = sized(10, 100)

it(`a script receives about as many bytes beside a state of ${LARGE_MB} MB as beside an empty one`, async () => {
  const received = []
  for (const megabytes of [0, LARGE_MB]) {
    const play = async (scene) => {
      const group = (await scene.node({ logger: false })).groups.join({ key, machine: ledger() })
      await group.when.online()
      for (let i = 0; i < megabytes; i++) await group.execute('x'.repeat(1e6))
      const script = await scene.node({ label: 'script' })
      expect((await script.groups.join({ key, machine: unused, copy: false }).execute('a')).reply).toBe(megabytes + 1)
      await script.close()
      received.push(scene.world.trace.lines().reduce((sum, line) => sum + Number(/→ script (\d+)/.exec(line)?.[1] ?? 0), 0))
    }
    await stage(8, play, { traceLines: 100_000 })
  }
  expect(received[1] / received[0]).toBeLessThanOrEqual(1.5)
})

const locked = () => {
  throw Object.assign(new RangeError('locked'), { code: 'ERR_SQLITE_ERROR', errcode: 5 })
}

it.each([locked, async () => locked()])('a failed query keeps its codes (%#)', (query) =>
  stage(9, async (scene) => {
    const { client } = await service(scene, {}, { query })
    const cause = { name: 'RangeError', message: expect.stringContaining('locked'), code: 'ERR_SQLITE_ERROR', errcode: 5 }
    await expect(client.query('all')).rejects.toMatchObject({ code: 'ERR_HANDLER_FAILED', cause })
  }),
)

it.each(['before', 'after'])('a client that joins %s the only member, on its node, is served', (order) =>
  stage(10, async (scene) => {
    const node = await scene.node({ logger: false })
    node.discovery.addTicket(createTicket(PASS, passFor(node.local.id, 'never')))
    const join = (copy) => node.groups.join({ key, machine: ledger(), replicas: 1, requireTicket: passes, copy })
    const first = join(order === 'after')
    await scene.pass(1_000)
    const [client, member] = order === 'after' ? [join(false), first] : [first, join(true)]
    await node.ready()
    await client.execute('a')
    expect((await client.query('all')).result).toEqual(['a'])
    await member.close()
    await client.when.offline()
    join(true)
    await client.query('all')
  }),
)

it.each([
  [['lost', 'too'], true],
  [['x'.repeat(2 ** 20), 'lost', 'too'], false],
])('a client hears which of its commands a merge has discarded (%#)', { tags: ['slow'] }, (commands, complete) =>
  stage(8, async (scene) => {
    const { nodes, groups, node, client, replica } = await service(scene, { replicas: undefined, quorum: 1, consensus: 'fast' })
    const events = Array.fromAsync(client.events())
    await scene.pass(5_000)
    await client.execute('shared')
    const other = groups[nodes.findIndex((each) => each !== replica())]
    scene.world.partition([replica(), node])
    for (const command of commands) await client.execute(command, { timeout: '1m' })
    for (let i = 0; i < 9; i++) await other.execute('kept')
    scene.world.heal()
    await scene.pass(40_000)
    expect((await client.query('all')).result).not.toContain('lost')
    await client.close()
    expect((await events).filter(({ type }) => type === 'superseded')).toMatchObject([
      { by: other.lineage, entries: [{ command: 'lost' }, { command: 'too' }], complete },
    ])
  }),
)
