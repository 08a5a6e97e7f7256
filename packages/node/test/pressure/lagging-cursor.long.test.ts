import { expect, it } from 'vitest'
import { defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const ENTRY = new Uint8Array(2 ** 20)
const Events = defineTopic('events')
const HELD = {
  code: 'ERR_FULL',
  message: expect.stringMatching(/topic events .* cursor "billing" is over 48 MiB behind.*seek\("billing", undefined\).*retention\.bytes/),
}

/** One replica is enough, and three would each hold the entries. */
async function withNodes(story) {
  await using world = simWorld({ seed: 1 })
  const play = async () => {
    const replica = await world.node('shop', { replicas: 1, memoryLimit: '1GiB', logger: false })
    const client = await world.node('shop', { client: true, bootstrap: replica.local.addresses, logger: false })
    await story({ world, replica, db: replica.database('shop'), remote: client.database('shop') })
  }
  await world.run(play, { within: '1h' })
}

/** Makes `count` appends at once, and returns the number of those that have succeeded. */
async function appendAll(topic, count) {
  const outcomes = await Promise.allSettled(Array.from({ length: count }, () => topic.append(ENTRY)))
  return outcomes.filter(({ status }) => status === 'fulfilled').length
}

it.each(['a replica', 'a client', 'a standalone topic'])('a burst on %s drops nothing ahead of a cursor', (where) =>
  withNodes(async ({ replica, db, remote }) => {
    const topic = (where === 'a standalone topic' ? replica.collections : db).writer(Events)
    await topic.seek('billing', 0)
    const writer = where === 'a client' ? remote.writer(Events, { copy: false }) : topic
    const appended = await appendAll(writer, 70)
    expect([topic.start, topic.end, appended >= 48]).toEqual([0, appended, true])
    await expect(writer.append(ENTRY)).rejects.toMatchObject(HELD)
    await topic.seek('billing', 10)
    await writer.append(ENTRY)
    await topic.seek('billing', 0)
    await expect(writer.append(ENTRY)).rejects.toMatchObject(HELD)
    await topic.seek('billing', undefined)
    await writer.append(ENTRY)
  }),
)

it('a lagging cursor stops transactions and postpones jobs, but not a repeated id or a given limit', () =>
  withNodes(async ({ world, db, remote }) => {
    const topic = db.writer(Events)
    await topic.seek('billing', 0)
    await topic.append(ENTRY, { id: 'first' })
    await appendAll(topic, 50)
    for (const each of [db, remote]) {
      const [events, orders] = [each.writer(Events, { copy: false }), each.writer(defineMap('orders'))]
      const transaction = each.transaction((tx) => {
        tx.in(orders).set('tea', 1)
        tx.in(events).append('ordered')
      })
      await expect(transaction).rejects.toMatchObject(HELD)
      expect([await orders.fetch('tea'), (await events.append(ENTRY, { id: 'first' })).result]).toEqual([undefined, 0])
    }
    const jobs = db.writer(defineWorkQueue('jobs', undefined, { attempts: 1 }))
    jobs.work(async () => (await topic.append('done')).result)
    const { id } = await jobs.add('append')
    await world.run('1m')
    const { end } = topic
    await remote.writer(defineTopic('events', undefined, { retention: { bytes: 2 ** 20 } }), { copy: false }).append('drops')
    expect([await jobs.result(id), topic.start > 0]).toEqual([end + 1, true])
  }))

it('a cursor that has missed entries stops no append', () =>
  withNodes(async ({ db }) => {
    const topic = db.writer(Events)
    await appendAll(topic, 66)
    await topic.seek('retired', 0)
    await topic.seek('billing', topic.start)
    await expect(topic.append(ENTRY)).rejects.toMatchObject(HELD)
    await topic.seek('billing', topic.end)
    expect(await appendAll(topic, 5)).toBe(5)
  }))
