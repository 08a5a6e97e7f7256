/** The page beside three replicas that die, and with a server that hangs. A client writes meanwhile. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, randomId } from '@mosaik/node'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { Ticks } from '../definitions.ts'
import { browserPath, launch, NO_BROWSER, openPage } from './browser.ts'
import { kill, LISTEN, processesOf } from './processes.ts'

const TITLE = 'the page in an outage'
const REPLICA = new URL('replica.ts', import.meta.url)
/** These timeouts only catch hangs. Opening a collection fails after 15 s. */
const LONG = { timeout: 90_000 * TIME_FACTOR }
const EVENTUALLY = { timeout: 30_000 * TIME_FACTOR }

describe.runIf(canRun(TITLE, browserPath === undefined ? NO_BROWSER : undefined))(TITLE, () => {
  const resources = new AsyncDisposableStack()
  const replicas = new Map()
  let home, processes, prices, ui
  let browser: Browser
  let page: Page

  async function start(...labels) {
    const starting = labels.map(async (label) => {
      const env = { MOSAIK_DATA_DIR: join(home, label), MOSAIK_REPLICAS: '3' }
      replicas.set(label, (await processes.start(REPLICA, ['--node-label', label], 'database', env)).child)
    })
    await Promise.all(starting)
  }
  const stop = (...labels) => Promise.all(labels.map((label) => kill(replicas.get(label))))
  const headline = () => page.locator('.top nav').textContent()
  const state = () => page.locator('.sheet > header .state').textContent()
  const open = (kind, title) => page.locator(`#${kind}s a.row`, { hasText: title }).click()
  const greenDots = () =>
    page.locator('.dot').evaluateAll(
      (dots) =>
        dots.filter((dot) => {
          const [red, green, blue] = getComputedStyle(dot).backgroundColor.match(/\d+/g).map(Number)
          return green > red + 40 && green > blue + 40
        }).length,
    )

  beforeAll(async () => {
    home = resources.adopt(mkdtempSync(join(tmpdir(), 'mosaik-page-')), (path) => rmSync(path, { recursive: true }))
    const name = randomId()
    const client = resources.use(await createNetwork(name, { listen: [LISTEN], client: true, logger: false }))
    processes = resources.use(processesOf(name, client.local.addresses))
    await start('ann', 'bob', 'eve')
    prices = client.database('shop').writer(defineMap('prices'))
    await prices.insert('ETH', 3_200, EVENTUALLY)
    const ticks = client.streams.consume(Ticks)
    void Array.fromAsync(ticks, () => 0).catch(() => {})
    ui = await processes.startUi()
    browser = resources.use(await launch())
  }, LONG.timeout)
  beforeEach(async () => {
    page = await openPage(browser, ui.url)
    await page.locator('.top nav', { hasText: /^3 nodes up.*0 groups at risk/ }).waitFor(EVENTUALLY)
  }, LONG.timeout)
  afterEach(() => page?.close())
  afterAll(() => resources.disposeAsync())

  it('tells a group at risk from a stopped one, and reads a collection once the outage is over', LONG, async () => {
    await stop('ann')
    await expect.poll(headline, EVENTUALLY).toContain('1 group at risk')
    await stop('bob')
    await expect.poll(() => page.locator('#groups').textContent(), EVENTUALLY).toContain('stopped')
    const stopped = await headline()
    await open('collection', 'prices')
    await page.locator('.entries [role=alert]').waitFor(EVENTUALLY)
    await start('ann', 'bob')
    await prices.insert('BTC', 61_000, EVENTUALLY)
    await page.locator('.entries tr', { hasText: 'BTC' }).waitFor(EVENTUALLY)
    expect(await page.locator('.entries [role=alert]').count()).toBe(0)
    expect(stopped).toContain('1 group stopped')
  })

  it('shows the age of its data while its server hangs, and nothing green', LONG, async () => {
    await open('collection', 'prices')
    await page.locator('.entries tr', { hasText: 'ETH' }).waitFor()
    expect(await greenDots()).toBeGreaterThan(0)
    using thaw = new DisposableStack()
    ui.child.kill('SIGSTOP')
    thaw.defer(() => ui.child.kill('SIGCONT'))
    const frozenAt = performance.now()
    await prices.insert('SOL', 150)
    await page.getByText(/What you see is \d+ s old/).waitFor()
    latencyBound(performance.now() - frozenAt, 10_000)
    expect([await greenDots(), await page.title()]).toEqual([0, expect.stringContaining('old data')])
    thaw.dispose()
    await page.locator('.entries tr', { hasText: 'SOL' }).waitFor()
    await page.locator('.old-data').waitFor({ state: 'detached' })
  })

  it('shows that all replicas are dead, keeps a draft meanwhile, and says when its server is gone', LONG, async () => {
    await open('stream', 'ticks')
    await expect.poll(state, EVENTUALLY).toBe('flows')
    await open('collection', 'prices')
    await page.getByRole('button', { name: 'ETH' }).click()
    await page.locator('textarea').fill('3300')
    await prices.insert('XRP', 2)
    await stop('ann', 'bob', 'eve')
    await expect.poll(headline, EVENTUALLY).toMatch(/^0 of 3 nodes up.*1 group stopped/)
    await page.getByText('No node reports this collection now').waitFor()
    expect([await state(), await page.locator('textarea').inputValue()]).toEqual(['stopped', '3300'])
    await open('stream', 'ticks')
    await expect.poll(state).toBe('no producers')
    await page.getByRole('link', { name: 'Close' }).click()
    expect(await page.locator('.notices').textContent()).not.toContain('may lose')
    expect(await page.locator('.notices').textContent()).toContain('ticks has no producers')
    await kill(ui.child)
    await page.getByText(/The connection to mosaik ui is lost. What you see is \d+ s old/).waitFor()
  })
})
