import { issueJwt } from '@mosaik/core/jwt'
import { expect, it } from 'vitest'
import { defineTopic, defineWorkQueue } from '../../src/index.ts'
import { ordersOf, story } from './pods.ts'

it(
  'a call refuses another spelling of its own options',
  story(async ({ start }) => {
    const node = await start([], { replicas: 1 })
    const [db, orders] = [node.database('shop'), ordersOf(node)]
    const calls = [
      ['ttl', () => orders.set('hat', 1, { TTL: '1h' })],
      ['ttl', () => orders.insert('hat', 1, { TTL: '1h' })],
      ['ttl', () => orders.extend([['hat', 1]], { TTL: '1h' })],
      ['ttl', () => orders.extend([], { TTL: '1h' })],
      ['ttl', () => orders.increment('hat', 1, { Ttl: '1h' })],
      ['lease', () => orders.compareExchange('hat', undefined, 1, { Lease: true })],
      ['id', () => db.writer(defineTopic('sales')).append(1, { ID: 'a' })],
      ['age', () => db.writer(defineTopic('visits', undefined, { retention: { Age: '1h' } }))],
      ['max', () => db.writer(defineWorkQueue('mails')).add(1, { backoff: { MAX: '1s' } })],
      ['replicas', () => node.database('other', { Replicas: 3 })],
      ['replicas', () => start([], { Replicas: 3 })],
      ['expiresIn', () => issueJwt({ expires_in: '1h' })],
      ['timeout', () => node.close({ timeOut: '1s' })],
    ]
    for (const [meant, call] of calls) {
      const refusal = { code: 'ERR_INVALID_OPTION', message: expect.stringMatching(`; write ${meant}$`) }
      await expect(Promise.try(call), String(call)).rejects.toMatchObject(refusal)
    }
    expect(await orders.fetch('hat')).toBeUndefined()
  }),
)
