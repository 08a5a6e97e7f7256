import { defineFunction } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'

const Forget = defineFunction('forget')

/** Starts three pods that serve the function. */
async function startPods(world, optionsOf, implementation = () => {}) {
  const pods = []
  while (pods.length < 3) pods.push(await world.node('app', optionsOf(pods)))
  for (const pod of pods) pod.functions.serve(Forget, implementation)
  await world.run('20s')
  return pods
}

const throughBootstrap = (pods) => ({ bootstrap: pods[0]?.local.addresses ?? [] })

async function deadAddresses(world) {
  const dead = await world.node('app')
  world.crash(dead)
  world.partition(dead)
  return dead.local.addresses
}

async function timed(world, work) {
  const began = world.now
  const result = await world.run(work).catch((error) => error)
  return [result, world.now - began]
}

it('callAll does not wait on a node that has long been alone, while its first peer joins', async () => {
  await using world = simWorld({ seed: 1, latency: 300 })
  const lone = await world.node('app')
  lone.functions.serve(Forget, () => {})
  const caller = lone.functions.caller(Forget)
  await world.run('1m')
  await world.node('app', { bootstrap: lone.local.addresses })
  for (let i = 0; i < 50; i++) {
    expect(await timed(world, caller.callAll(1))).toMatchObject([{ size: 1 }, 0])
    await world.run(100)
  }
})

describe('callAll on a new node', () => {
  it.each([
    ['a bootstrap node', {}, throughBootstrap],
    ['a distant bootstrap node', { latency: 400 }, throughBootstrap],
    ['the local network', { lan: true }, () => ({})],
    ['a DHT', {}, () => ({ online: true, discovery: { dht: 'public' } })],
  ])('reaches all handlers that it finds through %s', async (_, options, optionsOf) => {
    await using world = simWorld({ seed: 1, ...options })
    const script = await world.node('app', optionsOf(await startPods(world, optionsOf)))
    const outcomes = await world.run(script.functions.caller(Forget).callAll())
    expect([...outcomes.values()].map(({ status }) => status)).toEqual(Array(3).fill('fulfilled'))
  })

  it('does not wait for a dead bootstrap node once it has its catalog', async () => {
    await using world = simWorld({ seed: 1 })
    const [pod] = await startPods(world, throughBootstrap)
    const script = await world.node('app', { bootstrap: [...(await deadAddresses(world)), ...pod.local.addresses] })
    const [outcomes, ms] = await timed(world, script.functions.caller(Forget).callAll())
    expect([outcomes.size, ms < 1_000]).toEqual([3, true])
  })

  it('counts the wait towards the timeout of its calls', async () => {
    await using world = simWorld({ seed: 1, latency: 200 })
    const script = await world.node('app', throughBootstrap(await startPods(world, throughBootstrap, () => new Promise(() => {}))))
    const [outcomes, ms] = await timed(world, script.functions.caller(Forget).callAll(undefined, { timeout: '10s' }))
    expect([outcomes.size, ms]).toEqual([3, expect.closeTo(10_000, -2)])
  })

  it('has no outcomes at once if the node has nobody to dial', async () => {
    await using world = simWorld({ seed: 1 })
    expect(await timed(world, (await world.node('app')).functions.caller(Forget).callAll())).toEqual([new Map(), 0])
  })

  it('rejects at its timeout while the first dial runs, and has no outcomes once that has failed', async () => {
    await using world = simWorld({ seed: 1 })
    const caller = (await world.node('app', { bootstrap: await deadAddresses(world) })).functions.caller(Forget)
    expect(await timed(world, caller.callAll(undefined, { timeout: 500 }))).toMatchObject([{ code: 'ERR_OFFLINE' }, 500])
    expect(await world.run(caller.callAll())).toEqual(new Map())
  })

  it('stops waiting at an abort, and when its caller closes', async () => {
    await using world = simWorld({ seed: 1 })
    const caller = (await world.node('app', { bootstrap: await deadAddresses(world) })).functions.caller(Forget)
    const giveUp = new AbortController()
    world.clock.after(100, () => giveUp.abort('given up'))
    expect(await timed(world, caller.callAll(undefined, { signal: giveUp.signal }))).toEqual(['given up', 100])
    world.clock.after(100, () => void caller.close())
    expect(await timed(world, caller.callAll())).toMatchObject([{ code: 'ERR_CLOSED' }, 100])
  })
})
