import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { CSV_HEADER, csvLine } from '../src/orders/columns.ts'
import { readOrders } from '../src/orders/read-orders.ts'

const ORDER = { type: 'order', trader: 'ann', sequence: 1, pair: 'A/B', side: 'sell', price: 7, quantity: 8 } as const

const room = mkdtempSync(join(tmpdir(), 'orders-'))
afterAll(() => rmSync(room, { recursive: true }))

it('orders are read from a pipe as they are written, until the signal', async () => {
  const path = join(room, 'pipe.csv')
  execFileSync('mkfifo', [path])
  const control = new AbortController()
  const orders = readOrders(path, { signal: control.signal })
  const first = orders.next()
  const writer = await open(path, 'w')
  await writer.write(`${CSV_HEADER}\n${csvLine(ORDER)}\n`)
  expect(await first).toEqual({ done: false, value: { line: 2, instruction: ORDER } })
  const second = orders.next()
  control.abort()
  await expect(second).rejects.toMatchObject({ name: 'AbortError' })
  await writer.close()
})

it("the reader waits for a pipe's writer, until the signal", async () => {
  const path = join(room, 'nobody.csv')
  execFileSync('mkfifo', [path])
  const control = new AbortController()
  const first = readOrders(path, { signal: control.signal }).next()
  control.abort()
  await expect(first).rejects.toMatchObject({ name: 'AbortError' })
})
