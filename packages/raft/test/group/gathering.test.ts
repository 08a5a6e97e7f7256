import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { PendingReads } from '../../src/driver/calls/pending-reads.ts'
import { groupKey } from '../../src/group-key.ts'
import { memoryLog } from '../../src/storage/memory-log.ts'
import { simGroup } from '../../src/testing/sim-group.ts'
import { groupOf } from '../driver/callers.ts'
import { stubContext } from '../driver/context.ts'
import { GroupWorld, Journal, outcome } from './world.ts'
import type { Node } from './world.ts'

const linesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `line ${i}`)

function counted({ endpoint }: Node, what: 'calls' | 'reads'): number {
  return Number(new RegExp(`^mosaik_groups_raft_${what}_gathered\\S* (\\d+)$`, 'm').exec(endpoint.metrics.text())?.[1] ?? 0)
}

it.each(['leader', 'follower'])(
  'the calls of one iteration at a %s are batched, and each has its own index and reply',
  { tags: ['slow'] },
  async (role) => {
    await using world = new GroupWorld(`gathering ${role}`)
    const nodes = await world.voters(3)
    const node = nodes.find(({ group }) => group.isLeader === (role === 'leader'))!
    const lines = linesOf(3_000)
    const { signal } = new AbortController()
    const calls = lines.map((line, i) => node.group.execute(line, [{}, { signal }, { timeout: 9_000 + i }][i % 3]))
    expect(getEventListeners(signal, 'abort')).toHaveLength(1)
    const results = await world.run(Promise.all(calls))
    expect(results).toEqual(lines.map((_, i) => ({ index: results[0]!.index + i, reply: i + 1 })))
    expect(await world.sameState(nodes)).toEqual(lines)
    expect(counted(node, 'calls')).toBeGreaterThan(2_900)
    expect(getEventListeners(signal, 'abort')).toHaveLength(0)
  },
)

it('calls that wait for the same turn form one run, although earlier calls finish between them', () => {
  const { cluster } = groupOf('one run', ['a', 'b', 'c'], {})
  cluster.tick(5_000)
  const leader = cluster.leader()!
  const caller = cluster.of(leader)
  // The first calls fill the small buffers with which a member starts.
  caller.burst(linesOf(100), 1_000)
  cluster.stabilize()
  caller.burst(['earlier'], 1_000)
  caller.call('first', 1_000)
  cluster.stabilize()
  caller.burst(['second'], 1_000)
  const { log } = leader.core.state
  expect(caller.journal.lines.at(-1)).toBe('earlier')
  expect(log.spanAt(log.lastIndex)).toMatchObject({ index: log.lastIndex - 1, data: { kind: 'run' } })
})

it('a busy group sends as few messages beside 35 others as beside 3', { tags: ['slow'] }, async () => {
  const messagesPerGroup = async (count: number): Promise<number> => {
    await using world = new GroupWorld('crowded')
    const nodes = await world.cluster(3)
    const joined = linesOf(count).map((name) =>
      nodes.map(({ groups }) => groups.join({ key: groupKey(name), machine: new Journal(), consensus: 'fast' })),
    )
    await world.run(world.pass(5_000))
    const leaders = joined.map((members) => members.find(({ isLeader }) => isLeader)!)
    const lines = (): string => nodes.map(({ endpoint }) => endpoint.metrics.text()).join('')
    const sent = (): number =>
      [...lines().matchAll(/^mosaik_groups_bonds_messages_sent\S* (\d+)$/gm)].reduce((sum, [, n]) => sum + Number(n), 0)
    const before = sent()
    for (let i = 0; i < 40; i++) await world.run(Promise.all([world.pass(50), ...leaders.map((leader) => leader.execute('line'))]))
    return (sent() - before) / count
  }
  const [few, many] = [await messagesPerGroup(4), await messagesPerGroup(36)]
  expect(few).toBeGreaterThan(4 * 40)
  expect(many / few).toBeLessThan(1.05)
})

