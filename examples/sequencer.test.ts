import { defineStream, groupKey } from 'mosaik'
import { simWorld } from 'mosaik/testing'
import { expect, it, vi } from 'vitest'
import { sized } from '../tools/test/time.ts'
import { publish, sequencer } from './tutorials/groups/sequencer.ts'

const Results = defineStream('results')

it.each([
  ['the commit', false, ['1 tea', '2 rice', '3 salt']],
  ['the delivery', true, ['1 tea', '2 rice', '2 rice', '3 salt']],
])("'examples/tutorials/groups/sequencer.ts' publishes a result whose leader dies just after %s", async (_, isDelivered, expected) => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const reader = await world.node('market', { logger: false })
    const consumer = reader.streams.consume(Results)
    const members = []
    for (let i = 0; i < 3; i++) {
      const node = await world.node('market', { logger: false, bootstrap: reader.local.addresses })
      const group = node.groups.join({ key: groupKey('the secret of the market'), machine: sequencer(), replicas: 3 })
      const producer = node.streams.produce(Results, { lagging: 'wait' })
      members.push({ node, group, producer, ended: publish(group, producer).catch((error) => error) })
    }
    async function order({ group }, name) {
      await group.execute({ order: name })
      while ((await group.query(1)).result.length > 0) await world.run('100ms')
    }
    await order(members[0], 'tea')

    const leader = members.find(({ group }) => group.isLeader)
    const follower = members.find((member) => member !== leader)
    const dying = vi.spyOn(leader.producer, 'send').mockImplementationOnce(async (result) => {
      if (isDelivered) await leader.producer.send(result).then(() => leader.producer.flush())
      world.crash(leader.node)
      throw new Error('killed')
    })
    await order(follower, 'rice')
    expect(dying).toHaveBeenCalledWith({ number: 2, order: 'rice' })
    await order(follower, 'salt')

    for (const line of expected) expect(await consumer.receive().then(({ number, order }) => `${number} ${order}`)).toBe(line)
    await follower.node.close()
    expect(await follower.ended).toMatchObject({ code: 'ERR_CLOSED' })
  })
})

it(
  "'examples/tutorials/groups/sequencer.ts' gives late and slow consumers every result in order, across leaders",
  { tags: ['slow'] },
  async () => {
    await using world = simWorld({ seed: 1 })
    await world.run(async () => {
      const early = await world.node('market', { logger: false })
      const join = () => world.node('market', { logger: false, bootstrap: early.local.addresses })
      const consumers = [early.streams.consume(Results, { bufferSize: 4 })]
      const groups = []
      for (let i = 0; i < 3; i++) {
        const node = await join()
        const group = node.groups.join({ key: groupKey('the secret of the market'), machine: sequencer(), replicas: 3 })
        publish(group, node.streams.produce(Results, { lagging: 'wait', onlineWhen: { minimumOf: 2 } })).catch(() => {})
        groups.push(group)
      }
      const numbers = Array.from({ length: 30 }, (_, i) => i + 1)
      for (const number of numbers) {
        await groups[0].execute({ order: 'tea' })
        await world.run('200ms')
        if (number === 2) consumers.push((await join()).streams.consume(Results))
        if (number % 10 === 0) await groups[0].transferLeadership()
      }
      for (const consumer of consumers) {
        const seen = new Set()
        while (!seen.has(numbers.length)) seen.add((await consumer.receive()).number)
        expect([...seen]).toEqual(numbers)
      }
    })
  },
)

it.each(sized([1], [1, 2, 3]))(
  "'examples/tutorials/groups/sequencer.ts' serves a healthy consumer while others and leaders fail, seed %i",
  { tags: ['slow'] },
  async (seed) => {
    await using world = simWorld({ seed, traceLines: 0 })
    await world.run(async () => {
      const healthy = await world.node('market', { logger: false })
      const join = () => world.node('market', { logger: false, bootstrap: healthy.local.addresses })
      const members = []
      for (let i = 0; i < 5; i++) {
        const node = await join()
        const group = node.groups.join({ key: groupKey('the secret of the market'), machine: sequencer(), replicas: 5 })
        publish(group, node.streams.produce(Results, { lagging: 'wait' })).catch(() => {})
        members.push({ node, group })
      }
      async function follow(node) {
        const seen = new Set()
        const read = async () => {
          for await (const { number } of node.streams.consume(Results)) seen.add(number)
        }
        read().catch(() => {})
        return { node, seen }
      }
      const [steady, killed, frozen] = [await follow(healthy), await follow(await join()), await follow(await join())]
      await Promise.all(members.map(({ node }) => node.ready()))
      await world.run('5s')

      let running = members
      let count = 0
      /** Sends orders for a random time. Each result must reach the healthy consumer within a second. */
      async function trade(seconds) {
        for (let left = seconds * (2 + 2 * world.prng.float()); left > 0; left--) {
          await running.find(({ group }) => !group.isLeader).group.execute({ order: 'tea' }, { timeout: '60s' })
          await world.run('500ms')
          expect(steady.seen).toContain(++count)
        }
      }
      function stopLeader(fault) {
        const leader = running.find(({ group }) => group.isLeader)
        running = running.filter((member) => member !== leader)
        world[fault](leader.node)
        return leader
      }
      await trade(2)
      world.crash(killed.node)
      await trade(3)
      stopLeader('crash') // with results that the killed consumer has kept in the outbox
      await trade(40)
      world.pause(frozen.node)
      await trade(3)
      const sleeper = stopLeader('pause')
      await trade(2)
      world.resume(frozen.node)
      world.resume(sleeper.node)
      await trade(10)

      const all = Array.from({ length: count }, (_, i) => i + 1)
      expect([[...steady.seen], [...frozen.seen]]).toEqual([all, all])
      await world.run('40s')
      expect((await running[0].group.query(1)).result).toEqual([])
    })
  },
)

it("'examples/tutorials/groups/sequencer.ts' keeps the results that a leader could not deliver to anybody", async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const reader = await world.node('market', { logger: false })
    const consumer = reader.streams.consume(Results)
    const node = await world.node('market', { logger: false, bootstrap: reader.local.addresses })
    const group = node.groups.join({ key: groupKey('the secret of the market'), machine: sequencer(), replicas: 1 })
    publish(group, node.streams.produce(Results, { lagging: 'wait' })).catch(() => {})
    await group.execute({ order: 'tea' })
    await consumer.receive()
    await world.run('1s')
    const heal = world.partition(reader)
    await group.execute({ order: 'rice' })
    await world.run('60s')
    heal()
    expect(await consumer.receive()).toEqual({ number: 2, order: 'rice' })
  })
})

it("'examples/tutorials/groups/sequencer.ts' refuses orders beyond 100 000 unpublished results", () => {
  const machine = sequencer()
  const replies = Array.from({ length: 100_001 }, () => machine.apply({ order: 'tea' }))
  expect(replies.indexOf('full')).toBe(100_000)
  machine.apply({ published: 1 })
  expect(machine.apply({ order: 'rice' })).toBeUndefined()
  expect(machine.query(Infinity).at(-1)).toEqual({ number: 100_001, order: 'rice' })
})
