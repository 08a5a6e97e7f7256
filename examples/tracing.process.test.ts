import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { SpanKind } from '@opentelemetry/api'
import { beforeAll, describe, expect, it } from 'vitest'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'
import type { PrintedSpan } from './tracing/test/node.ts'

const RECIPE = join(root, 'examples/tracing/spans.ts')
const TIMEOUT = 30_000 * TIME_FACTOR
const spans: PrintedSpan[] = []

/** Starts a process with the recipe preloaded, and collects its spans. */
function start(role: string, ...bootstrap: string[]) {
  const words = ['--conditions=@mosaik/source', '--import', RECIPE, join(root, 'examples/tracing/test/node.ts'), role, ...bootstrap]
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'], timeout: TIMEOUT, killSignal: 'SIGKILL' })
  const lines = createInterface(child.stdout).on('line', (line) => line.startsWith('{') && spans.push(JSON.parse(line) as PrintedSpan))
  const ended = once(child, 'close')
  return {
    ended,
    address: once(lines, 'line').then(([line]) => line as string),
    async [Symbol.asyncDispose]() {
      child.stdin.end()
      await ended
    },
  }
}

/** Draws the trace whose root has this name, one span per line. Only spans of that trace count as children. */
function draw(name: string, all: readonly PrintedSpan[] = spans): string[] {
  const lines = (span: PrintedSpan): string[] => {
    const children = all.filter(({ traceId, parentId }) => traceId === span.traceId && parentId === span.spanId)
    const below = children.toSorted((a, b) => a.name.localeCompare(b.name)).flatMap(lines)
    const peer = span.peer === undefined ? '' : ` with ${spans.find(({ node }) => node === span.peer)?.role}`
    const head = `${span.role}: ${SpanKind[span.kind]} ${span.name}${peer}${span.error === undefined ? '' : ' FAILED'}`
    return [head, ...below.map((line) => `  ${line}`)]
  }
  return all.filter((span) => span.name === name && span.parentId === undefined).flatMap(lines)
}

const purchase = (item: string): string[] => [
  `shop: INTERNAL buy ${item}`,
  '  shop: CLIENT checkout with checkout',
  '    checkout: SERVER checkout with shop',
  `      checkout: INTERNAL mail ${item}`,
  '      checkout: CLIENT reserve with stock',
  '        stock: SERVER reserve with checkout',
  `          stock: INTERNAL query ${item} for fan-of-${item}`,
  `  shop: INTERNAL log ${item}`,
]

describe('the recipe for OpenTelemetry, in three processes', () => {
  beforeAll(async () => {
    await using stock = start('stock')
    await using checkout = start('checkout', await stock.address)
    assert.deepEqual(await start('shop', await checkout.address).ended, [0, null])
  }, TIMEOUT)

  it('makes one trace of a call and its further call, with baggage and the spans of the application', () => {
    expect(draw('buy tea')).toEqual(purchase('tea'))
  })

  it('keeps the traces of concurrent calls apart', () => {
    for (let i = 0; i < 20; i++) expect(draw(`buy item-${i}`)).toEqual(purchase(`item-${i}`))
  })

  it('marks every span that a failure passes through', () => {
    expect(draw('buy poison')).toEqual([
      'shop: INTERNAL buy poison',
      '  shop: INTERNAL apologize',
      '  shop: CLIENT checkout with checkout FAILED',
      '    checkout: SERVER checkout with shop FAILED',
      '      checkout: CLIENT reserve with stock FAILED',
      '        stock: SERVER reserve with checkout FAILED',
      '  shop: INTERNAL log poison',
    ])
    for (const { error } of spans) if (error !== undefined) expect(error).toContain('the shelf broke')
  })

  it('starts a trace for a call outside any span, and covers all results of a streaming call', () => {
    expect(draw('shelves')).toEqual([
      'shop: CLIENT shelves with stock',
      '  stock: SERVER shelves with shop',
      '    stock: INTERNAL shelf 1',
      '    stock: INTERNAL shelf 2',
    ])
  })

  it('does not count a loop that was left, or a declared error, as a failure', () => {
    for (const name of ['news', 'refund'])
      expect(draw(name)).toEqual([`shop: CLIENT ${name} with stock`, `  stock: SERVER ${name} with shop`])
  })

  it('sets the attributes of the RPC conventions', () => {
    const failed = spans.find(({ role, error }) => role === 'shop' && error !== undefined)
    expect(failed?.attributes).toMatchObject({ 'rpc.system.name': 'mosaik', 'rpc.method': 'checkout', 'error.type': 'ERR_HANDLER_FAILED' })
  })

  it('continues a trace in its jobs, also in those of a transaction', () => {
    const jobs = ['tea', 'cups'].flatMap((item) => ['  stock: CONSUMER process parcels', `    stock: INTERNAL pack ${item}`])
    expect(draw('ship')).toEqual(['shop: INTERNAL ship', '  shop: CLIENT add parcels', ...jobs, '  shop: CLIENT transaction shop'])
  })

  it('creates no other traces or spans', () => {
    expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(26)
    expect(spans).toHaveLength(21 * 8 + 7 + 4 + 2 * 2 + 7)
  })
})

it("shows a request's session, rate limit and SQL, without their keys and arguments", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-tracing-'))
  const words = ['--conditions=@mosaik/source', '--import', RECIPE, join(root, 'examples/tracing/test/web.ts'), directory.path]
  const { stdout } = await promisify(execFile)(process.execPath, words, { timeout: TIMEOUT, killSignal: 'SIGKILL' })
  const printed = stdout.match(/^\{.*/gm)?.map((line) => JSON.parse(line) as PrintedSpan) ?? []
  expect(draw('GET /order', printed)).toEqual([
    'web: INTERNAL GET /order',
    '  web: CLIENT fetch sessions',
    '  web: CLIENT increment rate-limits',
    '  web: CLIENT SELECT',
    '  web: CLIENT set sessions',
    '  web: CLIENT TRANSACTION',
    '    web: CLIENT INSERT',
  ])
  expect(printed.find(({ name }) => name === 'SELECT')?.attributes).toMatchObject({
    'db.query.text': 'SELECT json_extract(?, ?)',
    'error.type': 'SQLITE_ERROR',
  })
  expect(printed.find(({ name }) => name === 'INSERT')?.attributes['db.query.text']).toBe('INSERT INTO "orders" VALUES (?), (?), ? (?)')
  expect(stdout).not.toContain('private')
})
