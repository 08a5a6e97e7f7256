import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { createNetwork, type Network, randomId } from '@mosaik/node'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { fill, openShop, Ticks } from '../definitions.ts'
import { typed, type Value } from '../typed.ts'

/** This timeout only catches hangs. */
const EVENTUALLY = { timeout: 15_000 * TIME_FACTOR }
const name = randomId()
const directory = mkdtempSync(join(tmpdir(), 'mosaik-verbs-'))
const path = (file: string): string => join(directory, file)
const nodes: Network[] = []
const shops: ReturnType<typeof openShop>[] = []
let me: Network

const start = async (label: string, tags: readonly string[] = []): Promise<Network> => {
  const network = await createNetwork(name, {
    listen: ['/ip4/127.0.0.1/udp/0/quic-v1'],
    discovery: { bootstrap: nodes.flatMap(({ local }) => local.addresses), about: { label }, tags },
    logger: false,
  })
  nodes.push(network)
  return network
}

const run = (...argv: readonly string[]): Promise<readonly Value[]> => typed(argv, { me, network: name })

beforeAll(async () => {
  for (const label of ['ann', 'bob', 'eve']) shops.push(openShop(await start(label)))
  await Promise.all(shops.flatMap((shop) => Object.values(shop).map(({ when }) => when.online())))
  await fill(shops[0]!)
  me = await start('me', [VISITOR])
})

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close({ timeout: 500 })))
  rmSync(directory, { recursive: true })
})

describe('ls', () => {
  it('lists all nodes except its own', async () => {
    const listed = await run('ls')
    expect(listed.map(({ name: label, peerId, status }) => [label, peerId, status])).toEqual(
      ['ann', 'bob', 'eve'].map((label, i) => [label, nodes[i]!.local.id, 'up']),
    )
  })

  it('lists groups with the leader that their members know', async () => {
    const groups = await run('ls', 'groups')
    expect(groups).toHaveLength(7)
    for (const { group } of Object.values(shops[1]!)) {
      expect(groups.find(({ id }) => id === group.id)).toMatchObject({ leader: group.leader, term: group.term })
    }
  })

  it('lists collections with their sizes and options, and withholds the name of one with a secret', async () => {
    const collections = await run('ls', 'collections')
    const shown = Object.fromEntries(collections.map(({ name: of, kind, size }) => [of ?? 'withheld', [kind, size]]))
    expect(shown).toEqual({
      prices: ['map', 3],
      log: ['vec', 2],
      tags: ['set', 3],
      limits: ['cell', 1],
      genesis: ['once', 1],
      jobs: ['priority-queue', 2],
      withheld: ['map', 1],
    })
  })
})

describe('collections', () => {
  it('are read and written with the options of their owners', async () => {
    expect(await run('map', 'prices', 'get', 'ETH')).toEqual([3_200])
    await run('map', 'prices', 'set', 'ETH', '3300')
    await expect.poll(() => shops[1]!.prices.get('ETH'), EVENTUALLY).toBe(3_300)
    expect(await run('map', 'prices', 'delete', 'USD')).toEqual([{ deleted: 1 }])
    await expect.poll(() => shops[1]!.prices.has('USD'), EVENTUALLY).toBe(false)
    expect(await run('map', 'hidden', 'get', 'door', '--collection-secret', 'sesame')).toEqual(['open'])
    expect(await run('set', 'tags', 'ls')).toEqual(Array.from(shops[0]!.tags, (value) => ({ value })))
    expect(await run('cell', 'limits', 'get')).toEqual([{ perDay: 5, since: { $date: '1970-01-01T00:00:00.000Z' } }])
    expect(await run('vec', 'log', 'get', '-1')).toEqual(['configured'])
    await run('queue', 'jobs', 'set', '9', 'job-3', 'wash')
    await expect.poll(() => shops[1]!.jobs.max(), EVENTUALLY).toEqual([9, 'job-3', 'wash'])
  })

  it('get suggestions for misspelt names and keys', async () => {
    await expect(run('map', 'prizes', 'ls')).rejects.toMatchObject({
      code: 'ERR_NOT_FOUND',
      message: expect.stringContaining('did you mean "prices"?'),
    })
    await expect(run('vec', 'prices', 'ls')).rejects.toThrow('"prices" is a map; use: mosaik map prices')
    await expect(run('map', 'prices', 'get', 'eth')).rejects.toThrow('did you mean "ETH"?')
    await expect(run('once', 'genesis', 'set', 'block 1')).rejects.toThrow('which cannot change: block 0')
    expect(shops[0]!.genesis.get()).toBe('block 0')
  })

  it('survive an export and import unchanged', async () => {
    for (const [command, of, file] of [
      ['map', 'prices', 'p.csv'],
      ['queue', 'jobs', 'j.jsonl'],
    ] as const) {
      // prettier-ignore
      const before = await run(command, of, 'ls')
      await run(command, of, 'export', path(file))
      for (const { key } of before) await run(command, of, 'delete', key as string)
      expect(await run(command, of, 'ls')).toEqual([])
      await run(command, of, 'import', path(file))
      expect(await run(command, of, 'ls')).toEqual(before)
    }
    expect(readFileSync(path('p.csv'), 'utf8')).toBe('key,value\nBTC,61000\nETH,3300\n')
  })

  it('import nothing from a file with an invalid line', async () => {
    writeFileSync(path('bad.csv'), 'key;value\nXRP;2\nLTC\n')
    await expect(run('map', 'prices', 'import', path('bad.csv'))).rejects.toThrow('bad.csv:3: ')
    expect(await run('map', 'prices', 'ls')).toHaveLength(2)
  })
})

