import { once } from 'node:events'
import { MosaikError } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineMap, defineProcedure } from '../../src/index.ts'
import { outcome } from '../group/world.ts'
import { withClients } from './kit.ts'

const Counts = defineMap('counts')
const waiting = new Set()
const procedure = defineProcedure('test/1', (db) => {
  const counts = db.writer(Counts)
  return async (request, signal) => {
    if (request === 'count') return (await counts.increment('n')).result
    if (typeof request === 'number') return new Uint8Array(request)
    if (request === 'nothing') return undefined
    if (request === 'invalid') return () => {}
    if (request === 'refuse') throw new MosaikError('ERR_FULL', 'no room')
    if (request === 'wait') await (waiting.add(signal), once(signal, 'abort')).then(() => waiting.delete(signal))
    return db.endpoint.id
  }
})

it(
  'runs at the leader for all nodes, and resolves when their copies show its writes',
  withClients(async (world) => {
    const nodes = [...(await world.replicas()), await world.client()]
    for (const [i, db] of nodes.entries()) {
      const [call, counts] = [procedure(db), db.reader(Counts)]
      await db.ready()
      expect([await call('where'), await call('count'), counts.get('n')]).toEqual([nodes[0].endpoint.id, i + 1, i + 1])
      await expect(call('refuse')).rejects.toMatchObject({ code: 'ERR_FULL', message: 'no room' })
    }
    expect(() => procedure({})).toThrow('needs network.database(name)')
  }),
)

it(
  "a handler's signal aborts at the timeout, at a change of the leader, and when its caller closes",
  withClients(async (world) => {
    const [[leader, heir], client] = [await world.replicas(), await world.client()]
    const end = async (dbs, timeout, cause) => {
      const calls = dbs.map((db) => outcome(procedure(db)('wait', { timeout })))
      await world.sleep(1_000)
      expect(waiting.size).toBe(dbs.length)
      await cause()
      expect(await Promise.all(calls)).toEqual(dbs.map(() => 'ERR_UNKNOWN'))
      await world.sleep(200)
      expect(waiting.size).toBe(0)
    }
    await end([leader, client], '2s', () => {})
    await end([leader, heir, client], Infinity, () => leader.group.transferLeadership(heir.endpoint.id))
    expect(await procedure(client)('where')).toBe(heir.endpoint.id)
    await end([client], Infinity, () => client.close())
    expect(await outcome(procedure(client)('where'))).toBe('ERR_CLOSED')
  }),
)

it(
  'a client that is cut off from the leader alone calls its own replica, and returns later',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [replicas, client] = [await world.replicas(), await world.client()]
    const call = procedure(client)
    await client.reader(Counts).when.online()
    await call('where')
    const heal = world.sim.partition([client.endpoint], [replicas[0].endpoint])
    expect(await world.timed(outcome(call('where')).then(() => call('count')))).toBeLessThan(3_500)
    expect(await call('where')).toBe(world.serving(client, replicas).endpoint.id)
    heal()
    await world.sleep(15_000)
    expect(await call('where')).toBe(replicas[0].endpoint.id)
  }),
)

it(
  'a large request passes a narrow link, and one above the limit fails alone',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [replicas, client] = [await world.replicas(), await world.client()]
    await client.reader(Counts).when.online()
    world.shape(client, replicas, { latency: 5, bandwidth: 100_000 })
    const calls = [2 ** 26, 600_000].map((bytes) => outcome(procedure(client)(new Uint8Array(bytes))))
    expect(await Promise.all(calls)).toEqual(['ERR_TOO_LARGE', 'done'])
  }),
)

it(
  'a node without the secret cannot call',
  withClients(async (world) => {
    await world.replicas({ secret: 'the right secret' })
    const clients = [await world.client({ secret: 'the right secret' }), await world.client({ secret: 'another secret' })]
    expect(await Promise.all(clients.map((db) => outcome(procedure(db)('where', { timeout: '3s' }))))).toEqual(['done', 'ERR_OFFLINE'])
  }),
)

it(
  'a reply may be nothing, an invalid one fails as the handler, and large ones wait for each other',
  { tags: ['slow'] },
  withClients(async (world) => {
    await world.database()
    const call = procedure(await world.client())
    expect([await call('nothing'), await outcome(call('invalid'))]).toEqual([undefined, 'ERR_HANDLER_FAILED'])
    const sizes = [...Array(70).fill(1_100_000), 1]
    expect(await Promise.all(sizes.map(async (size) => (await call(size)).length))).toEqual(sizes)
  }),
)
