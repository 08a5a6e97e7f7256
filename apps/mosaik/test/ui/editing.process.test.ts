/** An operator edits on the page while the program writes. Each case has a collection of its own, and loads the page again. */
import assert from 'node:assert/strict'
import { createNetwork, defineCell, defineMap, definePriorityQueue, defineSet, defineVec, defineWorkQueue, randomId } from '@mosaik/node'
import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { browserPath, launch, NO_BROWSER, openPage } from './browser.ts'
import { LISTEN, processesOf } from './processes.ts'

const TITLE = 'editing on the page'

describe.runIf(canRun(TITLE, browserPath === undefined ? NO_BROWSER : undefined))(TITLE, () => {
  const resources = new AsyncDisposableStack()
  const errors = []
  let db
  let url: string
  let page: Page

  beforeAll(async () => {
    const name = randomId()
    const program = resources.use(await createNetwork(name, { listen: [LISTEN], replicas: 1, logger: false }))
    db = program.database('shop')
    await db.writer(defineMap('first')).insert('a', 1)
    const ui = await resources.use(processesOf(name, program.local.addresses)).startUi()
    url = new URL('/', ui.url).href
    const browser = resources.use(await launch())
    page = await openPage(browser, ui.url, (opened) => opened.on('pageerror', (error) => errors.push(error.message)))
  })
  afterEach(async () => {
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    assert.deepEqual(errors.splice(0), [])
  })
  afterAll(() => resources.disposeAsync())

  async function visit(hash = '', width = 1_280) {
    await page.setViewportSize({ width, height: 720 })
    // With only a new hash, the browser would not load the page again.
    await page.evaluate((address) => history.replaceState(null, '', address), url + hash)
    await page.reload()
    await page.locator('.top').waitFor()
  }
  async function show(collection, width?) {
    await visit('', width)
    await page.getByRole('searchbox').first().fill(collection)
    await page.locator('#collections a.row', { hasText: collection }).click()
  }
  async function mapOf(name, entries) {
    const map = db.writer(defineMap(name))
    await map.extend(entries)
    await show(name)
    return map
  }
  async function queueOf(name, ids) {
    const queue = db.writer(defineWorkQueue(name, {}, { attempts: 1 }))
    for (const id of ids) await queue.add(`data of ${id}`, { id })
    return queue
  }
  async function runAll(queue, ids, handler) {
    await using _worker = queue.work(handler)
    await Promise.allSettled(ids.map((id) => queue.result(id)))
  }
  const fail = () => Promise.reject(new Error('bounced'))
  const button = (name) => page.getByRole('button', { name, exact: true })
  const row = (text) => page.locator('.entries tr:not(.opened)', { hasText: text })
  const firstCells = () => page.locator('.entries button.row').allTextContents()
  const editor = () => page.locator('.editor textarea')
  const refusal = () => page.locator('.editor [role=alert]').textContent()
  const search = (text) => page.locator('.entries [type=search]').fill(text)
  const hasFocus = (locator) => locator.evaluate((element) => element === document.activeElement)
  const isInView = (selector) =>
    page.locator(selector).evaluate((element) => {
      const { top } = element.getBoundingClientRect()
      return top >= document.querySelector('.top').getBoundingClientRect().bottom && top < innerHeight - 20
    })
  const focused = () => page.evaluate(() => document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent)
  /** Does something that makes the browser ask, and returns the question. */
  async function answering(isAccepted, action) {
    const asked = page.waitForEvent('dialog')
    const done = action()
    const dialog = await asked
    await (isAccepted ? dialog.accept() : dialog.dismiss())
    await done
    return dialog.message() || dialog.type()
  }
  async function save() {
    await button('Save').click()
    await editor().waitFor({ state: 'detached' })
  }
  /** Holds the page's writes until the returned function is called. */
  async function holdWrites() {
    const { promise, resolve } = Promise.withResolvers()
    await page.route('**/api/edit', (route) => promise.then(() => route.continue()))
    return resolve
  }

  describe('an editor', () => {
    it('keeps its draft, its focus and the value that it was opened with, while keys come and go', async () => {
      const map = await mapOf('drafts', [['b', 'first'], ['m', 'opened']]) // prettier-ignore
      await button('m').click()
      await editor().fill('my draft')
      await map.extend([['m', 'newer'], ['a', 'above']]) // prettier-ignore
      await row('above').waitFor()
      expect([await editor().inputValue(), await hasFocus(editor())]).toEqual(['my draft', true])
      await map.remove('b')
      await row('first').waitFor({ state: 'detached' })
      for (const action of ['Save', 'Yes, remove']) {
        if (action !== 'Save') await button('Remove').click()
        await Promise.all([page.waitForResponse('**/api/edit'), button(action).click()])
        expect(await refusal()).toContain('somebody has changed the entry')
      }
      expect([map.get('m'), await editor().inputValue()]).toEqual(['newer', 'my draft'])
    })

    it('stays when its entry is pushed out of the rows, and says when the entry is removed', async () => {
      const map = await mapOf('pushed', [['zzzz', 'opened']])
      await button('zzzz').click()
      await editor().fill('my draft')
      await map.extend(Array.from({ length: 150 }, (_, i) => [`a${i}`, i]))
      await page.getByText('Show more of 151').waitFor()
      expect(await page.locator('.editor').textContent()).not.toContain('removed')
      await map.remove('zzzz')
      await page.getByText('This entry was removed').waitFor()
      expect([await editor().inputValue(), await hasFocus(editor())]).toEqual(['my draft', true])
    })

    it('keeps the focus when its row overtakes others, in a browser without moveBefore', async () => {
      const queue = db.writer(definePriorityQueue('overtaking'))
      await queue.extend([1, 2, 3, 4, 5].map((n) => [n, `k${n}`, 'v']))
      await show('overtaking')
      await page.evaluate(() => delete Element.prototype.moveBefore)
      await button('1').click()
      await editor().fill('my draft')
      await queue.updatePriority('k1', 9)
      await button('9').waitFor()
      expect([await editor().inputValue(), await hasFocus(editor())]).toEqual(['my draft', true])
    })

    it('follows a list item that moves, and refuses when an equal item has taken its place', async () => {
      const list = db.writer(defineVec('moving'))
      await list.extend(['a', 'b', 'same', 'same'])
      await show('moving')
      await button('1').click()
      await editor().fill('mine')
      await list.pushFront('front')
      await row('front').waitFor()
      expect(await editor().inputValue()).toBe('mine')
      await save()
      await row('mine').waitFor()
      await button('4').click()
      await editor().fill('wrong')
      await list.pushFront('again')
      await row('again').waitFor()
      await button('Save').click()
      expect(await refusal()).toContain('nothing was written')
      expect([...list]).toEqual(['again', 'front', 'a', 'mine', 'same', 'same'])
    })

    it('follows a list item that is no longer listed', async () => {
      const list = db.writer(defineVec('unlisted'))
      await list.extend(Array.from({ length: 200 }, (_, i) => `item${i}`))
      await show('unlisted')
      await search('item150')
      await expect.poll(firstCells).toEqual(['150'])
      await button('150').click()
      await editor().fill('mine')
      await search('')
      await page.getByText('Show more of 200').waitFor()
      await list.pushBack('last')
      await page.getByText('Show more of 201').waitFor()
      await list.pushFront('first')
      await page.getByText('Show more of 202').waitFor()
      await save()
      await list.when.current()
      expect([150, 151, 152].map((index) => list.get(index))).toEqual(['item149', 'mine', 'item151'])
    })

    it('of a Cell stays when the value changes', async () => {
      const cell = db.writer(defineCell('mode'))
      await cell.write('opened')
      await show('mode')
      await button('opened').click()
      await editor().fill('my draft')
      await cell.write('newer')
      await button('newer').waitFor()
      await button('Save').click()
      expect([await refusal(), cell.get()]).toEqual([expect.stringContaining('nothing was written'), 'newer'])
    })

    it('of a job keeps its focus, and does not remove a job that has run since the question was asked', async () => {
      const queue = await queueOf('reruns', ['one', 'two'])
      await runAll(queue, ['one', 'two'], fail)
      await show('reruns')
      await button('two').click()
      await button('Remove').click({ trial: true })
      await button('Remove').focus()
      await queue.remove('one')
      await button('one').waitFor({ state: 'detached' })
      expect(await hasFocus(button('Remove'))).toBe(true)
      await button('Remove').click()
      await queue.retry('two')
      await runAll(queue, ['two'], fail)
      await page.getByText('It is now failed again').waitFor()
      await button('Yes, remove').click()
      expect([await refusal(), queue.counts.failed]).toEqual([expect.stringContaining('has run again'), 1])
    })
  })

  describe('saving', () => {
    it('keeps the type of a value, and what the user has not changed', async () => {
      const values = ['1.10', '12345', 'true', 'null', '{"a":1}', '"To be"', 'a\r\nb', 'a\rb\n', '[INFO] started', 7n, 1.5, new Date(5)]
      const map = await mapOf('types', values.map((value, i) => [`k${i}`, value])) // prettier-ignore
      for (const [i, value] of values.entries()) {
        await button(`k${i}`).click()
        await map.insert('written meanwhile', i)
        await page.getByLabel('ttl').fill('1h')
        await save()
        expect(await map.fetch(`k${i}`)).toEqual(value)
      }
      for (const [key, typed, stored] of [
        ['k0', '1.20', '1.20'],
        ['k6', 'a\nb\nc', 'a\r\nb\r\nc'],
        ['k9', '8', 8n],
      ]) {
        // prettier-ignore
        await button(key).click()
        await editor().fill(typed)
        await save()
        expect(await map.fetch(key)).toEqual(stored)
      }
    })

    it('takes the types of a new entry from the user, and shows a text differently from a number', async () => {
      const map = await mapOf('choices', [[1, 1]])
      const add = async (type) => {
        await button('Add').click()
        for (const field of ['key', 'value']) {
          await page.locator(`[name=${field}]`).fill('1001')
          await page.getByLabel(`type of the ${field}`).selectOption(type)
        }
        await map.increment(1)
        await save()
      }
      await add('text')
      expect(await map.fetch('1001')).toBe('1001')
      await add('number')
      await add('bigint')
      expect([await map.fetch(1001), await map.fetch(1001n)]).toEqual([1001, 1001n])
      await expect.poll(async () => (await firstCells()).toSorted()).toEqual(['"1001"', '1', '1001', '1001n'])
      await button('1001').click()
      await editor().fill('1,5')
      await button('Save').click()
      expect(await refusal()).toContain('"1,5" is not of the type number')
    })
  })

  describe('a slip', () => {
    it('does not store a text among numbers, an empty entry, or a value twice', async () => {
      const map = await mapOf('stock', [['eggs', 6]])
      await button('eggs').waitFor()
      await button('Add').click()
      await page.locator('[name=key]').fill('milk')
      await editor().fill('.5')
      await button('Save').click()
      await page.getByRole('alertdialog').getByText('write 0.5').waitFor()
      await editor().fill('3')
      await button('Save').click()
      await page.getByRole('alertdialog', { name: 'Which type is the value 3?' }).waitFor()
      expect(await map.fetch('milk')).toBeUndefined()
      await button('Store as number').click()
      await expect.poll(() => map.get('milk')).toBe(3)
      await db.writer(defineSet('tags')).insert('new')
      await show('tags')
      await button('Add').click()
      await button('Save').click()
      expect(await refusal()).toContain('the value is empty')
      await editor().fill('new')
      await Promise.all([page.getByText('nothing has changed').waitFor(), save()])
    })

    it('of Esc in a search field keeps the panel and its ticks', async () => {
      await mapOf('escapes', [['ann', 1]])
      await page.getByLabel('Choose ann').check()
      await search('an')
      const field = page.locator('.entries [type=search]')
      await page.keyboard.press('Escape')
      expect([await field.inputValue(), await hasFocus(field)]).toEqual(['', true])
      await page.keyboard.press('Escape')
      expect([await hasFocus(page.locator('.entries')), await page.getByLabel('Choose ann').isChecked()]).toEqual([true, true])
      await page.keyboard.press('Escape')
      await page.getByText('Needs attention').waitFor()
    })

    it('loses neither a draft nor an entry', async () => {
      const map = await mapOf('slips', [['ann', 'hers'], ['bob', 'his']]) // prettier-ignore
      await button('ann').click()
      await editor().fill('my draft')
      const address = page.url()
      const slips = [
        () => button('bob').click(),
        () => editor().press('Escape'),
        () => button('Cancel').click(),
        () => page.getByRole('link', { name: 'Close' }).click(),
        () => page.evaluate(() => history.back()),
      ]
      for (const slip of slips) {
        expect(await answering(false, slip)).toBe('Discard your changes to ann in slips?')
        await expect.poll(() => page.url()).toBe(address)
      }
      expect(await answering(false, () => page.evaluate(() => location.reload()))).toBe('beforeunload')
      expect(await editor().inputValue()).toBe('my draft')
      await answering(true, () => button('bob').click())
      await button('Remove').click()
      await page.getByRole('alertdialog', { name: 'Remove bob from slips' }).waitFor()
      expect(await map.fetch('bob')).toBe('his')
      await button('Yes, remove').click()
      await expect.poll(() => [...map]).toEqual([['ann', 'hers']])
    })
  })

  it('keeps the focus where the keyboard has worked', async () => {
    const queue = await queueOf('keys jobs', ['one'])
    await runAll(queue, ['one'], fail)
    await mapOf('keys map', [['ann', 'hers']])
    const press = async (name) => {
      await button(name).click({ trial: true })
      await button(name).press('Enter')
    }
    await press('ann')
    await editor().fill('mine')
    await press('Save')
    await expect.poll(focused).toBe('ann')
    await page.getByRole('searchbox').first().fill('keys jobs')
    await page.locator('#collections a.row', { hasText: 'jobs' }).press('Enter')
    await expect.poll(focused).toBe('work-queue keys jobs')
    await press('Pause')
    await expect.poll(focused).toBe('Resume')
    for (const name of ['Retry all', 'Remove all']) {
      await press(name)
      await page.getByRole('alertdialog').waitFor()
      await page.keyboard.press('Escape')
      await expect.poll(focused).toBe(name)
    }
    await press('one')
    await press('Retry')
    await expect.poll(() => hasFocus(page.locator('.editor'))).toBe(true)
    await page.keyboard.press('Escape')
    await page.locator('.editor').waitFor({ state: 'detached' })
    await page.keyboard.press('Escape')
    await expect.poll(focused).toBe('shop / keys jobs')
  })

  describe('a write', () => {
    it('that removes all jobs is not confirmed by a double click, and removes only the jobs that it names', async () => {
      const queue = await queueOf('doubles', ['one', 'two'])
      await show('doubles')
      await button('Remove all').click({ trial: true })
      const { x, y, width, height } = await button('Remove all').boundingBox()
      await page.mouse.dblclick(x + width / 2, y + height / 2, { delay: 50 })
      await queue.add('late', { id: 'late' })
      await button('late').waitFor()
      expect(queue.counts.waiting).toBe(3)
      expect(await page.getByRole('alertdialog', { name: 'Remove 2 waiting jobs from doubles' }).locator('li').allTextContents()).toEqual([
        'one',
        'two',
      ])
      const answer = page.getByText('removed 2 jobs.').waitFor()
      await button('Yes, remove').click()
      await answer
      await expect.poll(() => Array.from(queue.jobs(), ({ id }) => id)).toEqual(['late'])
    })

    it('is not started by the second click of a double click', async () => {
      const map = await mapOf('seconds', [['a', 'kept']])
      await button('a').click()
      await editor().fill('half a draft')
      const release = await holdWrites()
      for (const name of ['Save', 'Remove']) {
        await button(name).click({ trial: true })
        await button(name).hover()
        await page.mouse.down({ clickCount: 2 })
        await page.mouse.up({ clickCount: 2 })
        expect(await page.locator('.writes li, [role=alertdialog]').count()).toBe(0)
      }
      release()
      await editor().fill('whole')
      await save()
      expect(await map.fetch('a')).toBe('whole')
    })

    it('on a whole queue is a new one after a lost answer', async () => {
      const queue = await queueOf('losses', ['one'])
      await show('losses')
      await page.route('**/api/queue', (route) => route.fetch().then(() => route.abort()), { times: 1 })
      await button('Pause').click()
      await button('Dismiss').waitFor()
      await button('Resume').waitFor()
      await queue.resume()
      await button('Pause').click()
      await page.getByText('Pausing losses: done').waitFor()
      await queue.when.current()
      expect(queue.isPaused).toBe(true)
    })

    it('cannot be confirmed, or started, in the moment in which its button appears', async () => {
      await queueOf('moments', ['one'])
      await show('moments')
      /** Clicks a button, and returns whether the one that then appears is disabled. No timer can run in between. */
      const isDisabledAfter = (first, second) =>
        button(first).evaluate(async (element, text) => {
          element.click()
          await Promise.resolve()
          return [...document.querySelectorAll('button')]
            .find((each) => each.textContent === text)
            ?.matches(':disabled, [aria-disabled=true]')
        }, second)
      await button('Remove all').click({ trial: true })
      expect(await isDisabledAfter('Remove all', 'Yes, remove')).toBe(true)
      await button('Keep').click()
      expect(await isDisabledAfter('one', 'Remove')).toBe(true)
    })

    it('that removes ticked entries names them, also those that a search hides', async () => {
      const map = await mapOf('ticks', ['ann', 'bob', 'eve'].map((key) => [key, 1])) // prettier-ignore
      for (const key of ['ann', 'bob']) await page.getByLabel(`Choose ${key}`).check()
      await search('eve')
      await map.insert('eve', 2)
      await expect.poll(firstCells).toEqual(['eve'])
      await button('Remove 2').click()
      await expect.poll(() => page.locator('[role=alertdialog] li').allTextContents()).toEqual(['ann', 'bob'])
      expect(map.size).toBe(3)
      await button('Yes, remove').click()
      await expect.poll(() => [...map.keys()]).toEqual(['eve'])
    })

    it('shows that it is under way, also after its panel is closed, and happens once', async () => {
      const list = db.writer(defineVec('once'))
      await list.pushBack('first')
      await show('once')
      await button('Add').click()
      await editor().fill('mine')
      const release = await holdWrites()
      await button('Save').dblclick()
      await list.pushBack('theirs')
      expect(await button('Cancel').isDisabled()).toBe(true)
      await page.getByRole('link', { name: 'Close' }).click()
      expect(await page.locator('.writes li').allTextContents()).toEqual([expect.stringContaining('is under way')])
      release()
      await expect.poll(() => [...list]).toEqual(['first', 'theirs', 'mine'])
    })

    it('reports its failure after its panel is closed', async () => {
      const map = await mapOf('failures', [['a', 'opened']])
      await button('a').click()
      await editor().fill('mine')
      const release = await holdWrites()
      await button('Save').click()
      await page.getByRole('link', { name: 'Close' }).click()
      await page.getByText('Needs attention').waitFor()
      await map.insert('a', 'newer')
      release()
      await page.getByText('Saving a in failures: somebody has changed the entry').waitFor()
    })

    it('whose answer was lost says so, and is not repeated by a second Save', async () => {
      const list = db.writer(defineVec('answers'))
      await list.pushBack('first')
      await show('answers')
      await button('Add').click()
      await editor().fill('mine')
      await page.route('**/api/edit', (route) => route.fetch().then(() => route.abort()), { times: 1 })
      await button('Save').click()
      const message = await refusal()
      await list.pushBack('theirs')
      await save()
      await list.when.current()
      expect([...list]).toEqual(['first', 'mine', 'theirs'])
      expect(message).toContain('mosaik ui does not answer. The write may have happened')
    })
  })

  it('does not blame somebody else for a write whose answer was lost', async () => {
    await mapOf('blame', [['a', 'opened']])
    await button('a').click()
    await editor().fill('mine')
    await page.route('**/api/edit', (route) => route.fetch().then(() => route.abort()), { times: 1 })
    await button('Save').click()
    await row('mine').waitFor()
    expect([await refusal(), await page.locator('.editor .cause').count()]).toEqual([expect.stringContaining('may have happened'), 0])
  })

  describe('a search', () => {
    it('finds a key as it is displayed, puts an exact key first, and says where the rows end', async () => {
      const odd = ['say"hi"', String.raw`C:\dir\file`, '"quoted"', 12n, { id: 'x' }]
      const map = await mapOf('orders', [...Array.from({ length: 4_000 }, (_, i) => [`order ${i}`, i]), ...odd.map((key) => [key, 0])])
      for (const shown of ['say"hi"', String.raw`C:\dir\file`, String.raw`"\"quoted\""`, '12n', '{ id: "x" }', 'order 3210']) {
        await search(shown)
        await map.increment('order 0')
        await expect.poll(async () => (await firstCells())[0]).toBe(shown)
      }
      for (const count of [500, 900, 1_000]) {
        await page.locator('.entries button.more').click()
        await expect.poll(() => page.locator('.entries tbody tr').count()).toBe(count)
      }
      expect(await page.locator('.entries .more').textContent()).toContain('These are the first 1 000 of 4 000')
    })

    it('finds a job whatever spaces surround its id, and shows the data of a completed one', async () => {
      const queue = await queueOf('spaces', ['done', 'padded '])
      await runAll(queue, ['done', 'padded '], ({ id }) => (id === 'done' ? 'ok' : fail()))
      await show('spaces')
      await search('done ')
      await expect.poll(() => page.locator('.jobs :is(th, td)').allTextContents()).toEqual(['id', 'data', 'done', 'data of done'])
      const { promise, resolve } = Promise.withResolvers()
      await page.route('**/api/jobs?*', (route) => promise.then(() => route.continue()))
      await search('padd')
      await page.getByText('Searching').waitFor()
      resolve()
      await expect.poll(firstCells).toEqual(['padded '])
      expect(await page.getByText('Searching').count()).toBe(0)
    })
  })

  describe('the page', () => {
    it.each([390, 1_024])('shows the details of a tapped row at %d px, also of the row that is already selected', async (width) => {
      const map = db.writer(defineMap('taps'))
      await map.insert('a', 1)
      await visit('', width)
      for (let tap = 0; tap < 2; tap++) {
        await page.locator('#nodes').evaluate((card) => card.scrollIntoView())
        await map.increment('a')
        await page.locator('#nodes a.row').click()
        await expect.poll(() => isInView('.sheet')).toBe(true)
      }
      await page.getByRole('link', { name: /\d warnings?$/ }).click()
      await expect.poll(() => isInView('#warnings')).toBe(true)
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width)
    })

    it('keeps the searches, the open entry and the tab of a queue through a reload', async () => {
      const queue = await queueOf('reloaded jobs', ['one'])
      await runAll(queue, ['one'], () => 'ok')
      await queue.add('data', { id: 'two' })
      await mapOf('reloaded map', [['ann', 'her value'], ['bob', 'his value']]) // prettier-ignore
      await search('bob')
      await expect.poll(firstCells).toEqual(['bob'])
      await button('bob').click()
      await page.reload()
      expect(await editor().inputValue()).toBe('his value')
      expect([await firstCells(), await page.getByRole('searchbox').first().inputValue()]).toEqual([['bob'], 'reloaded map'])
      await page.getByRole('searchbox').first().fill('shop / reloaded jobs')
      await page.locator('#collections a.row', { hasText: 'jobs' }).click()
      await button('completed 1').click()
      await page.reload()
      await expect.poll(firstCells).toEqual(['one'])
    })

    it('shows the alerts when details are closed that were scrolled', async () => {
      await mapOf('scrolled', Array.from({ length: 100 }, (_, i) => [`k${i}`, i])) // prettier-ignore
      await page.setViewportSize({ width: 1_280, height: 300 })
      await button('k99').scrollIntoViewIfNeeded()
      await page.keyboard.press('Escape')
      await expect.poll(() => isInView('.notices')).toBe(true)
    })

    it('logs in with a URL that is pasted into its tab, and keeps a draft', async () => {
      await mapOf('tokens', [['ann', 'hers']])
      await page.getByRole('searchbox').first().fill('')
      await button('ann').click()
      await editor().fill('my draft')
      const address = page.url()
      await page.route('**/api/session', (route) => route.fulfill({ json: {} }))
      const [login] = await Promise.all([
        page.waitForRequest('**/api/session'),
        page.waitForRequest('**/api/overview'),
        page.goto(`${url}#token=new`),
      ])
      expect([login.postDataJSON(), page.url(), await editor().inputValue()]).toEqual([{ token: 'new' }, address, 'my draft'])
      await save()
    })

    it('says that a malformed address leads nowhere', async () => {
      await visit('#/node/%')
      expect(await page.locator('.sheet h2').textContent()).toBe('Not found')
    })

    it('says how to read a long value, and offers no removal that it would refuse', async () => {
      await db.writer(defineVec('long')).extend(['x'.repeat(20_000), 'short'])
      await show('long')
      await button('0').click()
      await expect
        .poll(() => page.locator('.opened code').textContent())
        .toMatch(/^mosaik vec long get 0 --database shop --network-id \S+$/)
      expect(await page.getByRole('checkbox').count()).toBe(0)
    })

    it('says what has become of a retried job', async () => {
      const queue = await queueOf('retries', ['one'])
      await runAll(queue, ['one'], fail)
      await show('retries')
      await button('one').click()
      await button('Retry').click()
      await page.getByText('You have retried this job. It is now waiting.').waitFor()
      await runAll(queue, ['one'], fail)
      await page.getByText('You have retried this job. It is now failed again.').waitFor()
      await button('Retry').click()
      await page.getByText('You have retried this job. It is now waiting.').waitFor()
      await runAll(queue, ['one'], () => 'ok')
      await page.getByText('You have retried this job. It is now completed.').waitFor()
    })

    it('says which bytes count towards the limit of a node', async () => {
      await mapOf('memory', Array.from({ length: 2_000 }, (_, i) => [i, 'x'.repeat(500)])) // prettier-ignore
      await expect.poll(() => page.locator('.sheet dl').textContent()).toMatch(/of all collections count towards this limit/)
    })
  })
})
