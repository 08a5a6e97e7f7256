import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { request } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { sized } from '../../../tools/test/time.ts'

const CLIENTS = 4
const PAUSE_MS = sized(60, 20)

export type Orders = Record<string, { readonly item: string; readonly quantity: number; readonly priority?: number }>

/** What the clients saw of the requests that began during one step. */
export interface Figures {
  requests: number
  longestMs: number
  readonly failures: string[]
}

/**
 * Sends one request on a new connection, as nginx does by default. Rejects unless the status is 200. By default each
 * request comes from a new customer, so the rate limit counts it but does not refuse it.
 */
export function send(method: string, url: string, body?: object, extraHeaders?: Record<string, string>): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = { 'x-customer': randomUUID(), ...(body !== undefined && { 'content-type': 'application/json' }), ...extraHeaders }
    const sent = request(url, { method, headers, agent: false, signal: AbortSignal.timeout(30_000) }, (response) => {
      response.toArray().then((chunks) => {
        const text = Buffer.concat(chunks).toString()
        if (response.statusCode === 200) resolve(text)
        else reject(new Error(`${response.statusCode} ${text}`))
      }, reject)
    })
    sent.on('error', reject).end(JSON.stringify(body))
  })
}

/** Throws unless the servers, taking turns, together accept 100 requests of one customer and refuse the next ones. */
export async function checkRateLimit(pick: () => string | undefined): Promise<void> {
  const customer = randomUUID()
  const ask = (): Promise<string> => send('GET', `${pick()}/orders`, undefined, { 'x-customer': customer })
  for (let i = 0; i < 100; i++) await ask()
  for (let i = 0; i < 3; i++) await assert.rejects(ask, /^Error: 429 /)
}

/** Throws unless one server reports the status of two servers, which both have the same orders. */
export async function checkServers(pick: () => string | undefined): Promise<void> {
  const servers = JSON.parse(await send('GET', `${pick()}/servers`)) as Record<string, { value?: { orders: number } }>
  const orders = Object.keys(JSON.parse(await send('GET', `${pick()}/orders`)) as Orders).length
  assert.deepEqual(
    Object.values(servers).map(({ value }) => value?.orders),
    [orders, orders],
  )
}

/**
 * Throws unless each login can be read from the next server at once. The reads name no customer, because the wait for
 * the rate limit's write would give that server time to catch up.
 */
export async function checkLogins(pick: () => string | undefined): Promise<void> {
  const read = async (token: string): Promise<unknown> => {
    const response = await fetch(`${pick()}/login`, { headers: { authorization: `Bearer ${token}`, connection: 'close' } })
    return response.ok ? response.json() : response.status
  }
  const client = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) {
      const customer = randomUUID()
      const { token } = JSON.parse(await send('POST', `${pick()}/login`, undefined, { 'x-customer': customer })) as { token: string }
      assert.deepEqual(await read(token), { customer })
    }
  }
  await Promise.all(Array.from({ length: 8 }, client))
  assert.equal(await read('unknown'), 404)
}

/** Throws unless the worker's output has at least two scheduled reports, and none of them twice. */
export function checkReports(output: string): void {
  const ids = Array.from(output.matchAll(/report (\S+): \d+ orders$/gm), ([, id]) => id)
  assert.ok(ids.length >= 2, `only ${ids.length} reports have run`)
  assert.deepEqual(ids, [...new Set(ids)])
}

/** Resolves with the first result of `attempt` that does not reject. After 90 s it rejects with the last error. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + 90_000
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (performance.now() > deadline) throw error
      await delay(50)
    }
  }
}

/**
 * Clients that write all the time, never retry, and record what was acknowledged. Each client alternates between creating an order and
 * incrementing one that release 1 has written.
 */
export class Load implements AsyncDisposable {
  readonly steps: Record<string, Figures> = {}
  readonly #pick: () => string | undefined
  /** For each order: the least and the greatest quantity that it may have. A least quantity of 0 means that it may be missing. */
  #bounds = new Map<string, readonly [number, number]>()
  readonly #pending = new Set<Promise<void>>()
  #figures: Figures = { requests: 0, longestMs: 0, failures: [] }
  #clients: Promise<void>[] = []
  #isRunning = false
  #acknowledged = 0
  #orders = 0

