import { expect, it } from 'vitest'
import { defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { sized } from '../../../../tools/test/time.ts'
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

const LARGE = new Uint8Array(15 * 2 ** 20)

/** Opens the topic on two replicas, with a cursor at its start. */
async function withTwoReplicas(where, story) {
  await using world = simWorld({ seed: 1 })
  const play = async () => {
    const options = { quorum: 1, memoryLimit: '1GiB', logger: false }
    const nodes = [await world.node('shop', options)]
    nodes.push(await world.node('shop', { ...options, bootstrap: nodes[0].local.addresses }))
    const homes = nodes.map((node) => (where === 'a standalone topic' ? node.collections : node.database('shop')))
    const topics = homes.map((home) => home.writer(Events))
    await topics[0].seek('billing', 0)
    await topics[1].when.current()
    await story({ world, nodes, homes, topics })
  }
  await world.run(play, { within: '1h' })
}

// In CI, database/levels.test.ts of collections has a database's plain append.
it.each(['a standalone topic', 'transactions', ...sized([], ['a database'])])(
  'replicas that append at once to %s do not overrun a cursor',
  (where) =>
    withTwoReplicas(where, async ({ homes, topics }) => {
      for (let i = 0; i < 3; i++) await topics[0].append(LARGE)
      await topics[1].when.current()
      const append = (topic, i) =>
        where === 'transactions' ? homes[i].transaction((tx) => tx.in(topic).append(LARGE)) : topic.append(LARGE)
      const outcomes = await Promise.allSettled(topics.map(append))
      expect(outcomes.filter(({ reason }) => reason)).toMatchObject([{ reason: HELD }])
      for (const topic of topics) await topic.when.current()
      expect(topics.map(({ start, end }) => `${start} to ${end}`)).toEqual(['0 to 4', '0 to 4'])
    }),
)

it.each(sized(['a database'], ['a database', 'a standalone topic']))('a merge in %s keeps the entries ahead of a cursor', (where) =>
  withTwoReplicas(where, async ({ world, nodes, topics }) => {
    const heal = world.partition([nodes[0]], [nodes[1]])
    for (const topic of topics) await topic.append(LARGE, { id: `first of ${topics.indexOf(topic)}`, timeout: '2m' })
    for (const topic of [...topics, topics[0]]) await topic.append(LARGE)
    heal()
    while (topics.some(({ end }) => end < 5)) await world.run('1s')
    const [topic] = topics
    await expect(topic.append(0, { id: 'first of 0' })).rejects.toMatchObject(HELD)
    expect(topic.start).toBe(0)
    await topic.seek('billing', 3)
    await topic.append(0)
    expect(topic.start).toBe(1)
  }),
)
