import { sleep } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineFunction, defineMap, type Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Work = defineFunction<number, number>('work')

it.each([1, 2, 3])('a rolling deployment under load loses no call, and runs none twice (seed %d)', { tags: ['slow'] }, async (seed) => {
  await using world = simWorld({ seed })
  const client = await world.node('app')
  const started: number[] = []
  const serving = (network: Network): Network => {
    network.functions.serve(Work, (n) => (started.push(n), sleep(world.clock, n % 200).then(() => n)))
    return network
  }
  const start = async (): Promise<Network> => serving(await world.node('app', { discovery: { bootstrap: client.local.addresses } }))
  const work = client.functions.caller(Work)
  const calls: Promise<unknown>[] = []
  await world.run(async () => {
    const servers = [await start(), await start(), await start()]
    let isDeployed = false
    const deploy = async (): Promise<void> => {
      for (const [i, server] of servers.entries()) {
        await sleep(world.clock, 500)
        await server.close()
        // One node returns with its old id, and the others are replaced.
        await (i === 0 ? world.restart(server).then(serving) : start())
      }
    }
    void deploy().finally(() => (isDeployed = true))
    for (let n = 0; !isDeployed; n++) {
      calls.push(work.call(n, n % 2 === 0 ? { key: `${n}` } : {}).catch((error: unknown) => error))
      await sleep(world.clock, 2)
    }
    expect(await Promise.all(calls)).toEqual(calls.map((_, n) => n))
  })
  expect([started.length, calls.length > 700]).toEqual([calls.length, true])
})

it('close drains functions first, while implementations can still use collections', async () => {
  await using world = simWorld({ seed: 'drain' })
  const server = await world.node('app')
  const client = await world.node('app', { discovery: { bootstrap: server.local.addresses } })
  await world.run(async () => {
    const map = server.collections.writer(defineMap<string, number>('results'))
    await map.insert('first', 0)
    server.functions.serve(Work, async (n) => {
      void server.close()
      await sleep(world.clock, 3000)
      await map.insert('last', n)
      return map.size
    })
    expect(await client.functions.caller(Work).call(1)).toBe(2)
    await server.close()
  })
})

it('close gives running calls all but the last second of its timeout', async () => {
  await using world = simWorld({ seed: 'timeout' })
  const network = await world.node('app')
  await world.run(async () => {
    const running = Promise.withResolvers<AbortSignal>()
    network.functions.serve(Work, (_, { signal }) => (running.resolve(signal), new Promise<never>(() => {})))
    network.functions
      .caller(Work)
      .call(1)
      .catch(() => {})
    const signal = await running.promise
    const began = world.now
    const aborted = new Promise((resolve) => signal.addEventListener('abort', () => resolve(world.now - began)))
    await network.close({ timeout: '10s' })
    expect([await aborted, world.now - began < 10_000]).toEqual([9000, true])
  })
})

it('the option functions sets the default timeout, and an unused layer starts nothing', async () => {
  await using world = simWorld({ seed: 'option' })
  const { functions } = await world.node('app', { functions: { timeout: '2s' } })
  expect(functions.isUsed).toBe(false)
  await expect(world.run(functions.caller(Work).call(1))).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
  expect(world.now).toBe(2000)
})
