import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineWorkQueue, type Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Online = defineMap<string, boolean>('online')
const Locks = defineLocks('locks')
const Jobs = defineWorkQueue<string, string>('jobs')

function open({ collections }: Network, preference: 'normal' | 'observer') {
  const options = { preference }
  return { online: collections.writer(Online, options), locks: collections.writer(Locks, options), jobs: collections.writer(Jobs, options) }
}

it('closing a network ends its leased entries and frees its locks at once', async () => {
  await using world = simWorld({ seed: 1 })
  const first = await world.node('app')
  const second = await world.node('app', { discovery: { bootstrap: first.local.addresses } })
  const [stays, leaves] = [open(first, 'normal'), open(second, 'observer')]
  await world.run(Promise.all([leaves.online.insert('second', true, { lease: true }), leaves.locks.acquire('door')]))
  await world.run('1s')
  expect([stays.online.has('second'), stays.locks.holders('door').value.length]).toEqual([true, 1])
  await world.run(second.close(), { within: '1s' })
  await world.run('100ms')
  expect([stays.online.has('second'), stays.locks.holders('door').value.length]).toEqual([false, 0])
})

it('a node that has not seen a job yet waits for its result', async () => {
  await using world = simWorld({ seed: 2 })
  const first = await world.node('app')
  const { jobs } = open(first, 'normal')
  const { id } = await world.run(jobs.add('data', { delay: '5s' }))
  jobs.work(() => 'done')
  const late = open(await world.node('app', { discovery: { bootstrap: first.local.addresses } }), 'observer').jobs
  expect(late.get(id)).toBeUndefined()
  expect(await world.run(late.result(id))).toBe('done')
})
