/** Compares the output of `mosaik` and its page for a running market with the events of the market's own processes. */
import { createNetwork, type Network, randomId } from '@mosaik/node'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { latencyBound, TIME_FACTOR } from '../../../tools/test/time.ts'
import type { Child, ChildEvent } from '../../orderbook/src/demo/child.ts'
import type { DemoCluster } from '../../orderbook/src/demo/cluster.ts'
import { createCluster } from '../../orderbook/test/clusters.ts'
import { VISITOR } from '../src/monitor/index.ts'
import { typed, type Value } from './typed.ts'
import { browserPath, launch, openPage } from './ui/browser.ts'

const name = randomId()
const over = new AbortController()
const INSTRUCTIONS = 400

let cluster: DemoCluster
let observer: Child
let me: Network
let browser: Browser | undefined
let served: Promise<unknown> | undefined

const run = (...argv: readonly string[]): Promise<readonly Value[]> => typed(argv, { me, network: name })
const peerOf = ({ lastEvent }: Child): unknown => lastEvent('started')['peer']
const named = (child: Child): string => child.name.replaceAll(' ', '-')
const leader = (): Child => cluster.leader as Child
const status = (): ChildEvent => leader().lastEvent('status')

beforeAll(async () => {
  const starting = browserPath === undefined ? undefined : launch()
  cluster = createCluster(name)
  const address = await cluster.bootstrap()
  for (const each of ['matcher-1', 'matcher-2', 'matcher-3']) cluster.start(each, 'matcher')
  observer = cluster.start('observer', 'observer')
  const trader = cluster.start('trader ann', 'trader', '--name', 'ann', '--count', String(INSTRUCTIONS))
  me = await createNetwork(name, {
    listen: ['/ip4/127.0.0.1/udp/0/quic-v1'],
    discovery: { bootstrap: [address], tags: [VISITOR] },
    logger: false,
  })
  const isCalm = (): boolean =>
    trader.state === 'done' &&
    cluster.matchers.every(({ lastEvent }) => lastEvent('status')['voters'] === 3 && lastEvent('status')['members'] === 4)
  await cluster.until('a whole market that has taken all instructions', isCalm)
  browser = await starting
}, 120_000 * TIME_FACTOR)

afterAll(async () => {
  over.abort()
  await browser?.close()
  await served
  await me.close({ timeout: 500 })
  await cluster.kill()
})