it('a call that is aborted or cannot be encoded fails alone', async () => {
  await using world = new GroupWorld('alone')
  const nodes = await world.voters(3)
  const { group } = nodes.find((node) => !node.group.isLeader)!
  const stop = new AbortController()
  const calls = [
    group.execute('a'),
    group.execute('aborted', stop),
    group.execute((() => {}) as never),
    group.feed('b'),
    group.executeMany(['c', 'd']),
    group.execute('aborted, too', stop),
    group.execute('e'),
  ].map(outcome)
  stop.abort('enough')
  const aborted = 'not ours: enough'
  expect(await world.run(Promise.all(calls))).toEqual(['done', aborted, 'ERR_INVALID_DATUM', 'done', 'done', aborted, 'done'])
  expect(await world.sameState(nodes)).toEqual(['a', 'b', 'c', 'd', 'e'])
})

it.each(['execute', 'query'] as const)(
  'each of very many signals ends its own %s, however soon or late it aborts',
  { tags: ['slow'] },
  async (method) => {
    await using world = new GroupWorld('signals')
    const nodes = await world.voters(3)
    const node = nodes.find(({ group }) => group.isLeader)!
    const ended: string[] = []
    const begin = (): AbortController[] =>
      Array.from({ length: 600 }, () => {
        const stop = new AbortController()
        void outcome(method === 'execute' ? node.group.execute('line', stop) : node.group.query('size', stop)).then((how) =>
          ended.push(how),
        )
        return stop
      })

    const first = begin()
    first[599]!.abort('soon')
    await world.until(() => ended.length === 600, 'all calls to end')
    expect(ended.splice(0).filter((how) => how !== 'done')).toEqual(['not ours: soon'])

    for (const other of nodes) if (other !== node) world.crash(other)
    const second = begin()
    second[598]!.abort('soon')
    await world.pass(1)
    expect(ended.splice(0)).toEqual(['not ours: soon'])
    await world.pass(100)
    for (const stop of second) stop.abort('late')
    await new Promise(setImmediate) // no simulated time passes
    expect(ended).toEqual(Array.from({ length: 599 }, () => 'not ours: late'))
    expect([...first, ...second].flatMap(({ signal }) => getEventListeners(signal, 'abort'))).toEqual([])
  },
)

it('a call that is answered between its abort and the next poll still rejects', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('between')
  const { group } = await world.node()
  await world.run(group.execute('first'))
  const stops = Array.from({ length: 600 }, () => new AbortController())
  const calls = stops.flatMap((stop) => [outcome(group.execute('line', stop)), outcome(group.query('size', stop))])
  stops[599]!.abort('enough')
  expect((await world.run(Promise.all(calls))).slice(-4)).toEqual(['done', 'done', 'not ours: enough', 'not ours: enough'])
})

it('an invalid signal fails its own call every time, also among very many signals', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('no signal')
  const node = await world.node()
  await world.run(node.group.execute('first'))
  const many = Array.from({ length: 600 }, () => new AbortController()).flatMap((stop) => [
    node.group.execute('line', stop),
    node.group.query('size', stop),
  ])
  const controller = new AbortController()
  const bad = ([null, controller, controller] as never[]).flatMap((signal) => [
    outcome(node.group.execute('bad', { signal })),
    outcome(node.group.query('size', { signal })),
  ])
  await world.run(Promise.all(many))
  await world.pass(100)
  for (const how of await Promise.all(bad)) expect(how).toMatch(/TypeError/)
  expect(node.journal.lines).not.toContain('bad')
})

it('a reply codec that aborts the signal of its call does no harm', async () => {
  const stop = new AbortController()
  const reply = { encode: () => new Uint8Array(), decode: () => (stop.abort(), {}) }
  const machine = { name: 'aborting', codecs: { reply }, apply: () => ({}), query: () => 0, snapshot: () => 0, install: () => {} }
  await using cluster = await simGroup({ seed: 1, members: 1, machine: () => machine })
  const { group } = cluster.members[0]!
  expect(await cluster.world.settle(outcome(group.execute(null, stop)))).toBe('done')
  expect(await cluster.world.settle(outcome(group.execute(null)))).toBe('done')
})