  /** @param pick the load balancer: returns the URL of a server, or undefined if none is ready */
  constructor(pick: () => string | undefined) {
    this.#pick = pick
  }

  async start(): Promise<void> {
    const counters = Array.from({ length: CLIENTS / 2 }, (_, i) => `counter-${i}`)
    for (const id of counters) if (!this.#bounds.has(id)) await this.#create(id)
    this.#isRunning = true
    this.#clients = [...counters, ...counters].map(async (counter) => {
      let n = 0
      while (this.#isRunning) {
        const sent = this.#timed(() => (n++ % 2 === 0 ? this.#create(`order-${++this.#orders}`) : this.#increment(counter)))
        this.#pending.add(sent)
        await sent
        this.#pending.delete(sent)
        await delay(PAUSE_MS)
      }
    })
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await Promise.all(this.#clients)
  }

  /** Records the requests during `operation`, and until 100 more have been acknowledged. */
  async during(name: string, operation: () => Promise<unknown>): Promise<void> {
    this.#figures = this.steps[name] = { requests: 0, longestMs: 0, failures: [] }
    await this.settled() // the operation must not disturb requests of an earlier step
    await operation()
    const wanted = this.#acknowledged + 100
    await eventually(async () => assert.ok(this.#acknowledged >= wanted, `${name}: writes have stopped: ${this.#figures.failures.at(-1)}`))
    await this.settled()
  }

  /** Resolves when the requests that are under way have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#pending)
  }

  /** Returns a function that rolls the expectations back to this moment, as a restore does. Later writes may or may not exist. */
  checkpoint(): () => void {
    const then = new Map(this.#bounds)
    return () => void (this.#bounds = new Map([...this.#bounds].map(([id, [, most]]) => [id, [then.get(id)?.[0] ?? 0, most]])))
  }

  /** Throws unless `orders` has every acknowledged write once, and nothing that was never sent. Returns their number. */
  check(orders: Orders): number {
    for (const id of new Set([...this.#bounds.keys(), ...Object.keys(orders)])) {
      const [least, most] = this.#bounds.get(id) ?? [0, 0]
      const quantity = orders[id]?.quantity ?? 0
      assert.ok(quantity >= least && quantity <= most, `${id} has the quantity ${quantity}, and should have ${least} to ${most}`)
    }
    return this.#acknowledged
  }

  /** Throws unless the worker's output has a mail for every acknowledged order. */
  checkMails(output: string): void {
    const mailed = new Set(Array.from(output.matchAll(/mail: order (\S+) is confirmed$/gm), ([, id]) => id))
    for (const [id, [least]] of this.#bounds) assert.ok(least === 0 || mailed.has(id), `no mail was sent for ${id}`)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #create(id: string): Promise<void> {
    return this.#write(id, (url) => send('PUT', `${url}/orders/${id}`, { item: 'tea', quantity: 1 }))
  }

  #increment(id: string): Promise<void> {
    return this.#write(id, (url) => send('POST', `${url}/orders/${id}/one-more`))
  }

  async #write(id: string, to: (url: string) => Promise<unknown>): Promise<void> {
    const raise = (least: number, most: number): void => {
      const [a, b] = this.#bounds.get(id) ?? [0, 0]
      this.#bounds.set(id, [a + least, b + most])
    }
    const url = this.#pick() ?? assert.fail('no server is ready')
    raise(0, 1)
    await to(url)
    raise(1, 0)
    this.#acknowledged++
  }

  async #timed(write: () => Promise<void>): Promise<void> {
    const [figures, began] = [this.#figures, performance.now()]
    await write().catch((error: Error) => figures.failures.push(error.message))
    figures.requests++
    figures.longestMs = Math.max(figures.longestMs, Math.round(performance.now() - began))
  }
}
