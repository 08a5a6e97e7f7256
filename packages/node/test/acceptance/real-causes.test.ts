// Messages about streams, calls and the catalog name what has really happened.
import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { generateJwtKey, issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import { defineFunction, defineStream, fileLog, groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { stage } from './support.ts'

const Readings = defineStream('readings')
const Switch = defineFunction('switch')
const key = generateJwtKey('ES256')
const certified = jwtValidator({ id: 'certified', keys: [publicJwtKey(key)], issuers: ['lab'] })

function listener() {
  const warnings = []
  return { warnings, logger: { ...silentLogger, warn: (...words) => void warnings.push(format(...words)), forComponent: undefined } }
}

it('a producer advises no port for consumers that it has reached, and that refuse it', { tags: ['slow'] }, () =>
  stage(1, async ({ node, nodes, pass }) => {
    const [dashboard, ...auditors] = await nodes(13, { logger: false })
    dashboard.streams.consume(Readings)
    for (const { streams } of auditors) streams.consume(Readings, { requireTicket: certified })
    await pass(60_000)
    const { warnings, logger } = listener()
    const sensor = await node({ logger })
    await sensor.streams.produce(Readings).send(1)
    await pass(120_000)
    await sensor.close()
    expect(warnings).toEqual([])
  }),
)

it.each(['producer', 'consumer'])("a producer that waits names the %s's expired ticket", (side) =>
  stage(1, async ({ world, node, pass }) => {
    const { warnings, logger } = listener()
    const nodes = { producer: await node({ logger }), consumer: await node({ logger: false }) }
    const { discovery, local } = nodes[side]
    discovery.addTicket(issueJwt({ key, peer: local.id, issuer: 'lab', issuedAt: world.clock.now(), expiresIn: '1m' }))
    const producer = nodes.producer.streams.produce(Readings, side === 'consumer' ? { requireTicket: certified } : {})
    nodes.consumer.streams.consume(Readings, side === 'producer' ? { requireTicket: certified } : {})
    await producer.send(1)
    await producer.when.offline()
    producer.send(2).catch(() => {})
    await pass(11_000)
    expect(warnings.filter((line) => line.includes('has too few consumers'))).toEqual([expect.stringMatching(/no valid ticket.*expired/)])
  }),
)

it('a producer that waits does not blame a watcher that it has refused', () =>
  stage(1, async ({ node, pass }) => {
    const { warnings, logger } = listener()
    const sensor = await node({ logger })
    const watcher = await node({ logger: false, discovery: { tags: ['mosaik-watcher'] } })
    watcher.streams.consume(Readings)
    const producer = sensor.streams.produce(Readings, { require: (peer) => peer.hasTag('collector') })
    producer.send(1).catch(() => {})
    await pass(11_000)
    expect(warnings).toEqual([expect.stringContaining('a consumer needs the same name and version')])
  }))

it('a call says that a handler is unreachable, and only of a running one that it does not serve the function', () =>
  stage(1, async ({ world, nodes, pass }) => {
    const [hub, device, other] = await nodes(3, { logger: false })
    device.functions.serve(Switch, () => 'on')
    const call = (peer) => hub.functions.caller(Switch).call(undefined, { peer, timeout: '5s' })
    await call(device.local.id)
    world.crash(device)
    await pass(30_000)
    for (const peer of [device.local.id, undefined]) await expect(call(peer)).rejects.toThrow(`${device.local.id} is unreachable`)
    await expect(call(other.local.id)).rejects.toThrow('does not serve it')
    await pass(600_000)
    await expect(call(device.local.id)).rejects.toThrow('is unreachable, because it is not in the catalog')
  }))

it('a member says that a stored command no longer fits its schema', () =>
  stage(1, async ({ world, node }) => {
    const disk = world.disk('ann')
    const join = ({ groups }, command) => {
      const machine = { name: 'bids', codecs: { command }, apply() {}, query() {}, snapshot: () => 0, install() {} }
      return groups.join({ key: groupKey('k'), machine, storage: fileLog('/log', { disk: disk.mount() }) })
    }
    const network = await node({ logger: false, replicas: 1 })
    await join(network, z.number()).execute(-1)
    world.crash(network)
    disk.cutPower()
    const group = join(await world.restart(network), z.number().positive())
    await expect(group.execute(1)).rejects.toThrow(/the stored command at index \d+ does not match codecs.command/)
  }))