describe('beside a market, the command shows what its processes say of themselves:', () => {
  it('who is there', async () => {
    const running = cluster.children.filter(({ state }) => state === 'running')
    const nodes = await run('ls')
    const shown = Object.fromEntries(nodes.map(({ name: label, peerId, status: state }) => [label, [peerId, state]]))
    expect(shown).toEqual(Object.fromEntries(running.map((child) => [named(child), [peerOf(child), 'up']])))
    expect(await run('dht', '--seconds', '0')).toContainEqual({ place: 'network', key: me.id })
  })

  it('who leads, and how many may fail', async () => {
    const { term, voters } = status()
    const known = { name: 'orderbook', leader: peerOf(leader()), term, mayLose: 1, voters: { total: voters, up: voters, needed: 2 } }
    expect(await run('group', 'orderbook')).toMatchObject([known])
    expect(await run('ls', 'groups')).toContainEqual(expect.objectContaining(known))
    const [{ groups } = {}] = await run('top', '--count', '1')
    expect(groups).toContainEqual(expect.objectContaining(known))
  })

  it('what flows, and from whom to whom', async () => {
    const streams = await run('ls', 'streams')
    const ends = { producers: [{ name: named(leader()) }], consumers: [{ name: 'observer' }] }
    expect(streams.find((stream) => stream['name'] === 'orderbook.fills')).toMatchObject(ends)
    // The leader periodically announces the number of fills, and resends fills on request.
    const { fills } = observer.lastEvent('status')
    const items: { readonly next: number; readonly fills: readonly { readonly number: number }[] }[] = []
    const enough = new AbortController()
    const onValue = (item: Value): void => void items.push(item as (typeof items)[number])
    const seen = typed(['sub', 'orderbook.fills'], { me, network: name, signal: enough.signal, onValue }).catch((error: unknown) => error)
    const soon = { timeout: 15_000 * TIME_FACTOR }
    await expect.poll(() => items.length, soon).toBeGreaterThan(0)
    await run('pub', 'orderbook.fills.again', '{"from":1}')
    await expect.poll(() => items.some((item) => item.fills.at(-1)?.number === fills), soon).toBe(true)
    enough.abort()
    expect(await seen).toBe(enough.signal.reason)
    expect(items.at(-1)?.next).toBe(Number(fills) + 1)
    expect(items.flatMap((item) => item.fills).map((fill) => fill.number)).toEqual(Array.from({ length: Number(fills) }, (_, i) => i + 1))
  })

  it('what collections hold', async () => {
    const { prices, positions } = observer.lastEvent('status')
    const [shown = {}] = await run('cell', 'orderbook.prices', 'get')
    expect(Object.fromEntries(Object.entries(shown).map(([pair, last]) => [pair, (last as ChildEvent)['price']]))).toEqual(prices)
    expect(await run('map', 'orderbook.positions', 'ls')).toHaveLength(Number(positions))
    expect(await run('map', 'orderbook.open', 'get', 'ann')).toMatchObject([{ count: status()['open'] }])
    const sizes = await run('ls', 'collections')
    expect(sizes.find((each) => each['name'] === 'orderbook.positions')).toMatchObject({ kind: 'map', size: positions })
  })

  it('that nothing is wrong', async () => {
    const findings = await run('doctor')
    expect(findings.filter(({ verdict }) => verdict === 'problem')).toEqual([])
  })
})

it('leadership of the market goes to the matcher that is named, and only with its key', async () => {
  const next = cluster.matchers.find((matcher) => matcher !== leader()) as Child
  const transfer = ['group', 'orderbook', 'transfer', named(next)]
  await expect(run(...transfer)).rejects.toThrow('with --group-secret')
  await expect(run(...transfer, '--group-secret', 'guessed')).rejects.toThrow('the key does not belong to this group')
  expect(await run(...transfer, '--group-secret', 'mosaik.orderbook')).toMatchObject([{ leader: peerOf(next) }])
  await cluster.until('the named matcher to lead', () => cluster.leader === next)
})

/**
 * Opens the live page in a browser. Returns undefined if no browser is installed, which the page's own test reports.
 */
async function pageOf(): Promise<Page | undefined> {
  if (browser === undefined) return undefined
  const url = await new Promise<string>((resolve, reject) => {
    const onValue = ({ url: address }: Value): void => resolve(String(address))
    served = typed(['ui', '--port', '0'], { me, network: name, signal: over.signal, onValue }).catch(reject)
  })
  return openPage(browser, url)
}

it(
  'a matcher is killed: the command and the page say who is missing, and that no other may fail',
  async () => {
    const page = await pageOf()
    const running = cluster.children.filter(({ state }) => state === 'running').length
    await page?.getByText(`${running} nodes up`).waitFor()
    const lost = leader()
    const help = `Start ${named(lost)} again (missing for `
    const soon = { timeout: 40_000 * TIME_FACTOR, interval: 200 }
    const commandSays = async (): Promise<void> => {
      const advice = [expect.stringContaining(help), expect.any(String)]
      await expect.poll(() => run('group', 'orderbook'), soon).toMatchObject([{ mayLose: 0, advice }])
    }
    const pageSays = async (): Promise<void> => {
      const wanted = `${running - 1} of ${running} nodes up[^]*cannot afford to lose another member${RegExp.escape(help)}`
      if (page !== undefined) await expect.poll(() => page.locator('.page').textContent(), soon).toMatch(new RegExp(wanted))
    }
    await lost.kill()
    const killedAt = performance.now()
    await Promise.all([commandSays(), pageSays()])
    latencyBound(performance.now() - killedAt, 10_000)
  },
  90_000 * TIME_FACTOR,
)
