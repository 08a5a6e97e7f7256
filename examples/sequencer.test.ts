import { defineStream, groupKey } from 'mosaik'
import { simWorld } from 'mosaik/testing'
import { expect, it, vi } from 'vitest'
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

it("'examples/tutorials/groups/sequencer.ts' gives late and slow consumers every result in order, across leaders", async () => {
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
})
