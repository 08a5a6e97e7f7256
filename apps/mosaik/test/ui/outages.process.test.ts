/** The page beside three replicas that die, and with a server that hangs. A client writes meanwhile. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, defineWorkQueue, randomId } from '@mosaik/node'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { Ticks } from '../definitions.ts'
import { browserPath, greenDots, launch, NO_BROWSER, openPage } from './browser.ts'
import { kill, LISTEN, processesOf } from './processes.ts'

const TITLE = 'the page in an outage'
const REPLICA = new URL('replica.ts', import.meta.url)
/** These timeouts only catch hangs. Opening a collection fails after 15 s. */
const LONG = { timeout: 90_000 * TIME_FACTOR }
const EVENTUALLY = { timeout: 30_000 * TIME_FACTOR }

describe.runIf(canRun(TITLE, browserPath === undefined ? NO_BROWSER : undefined))(TITLE, () => {
  const resources = new AsyncDisposableStack()
  const replicas = new Map()
  let home, processes, prices, mails, ui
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
  const button = (name) => page.getByRole('button', { name, exact: true })

  beforeAll(async () => {
    home = resources.adopt(mkdtempSync(join(tmpdir(), 'mosaik-page-')), (path) => rmSync(path, { recursive: true }))
    const name = randomId()
    const client = resources.use(await createNetwork(name, { listen: [LISTEN], client: true, logger: false }))
    processes = resources.use(processesOf(name, client.local.addresses))
    await start('ann', 'bob', 'eve')
    prices = client.database('shop').writer(defineMap('prices'))
    await prices.insert('ETH', 3_200, EVENTUALLY)
    mails = client.database('shop').writer(defineWorkQueue('mails', {}, { attempts: 1 }))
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

  it('names a replica that has stopped gracefully, and shows nothing green until it is back', LONG, async () => {
    await page.setViewportSize({ width: 390, height: 800 })
    const exited = once(replicas.get('bob'), 'exit')
    replicas.get('bob').kill('SIGTERM')
    await exited
    await page.locator('#timeline').getByText('bob left').waitFor(EVENTUALLY)
    await expect.poll(headline, EVENTUALLY).toMatch(/^2 of 3 nodes up.*1 group at risk/)
    await page
      .locator('.notices')
      .getByText(/^Start bob again \(missing for/)
      .waitFor()
    expect([await greenDots(page), await page.evaluate(() => document.documentElement.scrollWidth)]).toEqual([0, 390])
    await open('node', 'bob')
    expect([await page.locator('.sheet h2').textContent(), await state()]).toEqual(['bob', expect.stringContaining('unreachable for')])
    await start('bob')
  })

  it('saves an entry and retries a job, although the leader is killed meanwhile', LONG, async () => {
    const failMail = async () => {
      await using _worker = mails.work(() => Promise.reject(new Error('bounced')))
      await expect(mails.result('kim')).rejects.toThrow('bounced')
    }
    await mails.add('hello', { id: 'kim' })
    await failMail()
    await open('group', 'shop')
    const leader = await page.locator('.sheet tr:has(.state:text-is("leader")) a').textContent()
    await using jobs = await openPage(browser, ui.url)
    await jobs.locator('#collections a.row', { hasText: 'mails' }).click()
    await jobs.getByRole('button', { name: 'kim' }).click()
    const retry = jobs.getByRole('button', { name: 'Retry', exact: true })
    await retry.click({ trial: true })
    await open('collection', 'prices')
    await prices.insert('ADA', 1)
    await button('ADA').click()
    await page.locator('textarea').fill('2')
    await stop(leader)
    await Promise.all([button('Save').click(), retry.click()])
    await expect.poll(() => [prices.get('ADA'), mails.get('kim')?.state], EVENTUALLY).toEqual([2, 'waiting'])
    await failMail()
    await jobs.getByText('It is now failed again').waitFor()
    await jobs.getByRole('button', { name: 'Remove', exact: true }).click()
    await jobs.getByRole('button', { name: 'Yes, remove' }).click()
    await expect.poll(() => mails.get('kim'), EVENTUALLY).toBeUndefined()
    await start(leader)
  })

  it('shows the age of its data while its server hangs, and nothing green', LONG, async () => {
    await open('collection', 'prices')
    await page.locator('.entries tr', { hasText: 'ETH' }).waitFor()
    await expect.poll(() => greenDots(page), EVENTUALLY).toBeGreaterThan(0)
    using thaw = new DisposableStack()
    ui.child.kill('SIGSTOP')
    thaw.defer(() => ui.child.kill('SIGCONT'))
    const frozenAt = performance.now()
    await prices.insert('SOL', 150)
    await page.getByText(/What you see is \d+ s old/).waitFor()
    latencyBound(performance.now() - frozenAt, 10_000)
    expect([await greenDots(page), await page.title()]).toEqual([0, expect.stringContaining('old data')])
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
    page.once('dialog', (dialog) => void dialog.accept())
    await open('stream', 'ticks')
    await expect.poll(state).toBe('no producers')
    await page.getByRole('link', { name: 'Close' }).click()
    expect(await page.locator('.notices').textContent()).not.toContain('may lose')
    expect(await page.locator('.notices').textContent()).toContain('ticks has no producers')
    await kill(ui.child)
    await page.getByText(/The connection to mosaik ui is lost. What you see is \d+ s old/).waitFor()
  })
})
