import { expect, it } from 'vitest'
import { KeyQueues } from '../../src/transactions/key-queues.ts'

it('a writer waits for a transaction that has added the key to its reads, which waits for no one', async () => {
  const queues = new KeyQueues()
  const earlier = queues.enter([], ['b'])
  const rerun = queues.enter(['a'], [])
  rerun.addReads(['a', 'b'])
  const later = queues.enter([], ['b'])
  const events: string[] = []
  const ready = later.ready?.then(() => events.push('ready'))
  earlier.leave()
  await new Promise(setImmediate)
  events.push('left')
  rerun.leave()
  await ready
  expect([rerun.ready, events]).toEqual([undefined, ['left', 'ready']])
})

it('a key that several runs have read is free after the transaction has left', () => {
  const queues = new KeyQueues()
  const place = queues.enter(['a'], ['b'])
  place.addReads(['a', 'b', 'c'])
  place.addReads(['c'])
  place.leave()
  expect(queues.enter([], ['a', 'b', 'c']).ready).toBeUndefined()
})
