import { fileLog } from 'mosaik'
import { createDiscovery } from 'mosaik/discovery'
import { createFunctions } from 'mosaik/functions'
import { simWorld } from 'mosaik/testing'
import { describe, expect, it } from 'vitest'
import { sized } from '../tools/test/time.ts'
import * as asClient from './recipes/devices/client.ts'
import { collect } from './recipes/devices/collector.ts'
import { startDevice } from './recipes/devices/device.ts'

const ALL = [0, 1, 2]

/** Each way starts a collector, which returns a reader of totals, and a device. */
const WAYS = {
  "'examples/recipes/devices/device.ts', 'examples/recipes/devices/collector.ts' and 'examples/recipes/devices/report.ts'": {
    collector(network) {
      const totals = collect(network)
      return (source) => totals.get(source)
    },
    async device(world, bootstrap, source, signal) {
      const host = await world.endpoint('fleet', { logger: false })
      const discovery = await createDiscovery(host, { bootstrap })
      return { host, add: startDevice({ discovery, functions: createFunctions(discovery) }, source, signal) }
    },
  },
  "'examples/recipes/devices/client.ts'": {
    collector(network) {
      const group = asClient.collect(network)
      return async (source) => (await group.query(source)).result
    },
    async device(world, bootstrap, source) {
      const host = await world.node('fleet', { bootstrap, client: true, logger: false })
      return { host, add: asClient.startDevice(host, source) }
    },
  },
}

const FAULTS = {
  async 'each collector is killed'({ world, kill, start }) {
    for (const i of ALL) {
      kill(i)
      await world.run('10s')
      await start(i)
      await world.run('10s')
    }
  },
  async 'each collector freezes'({ world, nodes }) {
    for (const node of nodes) {
      world.pause(node)
      await world.run('45s')
      world.resume(node)
      await world.run('5s')
    }
  },
  async 'the collectors are replaced'({ nodes, start }) {
    for (const i of ALL) {
      await nodes[i].close()
      await start(i)
      await nodes[i].ready()
    }
  },
  async 'one collector is cut off'({ world, nodes }) {
    world.partition(nodes[0], nodes.slice(1))
    await world.run('90s')
  },
  async 'the devices are offline for 2 min'({ world, hosts }) {
    world.partition(hosts)
    await world.run('2m')
  },
  async 'the devices miss their last replies, and are offline for 2 h'({ world, nodes, hosts, sensors }) {
    world.partition([...nodes], hosts, { oneWay: true })
    await world.run('2s')
    world.partition(hosts)
    sensors.isPaused = true
    await world.run('120m')
    sensors.isPaused = false
  },
  async 'the power fails'({ world, kill, start }) {
    for (const i of ALL) kill(i)
    await world.run('20s')
    for (const i of ALL) await start(i)
  },
  async 'two collectors are down, and then the third'({ world, kill, start }) {
    kill(0)
    kill(1)
    await world.run('1m')
    kill(2)
    for (const i of ALL) await start(i)
  },
  async 'the collectors are replaced without a majority'({ world, nodes, start }) {
    for (const i of [0, 1]) world.partition(nodes[i], nodes.slice(i + 1))
    await world.run('30s')
    for (const i of ALL) {
      await nodes[i].close()
      await start(i)
      await world.run('5s')
    }
  },
}

async function play(world, way, fault) {
  const bootstrap = (await world.node('fleet', { logger: false })).local.addresses
  const disks = ALL.map((i) => world.disk(`collector ${i}`))
  const nodes = []
  for (const disk of disks) {
    const storage = (id) => fileLog(`/data/${id}`, { disk: disk.mount() })
    nodes.push(await world.node('fleet', { bootstrap, replicas: 3, logger: false, groups: { storage } }))
  }
  const readers = nodes.map(way.collector)
  await Promise.all(nodes.map((node) => node.ready()))

  const stop = new AbortController()
  const sources = ['boiler', 'pump']
  const devices = await Promise.all(sources.map((source) => way.device(world, bootstrap, source, stop.signal)))
  const sensors = { isPaused: false, isStopped: false, results: [], count: 0 }
  const measuring = (async () => {
    while (!sensors.isStopped) {
      if (!sensors.isPaused) {
        sensors.count += 1
        sensors.results.push(...devices.map(({ add }) => add(sensors.count)))
      }
      await world.run(250)
    }
  })()
  await world.run('5s')

  const kill = (i) => {
    world.crash(nodes[i])
    disks[i].cutPower()
  }
  const start = async (i) => {
    nodes[i] = await world.restart(nodes[i])
    readers[i] = way.collector(nodes[i])
  }
  await fault({ world, nodes, hosts: devices.map(({ host }) => host), sensors, kill, start })
  world.heal()
  await world.run('20s')
  sensors.isStopped = true
  await measuring
  expect(await Array.fromAsync(sensors.results)).not.toContain(false)
  await world.run('90s')

  const { count } = sensors
  for (const read of readers) for (const source of sources) expect(await read(source)).toEqual({ count, sum: (count * (count + 1)) / 2 })
  stop.abort()
}

describe.each(Object.keys(WAYS).map((way, i) => [way, i]))('%s: every reading counts once', { tags: ['slow'] }, (way, turn) => {
  // In CI, the two ways take turns with the faults. The campaign plays each fault with both.
  it.each(Object.keys(FAULTS).filter((_, i) => sized(i % 2 !== turn, true)))('if %s', async (fault) => {
    await using world = simWorld({ seed: 1, latency: { min: 2, max: 20 }, traceLines: 0 })
    await world.run(() => play(world, WAYS[way], FAULTS[fault]), { within: '300m' })
  })
})
