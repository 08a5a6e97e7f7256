import { createTicket, validateTickets } from '@mosaik/core'
import { generateJwtKey, issueJwt, jwtValidator } from '@mosaik/core/jwt'
import type { Network } from '@mosaik/node'
import { expect, it } from 'vitest'
import { stage, ticketsOf } from './support.ts'

const key = generateJwtKey('HS256')
const nowOn = (node: Network) => node.discovery.endpoint.clock.now()
function token(node: Network, { ahead = 0, ...options } = {}) {
  const issuedAt = nowOn(node) + ahead
  return issueJwt({ key, peer: node.local.id, issuedAt, notBefore: issuedAt, expiresIn: '30s', ...options })
}

it.each(
  Object.entries({
    'is early': { ahead: 5_000 },
    'has expired': { ahead: -40_000 },
    'has almost expired': { ahead: -29_900 },
    'has a wrong key': { key: generateJwtKey('HS256') },
    'lasts too long': { expiresIn: '24h' },
  }),
)('a node always has a valid ticket although one %s', (name, fault) =>
  stage(name, async (scene) => {
    const node = await scene.node({ logger: false })
    const validator = jwtValidator({ keys: [key], maxLifetime: '1m' })
    let calls = 0
    await node.discovery.keepTicket(() => token(node, [{}, fault][calls++] ?? { ahead: 2_000 }))
    for (let second = 0; second < 70; second++) {
      await scene.pass(1_000)
      validateTickets(validator, ticketsOf(node), { ...node.discovery.me, now: nowOn(node) })
      expect(ticketsOf(node).length).toBeLessThanOrEqual(3)
    }
    expect(calls).toBeLessThan(10)
  }),
)

it('a node renews after a sleep, and asks every minute while it gets expired tickets', () =>
  stage('sleep', async (scene) => {
    const node = await scene.node({ logger: false })
    const issuedAt = nowOn(node)
    let calls = 0
    const { ticket } = await node.discovery.keepTicket(() => token(node, { issuedAt, expiresIn: '12h', tokenId: `${calls++}` }))
    const first = ticket.value.id
    scene.world.stepClock(node, 13 * 3_600_000)
    for (let minute = 0; minute < 6; minute++) {
      const before = calls
      await scene.pass(60_000)
      expect(calls).toBeGreaterThan(before)
    }
    expect(ticketsOf(node).map(({ id }) => id)).toEqual([first])
  }))

it('the oldest ticket makes room in a full entry, but not for a ticket that can never fit', () =>
  stage('full', async (scene) => {
    const node = await scene.node({ logger: false })
    let calls = 0
    const next = () => createTicket('large', new Uint8Array(++calls > 6 ? 200_000 : 120_000).fill(calls))
    await expect(node.discovery.keepTicket(next)).rejects.toThrow('lifetime is missing')
    for (const ticket of [next(), next()]) node.discovery.addTicket(ticket)
    await node.discovery.keepTicket(next, { lifetime: '30s' })
    const after = (ms: number) => scene.pass(ms).then(() => new Set(ticketsOf(node).map(({ data }) => data[0])))
    expect(await after(21_000)).toEqual(new Set([2, 3, 5, 6]))
    expect(await after(11_000)).toEqual(new Set([2, 3, 5, 6]))
    expect(await after(9_000)).toEqual(new Set([2, 3, 6]))
  }))

it.each(['a JWT', 'another ticket'])('a source that repeats %s is asked quietly until the last quarter', (kind) =>
  stage(kind, async (scene) => {
    const warnings = []
    const node = await scene.node({ logger: { debug() {}, info() {}, error() {}, warn: (...words) => warnings.push(words.join()) } })
    const issue = () => (kind === 'a JWT' ? token(node, { expiresIn: '20m' }) : createTicket('pass', `${nowOn(node)}`))
    let file = issue()
    let calls = 0
    const next = () => {
      calls++
      return file
    }
    const { ticket } = await node.discovery.keepTicket(next, kind === 'a JWT' ? {} : { lifetime: '20m' })
    const first = ticket.value
    await scene.pass(13 * 60_000)
    expect(ticket.value).toBe(first)
    expect(calls).toBeLessThan(12)
    file = issue()
    await scene.pass(60_000)
    expect(ticket.value.id).toBe(file.id)
    await scene.pass(13.9 * 60_000)
    expect(warnings).toEqual([])
    await scene.pass(2 * 60_000)
    expect(warnings.join()).toContain('the same ticket')
  }),
)
