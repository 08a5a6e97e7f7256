// Every node may read every report, so only a node's own log may quote the application's values.
import { format } from 'node:util'
import { createTicket, sleep, uniqueId } from '@mosaik/core'
import { defineFunction, defineMap, definePubSub, defineStream, groupKey, inspect } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, test } from 'vitest'

const CARD = '4111-1111'
const secret = 'only the office knows this text'
const numbers = {
  '~standard': {
    version: 1,
    vendor: 'own',
    validate: (value) => (typeof value === 'number' ? { value } : { issues: [{ message: `expected a number, but received ${value}` }] }),
  },
}
const thrower = (thrown) => () => {
  throw thrown
}
const coded = Object.assign(new Error(`declined: ${CARD}`), { code: CARD })
const machine = { name: 'cards', apply() {}, query: () => 0, snapshot: () => 0, install() {} }

const CASES = {
  async 'a schema of a secret database'(node, other) {
    const cards = node.database('office', { secret }).reader(defineMap('cards', { value: numbers }))
    await other.database('office', { secret }).writer(defineMap('cards')).set('ann', CARD)
    await sleep(node.discovery.endpoint.clock, 5_000)
    await Promise.try(() => cards.get('ann')).catch(() => {})
    return /not valid for the types/
  },
  async 'a schema of a stream'(node, other) {
    node.streams
      .consume(defineStream('cards', numbers))
      .receive()
      .catch(() => {})
    await other.streams.produce(defineStream('cards')).send(CARD)
    return /not valid for its type|cannot read what/
  },
  async 'a schema of a pubSub'(node, other) {
    node.streams.pubSub(definePubSub('cards', numbers)).subscribe('>', () => {})
    const bus = other.streams.pubSub(definePubSub('cards'))
    await sleep(node.discovery.endpoint.clock, 5_000)
    bus.publish('ann', CARD)
    return /did not match its type/
  },
  async 'a listener that throws a text'(node) {
    const bus = node.streams.pubSub(definePubSub('cards'))
    bus.subscribe('>', thrower(CARD))
    bus.publish(CARD, 1)
    return /a listener of .* failed/
  },
  async 'an error of a state machine, with a code'(node) {
    const group = node.groups.join({ key: groupKey('cards'), machine: { ...machine, apply: thrower(coded) } })
    await group.execute(1, { timeout: '20s' }).catch(() => {})
    return /this member has failed: \(ERR_/
  },
  async 'a snapshot that loses a value'(node) {
    const group = node.groups.join({
      key: groupKey('cards'),
      machine: { ...machine, snapshot: () => ({ [CARD]: new URL('https://example.com') }) },
      retention: { entries: 4 },
    })
    for (let n = 0; n < 40; n++) await group.execute(n)
    return /snapshot at index \d+ is skipped/
  },
}

test.each(Object.keys(CASES))('a report names the failure of %s, and only the log quotes the value', async (name) => {
  await using world = simWorld({ seed: 1 })
  const lines = []
  const note = (...args) => void lines.push(format(...args))
  const logger = { debug() {}, info() {}, warn: note, error: note }
  const node = await world.node('shop', { logger })
  const other = await world.node('shop', { logger, bootstrap: node.local.addresses })
  const guest = await world.node('shop', { bootstrap: node.local.addresses })
  const failure = await world.run(CASES[name](node, other))
  await world.run(sleep(world.clock, 20_000))
  const reports = await world.run(Promise.all([node, other].map(({ local }) => inspect(guest, local.id))))
  expect(lines.join()).toContain(CARD)
  expect(JSON.stringify(reports)).not.toContain(CARD)
  expect(reports[0].warnings.find(({ text }) => failure.test(text))?.text).toContain("details in the node's log")
})

const USES = {
  group: (node, requireTicket) => node.groups.join({ key: groupKey('cards'), machine, requireTicket, replicas: 2 }),
  client: (node, requireTicket, i) => node.database('office', { requireTicket, client: i === 1 }).writer(defineMap('cards')),
  stream: (node, requireTicket, i) => node.streams[i === 0 ? 'produce' : 'consume'](defineStream('cards'), { requireTicket }),
  function(node, requireTicket, i) {
    if (i === 0) return node.functions.serve(defineFunction('pay'), () => 1, { requireTicket })
    const caller = node.functions.caller(defineFunction('pay'), { requireTicket })
    return void caller.call(1).catch(() => {})
  },
}
const REFUSALS = Object.keys(USES).flatMap((use) => [0, 1].flatMap((side) => [0, 30_000].map((after) => [use, side, after])))

test.each(REFUSALS)('no report quotes the error of a ticket validator: %s, side %d refuses after %d ms', async (use, side, after) => {
  await using world = simWorld({ seed: 1 })
  const lines = []
  const note = (...args) => void lines.push(format(...args))
  const logger = { debug() {}, info: note, warn: note, error: note }
  const first = await world.node('shop', side === 0 ? { logger } : {})
  const nodes = [first, await world.node('shop', { ...(side === 1 && { logger }), bootstrap: first.local.addresses })]
  const guest = await world.node('shop', { bootstrap: first.local.addresses })
  const bannedAt = world.clock.now() + after
  for (const [i, node] of nodes.entries()) {
    const validate = (_, { peerId, now }) => {
      if (i !== side || peerId === node.local.id) return 'never'
      return now < bannedAt ? bannedAt : thrower(coded)()
    }
    node.discovery.addTicket(createTicket('pass', 'x'))
    USES[use](node, { class: uniqueId('pass'), signature: uniqueId('pass'), validate }, i)
  }
  await world.run(sleep(world.clock, after + 90_000))
  const reports = await world.run(Promise.all(nodes.map(({ local }) => inspect(guest, local.id))))
  expect(JSON.stringify(reports)).not.toContain(CARD)
  if (use !== 'function') expect(lines.join()).toContain(CARD)
})