it('a lone member whose machine calls the group returns to the event loop', async () => {
  let [inARow, most] = [0, 0]
  let again = (): void => {}
  class Echo extends Journal {
    override apply(line: string): number {
      most = Math.max(most, ++inARow)
      queueMicrotask(() => (inARow = 0))
      if (this.lines.length < 100) again()
      return super.apply(line)
    }
  }
  await using cluster = await simGroup({ seed: 1, members: 0, machine: () => new Echo() })
  const { groups } = await cluster.add()
  const machine = new Echo()
  const group = groups.join({ key: groupKey('echo'), machine })
  again = () => void outcome(group.execute('echo'))
  // The first call is proposed with the election and the second after it, so two are in the log at different stages.
  again()
  await cluster.world.settle(group.when.online().then(again))
  await cluster.until(() => machine.lines.length > 100, 'the echoes')
  expect(most).toBeLessThan(10)
})

it('calls made in the iteration in which a member is closed precede its departure', async () => {
  await using world = new GroupWorld('closing')
  const nodes = await world.voters(3)
  const leaver = nodes.find((node) => !node.group.isLeader)!
  await world.run(leaver.group.execute('first'))
  const calls = ['a', 'b'].map((line) => outcome(leaver.group.execute(line)))
  await world.run(Promise.all([leaver.group.close(), ...calls]))
  expect(await world.sameState(nodes.filter((node) => node !== leaver))).toEqual(['first', 'a', 'b'])
})

it(
  'a query made just before a member is closed is answered, although many other groups wait for their turn',
  { tags: ['slow'] },
  async () => {
    await using world = new GroupWorld('closing a crowded node')
    const node = await world.node()
    const others = linesOf(120).map((name) => node.groups.join({ key: groupKey(name), machine: new Journal(), consensus: 'fast' }))
    await world.run(Promise.all([node.group, ...others].map((group) => group.execute('first'))))
    const calls = others.map((group) => group.execute('second'))
    const query = outcome(node.group.query('size'))
    await world.run(Promise.all([node.group.close(), query, ...calls]))
    expect(await query).toBe('done')
  },
)

it('aborted queries do not use up the turns of other groups', () => {
  const tasks: (() => void)[] = []
  const clock = { now: () => 0, monotonic: () => 0, after: () => () => {}, turn: () => {} }
  const reads = new PendingReads(stubContext({ clock, afterCalls: (task: () => void) => void tasks.push(task) }, { missing: () => '' }))
  for (let i = 0; i < 20; i++) {
    const stop = new AbortController()
    void outcome(reads.read(() => i, { timeout: 1_000, signal: stop.signal }))
    stop.abort('enough')
  }
  expect([reads.size, tasks.length]).toEqual([0, 1])
})

it('a memory log whose write is wrapped sees every entry', async () => {
  await using world = new GroupWorld('wrapped')
  const storage = memoryLog()
  const write = storage.write.bind(storage)
  const seen: number[] = []
  storage.write = (given) => (seen.push(...(given.entries ?? []).map(({ index }) => index)), write(given))
  const { group } = await world.node({ storage })
  const results = await world.run(Promise.all(linesOf(20).map((line) => group.execute(line))))
  expect(seen).toEqual(expect.arrayContaining(results.map(({ index }) => index)))
})

it('the strong reads of one iteration share a confirmation, and settle individually', async () => {
  await using world = new GroupWorld('reads')
  const nodes = await world.voters(3)
  const node = nodes.find(({ group }) => !group.isLeader)!
  const stop = new AbortController()
  const reads = [{}, stop, { timeout: 5_000 }, {}].map((options) => outcome(node.group.query('size', options)))
  stop.abort('enough')
  expect(await world.run(Promise.all(reads))).toEqual(['done', 'not ours: enough', 'done', 'done'])
  expect(counted(node, 'reads')).toBe(3)

  for (const other of nodes) if (other !== node) world.crash(other)
  const ended: number[] = []
  const waiting = [4_000, 1_000].map(async (timeout) => (await outcome(node.group.query('size', { timeout })), ended.push(timeout)))
  await world.run(waiting[1]!)
  expect(ended).toEqual([1_000])
  await world.run(waiting[0]!)
})
