import { sleep } from '@mosaik/core'
import { defineMap, defineTopic, fileLog } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'
import { VISITOR } from '../../src/monitor/index.ts'

const [Stock, Events] = [defineMap('stock'), defineTopic('events')]

/** Opens the collections of a service, or of a command that watches it. */
function open(network, form, options) {
  if (form === 'standalone')
    return { stock: network.collections.writer(Stock, options('stock')), events: network.collections.writer(Events, options('events')) }
  const db = network.database('shop', options('shop'))
  return { stock: db.writer(Stock), events: db.writer(Events) }
}

describe.each(['database', 'standalone'])('a command that has a copy of a %s', (form) => {
  async function scene(world, isOnDisk) {
    let disks = 0
    const start = () =>
      Promise.all(
        [1, 2, 3].map(async () => {
          const network = await world.node('shop', { replicas: 3 })
          const disk = world.disk(`disk ${disks++}`).mount({ clock: network.discovery.endpoint.clock })
          return { network, ...open(network, form, (name) => (isOnDisk ? { storage: fileLog(`/${name}`, { disk }) } : {})) }
        }),
      )
    const old = await start()
    await Promise.all([
      old[0].stock.extend([
        ['tea', -999],
        ['junk', 1],
      ]),
      old[0].events.append('old'),
    ])
    const command = await world.node('shop', { discovery: { tags: [VISITOR] } })
    const copy = open(command, form, () => ({ preference: 'observer' }))
    await Promise.all([copy.stock.when.online(), copy.events.when.online()])
    return { start, old, command, copy }
  }

  it.each([
    ['running', true],
    ['running', false],
    ['paused', true],
    ['paused', false],
  ])('does not bring wiped data back (%s, on disks: %s)', async (state, isOnDisk) => {
    await using world = simWorld({ seed: 1, lan: true })
    const test = async () => {
      const { start, old, command, copy } = await scene(world, isOnDisk)
      if (state === 'paused') world.pause(command)
      for (const { network } of old) world.crash(network)
      const [{ stock, events }] = await start()
      await Promise.all([stock.insert('tea', 5, { timeout: '40s' }), events.append('new', { timeout: '40s' })])
      if (state === 'paused') world.resume(command)
      await sleep(world.clock, 90_000)
      for (const each of [{ stock, events }, copy]) expect([[...each.stock], each.events.end]).toEqual([[['tea', 5]], 1])
    }
    await world.run(test, { within: '5m' })
  })

  it('keeps it through a rolling release', async () => {
    await using world = simWorld({ seed: 1, lan: true })
    const test = async () => {
      const { start, old, copy } = await scene(world, false)
      const changes = copy.stock.changes()[Symbol.asyncIterator]()
      const next = changes.next()
      const [{ stock }, ...others] = await start()
      await Promise.all([stock, ...others.map((each) => each.stock)].map((each) => each.when.online()))
      for (const { network } of old) await network.close()
      await stock.insert('tea', 5)
      expect((await next).value).toMatchObject({ type: 'write', key: 'tea' })
    }
    await world.run(test, { within: '5m' })
  })
})