describe('streams', () => {
  it('are filtered by the fields of their items', async () => {
    const ticks = nodes[0]!.streams.produce(Ticks, { lagging: 'wait' })
    const received = run('sub', 'ticks', '--where', 'symbol=ETH', '--count', '2')
    await ticks.when.online()
    for (const [n, symbol] of ['BTC', 'ETH', 'BTC', 'ETH'].entries()) await ticks.send({ symbol, n })
    expect(await received).toEqual([{ symbol: 'ETH', n: 1 }, { symbol: 'ETH', n: 3 }]) // prettier-ignore
    expect(await run('ls', 'streams')).toMatchObject([{ name: 'ticks', producers: [{ name: 'ann' }], total: { items: 2 } }])
    await ticks.close()
  })

  it('cause a warning when their producer leaves, and resume when one joins', async () => {
    const warnings: string[] = []
    const logger = { ...silentLogger, warn: (...words: unknown[]) => void warnings.push(format(...words)) }
    const told = (text: string): Promise<void> => expect.poll(() => warnings.at(-1), EVENTUALLY).toBe(text)
    const first = nodes[0]!.streams.produce(Ticks, { lagging: 'wait' })
    const received = typed(['sub', 'ticks', '--count', '2'], { me, network: name, logger })
    await first.send({ symbol: 'ETH', n: 1 })
    await first.close()
    await told('no node sends ticks to this node; still waiting. Run "mosaik ls" to list the running nodes')
    await using second = nodes[1]!.streams.produce(Ticks, { lagging: 'wait' })
    await told('a node sends ticks now')
    await second.send({ symbol: 'ETH', n: 2 })
    expect(await received).toMatchObject([{ n: 1 }, { n: 2 }])
  })

  it('receive published items', async () => {
    await using ticks = nodes[2]!.streams.consume(Ticks)
    expect(await run('pub', 'ticks', '{"symbol":"ADA","n":7}', '--count', '2')).toMatchObject([{ sent: 2, consumers: 1 }])
    expect([await ticks.receive(), await ticks.receive()]).toEqual([{ symbol: 'ADA', n: 7 }, { symbol: 'ADA', n: 7 }]) // prettier-ignore
  })

  it('that do not exist get name suggestions', async () => {
    await using _ticks = nodes[2]!.streams.consume(Ticks)
    await expect(run('sub', 'tick', '--count', '1')).rejects.toThrow('did you mean "ticks"?')
  })
})

describe('the rest', () => {
  it('group shows the leader, and transfers leadership', async () => {
    const { group } = shops[0]!.prices
    const [before] = await run('group', 'prices')
    expect(before).toMatchObject({ leader: group.leader, health: 'ok', mayLose: 1, voters: { total: 3, up: 3 } })
    const next = nodes.find(({ local }) => shops.length > 0 && local.id !== group.leader && local.id !== me.local.id) as Network
    await run('group', 'prices', 'transfer', ['ann', 'bob', 'eve'][nodes.indexOf(next)] as string)
    await group.when.leaderIs(next.local.id)
  })

  it('doctor finds nothing wrong, and says what is at an address', async () => {
    const findings = await run('doctor', nodes[0]!.local.addresses[0] as string)
    expect(findings.filter(({ verdict }) => verdict === 'problem')).toEqual([])
    expect(findings).toContainEqual(expect.objectContaining({ check: 'address', verdict: 'ok' }))
  })

  it('bench stream measures throughput to each beacon', async () => {
    const over = new AbortController()
    const sink = await start('beacon', ['beacon'])
    const beacon = typed(['beacon'], { me: sink, network: name, signal: over.signal }).catch(() => {})
    await me.discovery.catalog.until((catalog) => catalog.has(sink.local.id))
    expect(await run('bench', 'stream', '--seconds', '1')).toMatchObject([{ consumers: 1, itemsPerSecond: expect.any(Number), rtts: [expect.any(Number)] }]) // prettier-ignore
    over.abort()
    await beacon
    await sink.close()
  })

  it('top and bench show what is measured', async () => {
    expect(await run('top', '--count', '1')).toMatchObject([{ nodes: [{ name: 'ann' }, { name: 'bob' }, { name: 'eve' }] }])
    const entries = shops[0]!.prices.size
    expect(await run('bench', 'write', 'prices', '--seconds', '1')).toMatchObject([{ perSecond: expect.any(Number) }])
    expect(shops[0]!.prices.size).toBe(entries)
  })
})
