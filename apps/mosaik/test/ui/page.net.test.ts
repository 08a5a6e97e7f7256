import { createNetwork, defineFunction, defineMap, defineVec, randomId } from '@mosaik/node'
import type { MapWriter, Network } from '@mosaik/node'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { Locks, Mails, mailsOn, ordersOn } from '../commands/coordination.ts'
import { Prices, Ticks } from '../definitions.ts'
import { typed } from '../typed.ts'
import { browserPath, greenDots, launch, NO_BROWSER, openPage } from './browser.ts'

/** This timeout only catches hangs. */
const EVENTUALLY = { timeout: 15_000 * TIME_FACTOR }
const name = randomId()
const LISTEN = '/ip4/127.0.0.1/udp/0/quic-v1'
/** A string that would run code if the page treated it as markup. */
const MARKUP = '<img src=x onerror="document.title=1">'

const TITLE = 'the page in a browser'

describe.runIf(canRun(TITLE, browserPath === undefined ? NO_BROWSER : undefined))(TITLE, () => {
  const over = new AbortController()
  const nodes: Network[] = []
  const complaints: string[] = []
  let prices: MapWriter<string, number>
  let served: Promise<unknown>
  let browser: Browser
  let page: Page

  const start = async (label: string, tags: readonly string[] = []): Promise<Network> => {
    const discovery = { about: { label }, tags, bootstrap: nodes.flatMap(({ local }) => local.addresses) }
    nodes.push(await createNetwork(name, { listen: [LISTEN], discovery, zone: label, logger: false }))
    return nodes.at(-1) as Network
  }

  /** Resolves with the address of the page. */
  const serve = (me: Network): Promise<string> =>
    new Promise((resolve, reject) => {
      const onValue = ({ url }: { readonly url?: unknown }): void => resolve(String(url))
      served = typed(['ui', '--port', '0', '--write'], { me, network: name, signal: over.signal, onValue }).catch(reject)
    })

  beforeAll(async () => {
    const starting = launch()
    const shops = [await start('ann'), await start('bob'), await start(MARKUP)].map(({ collections }) => collections.writer(Prices))
    prices = shops[0] as typeof prices
    await prices.extend([['ETH', 3_200], [MARKUP, 1]]) // prettier-ignore
    const url = await serve(await start('me', [VISITOR]))
    browser = await starting
    page = await openPage(browser, url, (opened) => {
      opened.on('console', (message) => complaints.push(message.text()))
      opened.on('pageerror', (error) => complaints.push(error.message))
    })
  }, 90_000 * TIME_FACTOR)

  afterAll(async () => {
    over.abort()
    await browser?.close()
    await served
    await Promise.all(nodes.map((node) => node.close({ timeout: 500 })))
  })

  const open = (kind: string, title: string): Promise<void> => page.locator(`#${kind}s a.row`, { hasText: title }).click()
  const row = (text: string): Locator => page.locator('.entries tr', { hasText: text })

  it('summarizes the network in one line, and shows names as text, not markup', async () => {
    await page.getByText('3 nodes up').waitFor()
    await page.getByText('0 groups at risk').waitFor()
    await page.locator('#nodes', { hasText: MARKUP }).waitFor()
    expect(await page.locator('img').count()).toBe(0)
    expect(await page.title()).toContain('mosaik')
  })

  it('shows three healthy voters, their leader and the timeline', async () => {
    await page.locator('#groups .pips', { hasText: '3 of 3' }).waitFor()
    expect(await page.locator('#groups .pips .up').count()).toBe(3)
    await expect.poll(() => page.locator('.node:has(.star)').getAttribute('id'), EVENTUALLY).toBe(prices.group.leader)
    const events = await page.locator('#timeline li span').allTextContents()
    expect(events.filter((text) => text.endsWith('joined')).toSorted()).toEqual([`${MARKUP} joined`, 'ann joined', 'bob joined'])
    expect(events).toContainEqual(expect.stringContaining('became leader of prices'))
  })

  it('shows the zone of each member as text, and why it votes', async () => {
    await open('group', 'prices')
    await page
      .locator('.sheet tr', { hasText: `zone ${MARKUP}` })
      .getByText('ranks number')
      .waitFor()
    expect(await page.locator('img').count()).toBe(0)
    await page.keyboard.press('Escape')
  })

  it('is used by keyboard', async () => {
    await page.keyboard.press('/')
    await page.keyboard.type('pric')
    await expect.poll(() => page.locator('#groups a.row').allTextContents(), EVENTUALLY).toEqual(['prices'])
    await page.locator('#groups a.row').focus()
    await page.keyboard.press('Enter')
    await page.locator('.sheet', { hasText: '1 more' }).waitFor()
    await page.keyboard.press('Escape')
    await page.getByText('Needs attention').waitFor()
    await page.getByRole('searchbox').first().fill('')
    await page.locator('.node[tabindex="0"]').focus()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    await page.locator('.sheet', { hasText: 'Peer id' }).waitFor()
  })

  it('shows a collection as it changes, and changes it', async () => {
    await open('collection', 'prices')
    await row(MARKUP).waitFor()
    await prices.insert('BTC', 61_000)
    await row('BTC').waitFor()
    await page.getByPlaceholder('Find any of these words').fill('eth btc')
    await expect.poll(() => page.locator('.entries tbody tr').count(), EVENTUALLY).toBe(2)
    await page.getByRole('button', { name: 'ETH' }).click()
    await page.locator('textarea').fill('3300')
    await page.getByLabel('ttl').fill('60h')
    await page.getByRole('button', { name: 'Save' }).click()
    await expect.poll(() => prices.get('ETH'), EVENTUALLY).toBe(3_300)
    await page.locator('td.ttl', { hasText: '2 d' }).waitFor()
  })

  it('does not overwrite what somebody else has changed meanwhile', async () => {
    await page.getByRole('button', { name: 'BTC' }).click()
    await page.locator('textarea').fill('1')
    await prices.insert('BTC', 62_000)
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText('somebody has changed the entry meanwhile').waitFor()
    expect(prices.get('BTC')).toBe(62_000)
  })

  it('does not remove an entry that has changed since it was ticked', async () => {
    page.once('dialog', (dialog) => void dialog.accept())
    await page.getByRole('button', { name: 'Cancel' }).click()
    for (const key of ['BTC', 'ETH']) await page.getByLabel(`Choose ${key}`).check()
    await prices.insert('ETH', 3_400)
    await row('3400').waitFor()
    await page.getByRole('button', { name: 'Remove 2' }).click()
    await page.getByRole('button', { name: 'Yes, remove' }).click()
    await page.getByText('somebody has changed the entry meanwhile').waitFor()
    expect([prices.get('BTC'), prices.get('ETH')]).toEqual([62_000, 3_400])
  })

  it('looks at ten items of a stream', async () => {
    await using ticks = nodes[0]!.streams.produce(Ticks, { lagging: 'wait' })
    await open('stream', 'ticks')
    await page.getByRole('button', { name: 'Look at ten items' }).click()
    await ticks.when.online()
    for (let n = 0; n < 11; n++) await ticks.send({ symbol: MARKUP, n })
    await expect.poll(() => page.locator('.peek li').count(), EVENTUALLY).toBe(10)
  })

  it('shows a function with its rate, latency and errors, and who calls whom', async () => {
    const Quote = defineFunction<number, number>(MARKUP)
    await using _handler = nodes[0]!.functions.serve(Quote, (n) => (n % 4 === 0 ? Promise.reject(new Error('broken')) : n))
    await using quote = nodes[1]!.functions.caller(Quote)
    let n = 0
    using _calling = setInterval(() => void quote.call(n++).catch(() => {}), 20)
    const cells = (selector: string): Promise<string[]> => page.locator(`${selector} td`).allTextContents()
    const [rate, time] = [expect.stringMatching(/^[1-9]/), expect.stringMatching(/^[\d.]+ ms$/)]
    await expect.poll(() => cells('#functions'), EVENTUALLY).toEqual([`${MARKUP}failing`, 'ann', 'bob', '', rate, time, time, rate])
    await page.locator('.line.calls.drops', { hasText: 'failed/s' }).waitFor({ state: 'attached' })
    await open('function', MARKUP)
    await page.locator('.sheet .cause', { hasText: 'ERR_HANDLER_FAILED' }).waitFor()
    await expect.poll(() => cells('.sheet .calls'), EVENTUALLY).toEqual(['bob', 'ann', rate, rate])
    for (const width of [390, 1_120, 1_280]) {
      await page.setViewportSize({ width, height: 720 })
      for (const card of ['#functions', '.sheet']) {
        const [outer, table] = await Promise.all([card, `${card} table`].map((selector) => page.locator(selector).first().boundingBox()))
        expect(table?.width, `${card} at ${width} px`).toBeLessThanOrEqual(outer?.width ?? 0)
      }
    }
    await page.locator('.sheet .calls').getByRole('link', { name: 'bob' }).click()
    await page.locator('.sheet li', { hasText: MARKUP }).getByText('calls', { exact: true }).waitFor()
    expect(await page.locator('img').count()).toBe(0)
  })

  it('keeps the alert of a function that is rarely called, counts it, and marks its failure on the chart', async () => {
    const Rare = defineFunction<number, number>('rare')
    await using _handler = nodes[0]!.functions.serve(Rare, () => Promise.reject(new Error('broken')))
    await using rare = nodes[1]!.functions.caller(Rare)
    await open('function', 'rare')
    const facts = page.locator('.sheet dl')
    await facts.getByText('0 calls/s').waitFor()
    await expect(rare.call(1)).rejects.toThrow()
    await facts.getByText('1 calls, 1 failed').waitFor()
    await facts.getByText(/^0 calls\/s, 0 failed/).waitFor()
    expect(await page.locator('.sheet .cause').allTextContents()).toEqual([expect.stringMatching(/^100 % of the calls of rare fail. Read/)])
    expect(await page.locator('.first-notice').textContent()).toContain('rare')
    expect(await page.locator('.figure.bad').textContent()).toMatch(/^[1-9]\d* warnings?$/)
    expect(await greenDots(page)).toBe(0)
    const hasRedMark = (canvas) => {
      const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d')
      copy.drawImage(canvas, 0, 0)
      const { data } = copy.getImageData(0, 0, canvas.width, canvas.height)
      return data.some((red, i) => i % 4 === 0 && red > data[i + 2] + 100)
    }
    await expect.poll(() => page.locator('.sheet canvas').evaluate(hasRedMark), EVENTUALLY).toBe(true)
  })

  it('shows a merge and the values that it displaced', async () => {
    // A node without a bootstrap address starts its own lineage.
    const dan = await createNetwork(name, { listen: [LISTEN], discovery: { about: { label: 'dan' } }, logger: false })
    nodes.push(dan)
    const Stock = defineMap<string, number>('stock', undefined, { consensus: 'fast' })
    await Promise.all([dan.collections.writer(Stock).insert(MARKUP, 9), nodes[0]!.collections.writer(Stock).insert(MARKUP, 1)])
    await dan.discovery.syncWith(nodes[0]!.local.addresses[0]!)
    await open('collection', 'stock')
    await page
      .locator('.displaced li', { hasText: MARKUP })
      .filter({ hasText: /: (?:1 was displaced by 9|9 was displaced by 1)$/ })
      .waitFor()
    expect(await page.locator('img').count()).toBe(0)
    await page.keyboard.press('Escape')
    await page.locator('#timeline li', { hasText: 'stock merged:' }).waitFor()
  })

  it('shows who holds and waits for a lock, and the lag of a cursor', async () => {
    const [first, second] = [nodes[0]!.collections.writer(Locks), nodes[1]!.collections.writer(Locks)]
    const { token } = await first.acquire(MARKUP)
    second.acquire(MARKUP).catch(() => {})
    await open('collection', 'doors')
    const cells = (): Promise<string[]> => page.locator('.sheet td').allTextContents()
    await expect.poll(cells, EVENTUALLY).toEqual([MARKUP, 'ann', `holdingtoken ${token}`, MARKUP, 'bob', 'waiting'])
    await (await ordersOn(nodes[0]!)).seek(MARKUP, 1)
    await open('collection', 'orders')
    await expect.poll(cells, EVENTUALLY).toEqual([MARKUP, '–', '1', '3', 'billing', '–', '2', '2'])
    expect(await page.locator('img').count()).toBe(0)
  })

  it('shows jobs by state, and retries and removes them', async () => {
    const mails = await mailsOn(nodes[0]!)
    await mails.add(MARKUP, { id: MARKUP })
    await open('collection', 'mails')
    await page.getByRole('button', { name: 'failed 1' }).click()
    await row('no such address').getByRole('button', { name: 'bounced' }).click()
    await page.getByRole('button', { name: 'Retry' }).click()
    await page.getByRole('button', { name: 'waiting 3' }).click()
    await page.getByRole('button', { name: MARKUP }).click()
    await page.locator('.jobs pre', { hasText: MARKUP }).waitFor()
    expect(await page.locator('img').count()).toBe(0)
    await page.getByRole('button', { name: 'Remove' }).click()
    await page.getByRole('button', { name: 'Yes, remove' }).click()
    await expect.poll(() => Array.from(mails.jobs('waiting'), ({ id }) => id).toSorted(), EVENTUALLY).toEqual(['bounced', 'new'])
  })

  it('leads to failed jobs and their stacks, pauses a queue, and retries and removes all its jobs', async () => {
    const mails = nodes[0]!.collections.writer(Mails)
    const click = (name: string): Promise<void> => page.getByRole('button', { name }).click()
    mails.work(() => Promise.reject(new Error(MARKUP)))
    await page.getByRole('link', { name: 'Close' }).click()
    await page.locator('.notices:visible').getByRole('link', { name: 'mails has 2 failed jobs' }).click()
    await click('bounced')
    await page.locator('.stack', { hasText: MARKUP }).waitFor()
    await page.getByText(/^Finished\d{4}-/).waitFor()
    expect(await page.locator('img').count()).toBe(0)
    for (const button of ['bounced', 'Pause', 'Retry all', 'Yes, retry', 'waiting 2', 'Remove all']) await click(button)
    expect([mails.isPaused, mails.counts.waiting]).toEqual([true, 2])
    for (const button of ['Yes, remove', 'Resume']) await click(button)
    await expect.poll(() => [mails.isPaused, Array.from(mails.jobs(), ({ id }) => id)], EVENTUALLY).toEqual([false, ['sent']])
  })

  it('tells the versions of a collection apart, and follows one that is created again as another kind', async () => {
    const db = nodes[0]!.database('shop', { consensus: 'fast' })
    for (const version of [undefined, 2]) {
      await using items = db.writer(defineMap('items', {}, { version }))
      await items.insert(`key ${version}`, 1)
    }
    await open('collection', 'shop / items (version 2)')
    await row('key 2').waitFor()
    const Items = defineVec('items', undefined, { version: 2 })
    await Promise.all([db.drop(Items), db.writer(Items).pushBack('pushed')])
    await row('pushed').waitFor()
    await page.getByRole('searchbox').first().fill('absent')
    await page.locator('#collections', { hasText: 'matches the search' }).waitFor()
  })

  it('keeps long names and keys whole within their cards, and counts the collections that it lists', async () => {
    const [long, key] = ['customer_sessions_'.repeat(3), `tenant:acme:session:${'0123456789'.repeat(5)}`]
    const db = nodes[0]!.database(long, { consensus: 'fast' })
    db.writer(defineMap(`unwritten ${long}`))
    await db.writer(defineMap(long)).insert(key, { text: long }, { ttl: '1h' })
    await page.getByRole('searchbox').first().fill(long)
    await open('collection', `${long} / ${long}`)
    await row(key).waitFor()
    await expect.poll(() => page.locator('#collections tbody tr').count(), EVENTUALLY).toBe(2)
    expect(await page.locator('#databases td').nth(1).textContent()).toBe('2')
    for (const width of [1_000, 1_120, 1_400]) {
      await page.setViewportSize({ width, height: 720 })
      const cut = await page
        .locator('.card, main td, .entries td:has(.key), .key')
        .evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent))
      expect(cut, `at ${width} px`).toEqual([])
    }
  })

  it('counts clients, lists them on the sheet of their database, and finds them only by search', async () => {
    const options = { listen: [LISTEN], logger: false, bootstrap: nodes[0]!.local.addresses } as const
    await using replica = await createNetwork(name, { ...options, replicas: 1, discovery: { about: { label: 'keeper' } } })
    await using client = await createNetwork(name, { ...options, client: true, discovery: { about: { label: 'web' } } })
    await Promise.all([replica, client].map((node) => node.database('accounts').ready()))
    await page.keyboard.press('Escape')
    await page.getByRole('searchbox').first().fill('')
    await open('group', 'accounts')
    await page.locator('.sheet', { hasText: '1 client through keeper' }).waitFor()
    await page.locator('.sheet tr', { hasText: 'web' }).getByText('keeper').waitFor()
    await page.locator('.figure', { hasText: '1 client' }).waitFor()
    expect(await page.locator('#nodes a.row', { hasText: 'web' }).count()).toBe(0)
    await page.getByRole('searchbox').first().fill('web')
    await page.locator('#nodes a.row', { hasText: 'web' }).waitFor()
    await page.getByRole('searchbox').first().fill('')
    await page.keyboard.press('Escape')
  })

  it('has logged no unexpected browser errors', () => {
    // The browser logs each refused request. These two are the edits that came too late.
    expect(complaints).toEqual(Array(2).fill(expect.stringContaining('400 (Bad Request)')))
  })
})
