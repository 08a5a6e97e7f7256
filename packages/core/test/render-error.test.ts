import { renderError } from '@mosaik/core/internal'
import { expect, it } from 'vitest'

const circular = new Error('loop')
circular.cause = circular
const revoked = Proxy.revocable({}, {})
revoked.revoke()

it.each<[string, () => unknown]>([
  ['out of paper', () => new Error('out of paper')],
  ['RangeError', () => new RangeError('')],
  ['denied (code EACCES)', () => Object.assign(new Error('denied'), { code: 'EACCES' })],
  ['open EACCES', () => Object.assign(new Error('open EACCES'), { code: 'EACCES' })],
  ['a; caused by: b; caused by: 7', () => new Error('a', { cause: new Error('b', { cause: 7 }) })],
  ['AggregateError [a; b; c; d; 2 more]', () => new AggregateError([new Error('a'), 'b', 'c', 'd', 'e', 'f'])],
  ["{ status: 402, reason: 'declined' }", () => ({ status: 402, reason: 'declined' })],
  ["''", () => ''],
  ['undefined', () => undefined],
  ['loop; caused by: …', () => circular],
  ['a thrown value that cannot be read', () => revoked.proxy],
])('renders %s', (message, thrown) => {
  expect(renderError(thrown()).message).toBe(message)
})

it('keeps the stacks of causes and simple fields, but no attached objects', () => {
  const connect = (): Error => Object.assign(new Error('refused'), { port: 5432, request: { token: 'secret' } })
  const { stack } = renderError(new Error('query failed', { cause: connect() }))
  expect(stack).toMatch(/^Error: query failed\n[^]*Caused by: Error: refused\n +at connect[^]*\{ port: 5432 \}$/)
  expect(renderError('text').stack).toBeUndefined()
})

it('keeps the cause and the frames of a huge message', () => {
  const { message, stack } = renderError(new Error('😀'.repeat(100_000), { cause: 'disk full' }))
  expect(message).toHaveLength(4_096)
  expect(message.isWellFormed()).toBe(true)
  expect(message).toContain('disk full')
  expect(stack).toContain('render-error.test.ts')
})
