import { format } from 'node:util'
import { cbor } from '@mosaik/core'
import { expect, it } from 'vitest'
import { runStateMachineCase, simGroup, stateMachineCases } from '../../src/testing/index.ts'

const SMALL = { storage: 'durable', retention: { entries: 8 } } as const

function whole(defaults = {}) {
  let state = { total: 0, ...defaults }
  return {
    name: 'accounts',
    apply: (amount) => (state.total += amount),
    query: () => state.total,
    snapshot: () => ({ ...state }),
    install: (saved) => void (state = { total: 0, ...defaults, ...saved }),
  }
}

/** Has one item for each field. */
function keyed(defaults = {}) {
  const { snapshot, install, ...machine } = whole(defaults)
  const source = () => {
    const all = Object.entries(snapshot()).map(([key, value]) => [Buffer.from(key), Buffer.from(JSON.stringify(value))])
    all.sort(([a], [b]) => a.compare(b))
    return { count: all.length, items: (from = Buffer.of()) => all.filter(([key]) => key.compare(from) >= 0) }
  }
  const receiver = (saved = {}) => ({
    add: (items) => items.forEach(([key, value]) => (saved[Buffer.from(key).toString()] = JSON.parse(Buffer.from(value).toString()))),
    commit: () => install(saved),
  })
  return { ...machine, source, receiver }
}

function replying(reply, codecs?) {
  const machine = whole()
  return { ...machine, codecs, apply: (amount) => [machine.apply(amount), reply][Number(amount < 0)] }
}

async function fill(cluster, { group }) {
  for (let i = 0; i < 40; i++) await cluster.run(group.execute(1))
  await cluster.pass('1s')
}

const cycle = { all: [] }
cycle.all.push(cycle)
const numbers = { encode: (value) => cbor().encode(Number(value.toFixed())), decode: cbor().decode }

it.each([
  ['an error', { error: new RangeError('too little') }, undefined],
  ['a cycle', cycle, undefined],
  ['a function', () => {}, undefined],
  ['a symbol', Symbol('refused'), undefined],
  ['a text that its codec refuses', 'refused', { reply: numbers }],
])('a reply with %s fails only its call, also once it is in a snapshot', async (_, reply, codecs) => {
  await using cluster = await simGroup({ machine: () => replying(reply, codecs), seed: 1, ...SMALL })
  await cluster.settled()
  for (const { group } of cluster.members)
    await expect(cluster.run(group.execute(-1))).rejects.toMatchObject({
      code: 'ERR_INVALID_DATUM',
      message: expect.stringContaining("was applied, but the reply of the state machine 'accounts'"),
    })
  await fill(cluster, cluster.members[0])
  await cluster.restart(cluster.members[1])
  await fill(cluster, await cluster.add())
  expect((await cluster.converged()).machine.query()).toBe(77)
  expect(cluster.members.flatMap(({ events }) => events).filter(({ type }) => type === 'diverged')).toEqual([])
})

it.each([whole, keyed])('a release that fills in a field warns, and stores and serves the bytes that it was given: %o', async (create) => {
  await using cluster = await simGroup({ machine: create, seed: 2, ...SMALL, retention: { entries: 16 } })
  await fill(cluster, await cluster.settled())
  const warnings = []
  const logger = { debug() {}, info() {}, error() {}, warn: (...words) => warnings.push(format(...words)) }
  const machine = () => create({ currency: 'EUR' })
  for (const member of cluster.members) await cluster.restart(member, { machine })
  const fresh = await cluster.add({ machine, endpoint: { logger } })
  expect((await cluster.run(fresh.group.query())).result).toBe(40)
  await cluster.pass('1s')
  expect(warnings).toEqual([expect.stringMatching(/encodes to other bytes.*'accounts' with rulesVersion 0/)])
  await cluster.restart(fresh, { machine })
  await fill(cluster, fresh)
  expect((await cluster.converged()).machine.query()).toBe(80)
})

it('a member that cannot install a snapshot names its machine and rules, and can be rolled back', async () => {
  await using cluster = await simGroup({ machine: whole, members: 1, seed: 3, ...SMALL })
  const member = await cluster.settled()
  await fill(cluster, member)
  await cluster.restart(member, { machine: () => ({ ...whole(), rulesVersion: 2, install: (saved) => saved.currency.length }) })
  await expect(cluster.run(member.group.query())).rejects.toThrow("'accounts' with rulesVersion 2")
  await cluster.restart(member, { machine: whole })
  expect((await cluster.run(member.group.query())).result).toBe(40)
})

function checkRelease(create, more = {}) {
  const builder = () => ({ create, previous: whole, command: (prng) => (prng.uint32() % 9) - 2, ...more })
  for (const each of stateMachineCases) if (each.needs === 'previous') runStateMachineCase(each, builder, { histories: 1 })
}

const negated = { encode: (value) => cbor().encode(0 - value), decode: (bytes) => 0 - cbor().decode(bytes) }

it.each([
  ['the state has 21 bytes instead of 8', () => whole({ currency: 'EUR' })],
  ['keeps its bytes when it is installed', (own = whole()) => ({ ...own, install: (saved) => own.install({ ...saved, fee: 0 }) })],
  ['a reply cannot be encoded', () => replying(new RangeError('too little'))],
  ["the reply 'refused' has other bytes", () => replying('refused')],
  ['would start empty', () => ({ ...whole(), version: 2 })],
  ['this release reads', () => ({ ...whole(), codecs: { command: negated } })],
])('the suite finds a mistake of a release: %s', (says, create) => {
  expect(() => checkRelease(create)).toThrow(says)
})

it('the suite accepts new rules and new commands', () => {
  const create = (own = whole()) => ({
    ...own,
    rulesVersion: 1,
    apply: (amount, { rulesVersion }) => (rulesVersion === 1 || amount === 'new' ? 'other' : own.apply(amount)),
  })
  expect(() => checkRelease(create, { command: () => 'new', previousCommand: () => 1 })).not.toThrow()
})
