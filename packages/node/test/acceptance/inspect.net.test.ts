import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, fileLog, inspect, randomId } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { expect, test } from 'vitest'

const LISTEN = ['/ip4/127.0.0.1/udp/0/quic-v1']

test('a real node tells of its program, its connections, its disk and its warnings', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-inspect-'))
  t.onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const name = randomId()
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  const start = async (bootstrap: readonly string[]): Promise<Network> => {
    const network = await createNetwork(name, { listen: LISTEN, logger, discovery: { bootstrap } })
    t.onTestFinished(() => network.close())
    return network
  }
  const one = await start([])
  const two = await start(one.local.addresses)
  const numbers = one.collections.writer(defineMap('numbers', undefined, { consensus: 'fast' }), {
    storage: fileLog(join(directory, 'log')),
  })
  await numbers.insert(1, 2)
  for (let i = 0; i < 3; i++) one.discovery.endpoint.logger.warn('the oven has %d °C\nand more', 200 + i)

  const report = await inspect(two, one.local.addresses[0] as string)
  const entry = await two.discovery.catalog.until((catalog) => catalog.has(one.local.id))
  expect(report.node.label).toMatch(/^\S+@\S+$/)
  expect(report.node.label).toBe(entry.get(one.local.id)?.about?.label)
  expect(report.node.platform).toContain(`node ${process.versions.node}`)
  expect(report.links).toMatchObject([{ peerId: two.local.id, transport: 'quic', relay: undefined, direction: 'inbound' }])
  expect(report.links[0]?.address).toContain('/ip4/127.0.0.1/udp/')
  expect(report.links[0]?.rtt).toBeGreaterThan(0)
  expect(report.groups).toMatchObject([{ isDurable: true, name: 'numbers' }])
  expect(report.disks).toMatchObject([{ path: join(directory, 'log'), groups: [numbers.group.id] }])
  expect(report.disks[0]?.free).toBeGreaterThan(0)
  expect(report.disks[0]?.free).toBeLessThanOrEqual(report.disks[0]?.size as number)
  expect(report.warnings[0]).toMatchObject({ level: 'warning', text: "the oven has 202 °C (details in the node's log)", count: 3 })
})
