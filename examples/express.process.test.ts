import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { io } from 'socket.io-client'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { browserPath, launch, NO_BROWSER } from '../apps/mosaik/test/ui/browser.ts'
import { canRun } from '../tools/test/prerequisite.ts'
import { latencyBound, sized, TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'
import { logIn, startWebProcess } from './express/test/replica.ts'

vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

const directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-express-'))
/** The processes, and the URLs that the load balancer knows. */
const [replicas, urls] = [[], []]
let calls = 0
const nextUrl = () => urls[calls++ % 3] ?? nextUrl()

async function start(n) {
  const env = { MOSAIK_REPLICAS: '3', MOSAIK_DATA_DIR: join(directory.path, `${n}`), MOSAIK_MACHINE_DIR: join(directory.path, 'machine') }
  replicas[n] = startWebProcess(root, ['--conditions=@mosaik/source', 'examples/express/server.ts'], { ...env, RATE_LIMIT: '1000000' })
  urls[n] = await replicas[n].url
}

beforeAll(() => Promise.all([0, 1, 2].map(start)))
afterAll(async () => {
  await Promise.all(replicas.map((replica) => replica.stop('SIGKILL')))
  directory.remove()
})

/** Uses the session, the rate limit, the cache and `fetchSockets` of one replica. Returns the id of the message that it sends. */
async function visit(url, cookie) {
  const call = async (path, options) => {
    const response = await fetch(url + path, { headers: { cookie }, ...options })
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
    return await response.json()
  }
  const [{ id }] = await Promise.all([
    call('/messages', { method: 'POST', body: new URLSearchParams({ text: 'hi' }) }),
    call('/report'),
    call('/online'),
  ])
  return id
}

/** Connects a client that moves to another replica when its own stops. `connections` has the ids that each has delivered. */
function listen(cookie) {
  const connections = []
  const connect = () => {
    const heard = new Set()
    const socket = io(nextUrl(), { transports: ['websocket'], extraHeaders: { cookie }, reconnection: false, forceNew: true })
    socket.on('message', ({ id }) => heard.add(id))
    socket.on('history', (messages) => (messages.forEach(({ id }) => heard.add(id)), connections.push(heard)))
    socket.on('disconnect', (reason) => reason !== 'io client disconnect' && connect())
    onTestFinished(() => void socket.close())
  }
  connect()
  return connections
}

it.runIf(canRun('the chat in browsers', browserPath ? undefined : NO_BROWSER))(
  'two browsers on different replicas log in and chat',
  async () => {
    await using browser = await launch()
    const pages = []
    for (const [n, user] of ['ann', '<b>bob</b>'].entries()) {
      const page = (pages[n] = await browser.newPage())
      await page.goto(urls[2])
      await page.getByLabel('Name').fill(user)
      await page.getByRole('button', { name: 'Log in' }).click()
      await page.getByText(`Connected as ${user}`).waitFor()
      await page.goto(urls[n])
      await page.getByText(`Connected as ${user}`).waitFor()
    }
    for (const [n, page] of pages.entries()) {
      await page.getByLabel('Message').fill(`hello ${n} 😀`)
      await page.keyboard.press('Enter')
      await pages[1 - n].getByText(`hello ${n}`).waitFor()
    }
    for (const page of pages)
      await expect.poll(() => page.locator('li').allTextContents()).toEqual(['ann: hello 0 😀', '<b>bob</b>: hello 1 😀'])
    await expect.poll(() => replicas.flatMap(({ output }) => output).filter((line) => line.startsWith('mail:'))).toHaveLength(2)
  },
)

it('a rolling release under load fails no request and loses no message', async () => {
  const cookie = await logIn(urls[0], 'ann')
  const clients = [0, 1, 2].map(() => listen(cookie))
  await expect.poll(() => clients.flat()).toHaveLength(3)
  const [sent, failures, running] = [[], [], new Set()]
  let isOver = false
  const lane = async () => {
    while (!isOver) {
      const request = visit(nextUrl(), cookie).then(
        (id) => sent.push(id),
        (error) => failures.push(error),
      )
      running.add(request)
      await Promise.all([request, delay(sized(200, 50))])
      running.delete(request)
    }
  }
  const load = [lane(), lane(), lane()]
  // Only a new connection gets the history, so what is missing before the next replica stops was lost by the adapter.
  const expectDelivered = async () => {
    const count = sent.length + 10
    await expect.poll(() => sent.length).toBeGreaterThan(count)
    const missing = (connections) => sent.slice(0, count).filter((id) => !connections.some((ids) => ids.has(id)))
    await expect.poll(() => clients.flatMap(missing)).toEqual([])
  }
  try {
    for (const n of [0, 1, 2]) {
      await expectDelivered()
      urls[n] = undefined
      await Promise.all(running)
      expect(await replicas[n].stop('SIGTERM')).toBe(0)
      await start(n)
    }
    await expectDelivered()
  } finally {
    isOver = true
    await Promise.all(load)
  }
  expect(failures).toEqual([])
})

it.each(sized([0], [0, 1, 2]))('requests and fetchSockets work soon after a kill of replica %d', async (n) => {
  const cookie = await logIn(urls[n], 'ann')
  const began = performance.now()
  await replicas[n].stop('SIGKILL')
  for (const url of urls.toSpliced(n, 1)) {
    expect((await fetch(`${url}/online`)).status).toBe(200)
    await expect.poll(() => visit(url, cookie)).toBeDefined()
  }
  latencyBound(performance.now() - began, 3_000)
  await start(n)
})
