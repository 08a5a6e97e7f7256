import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { createWatch, sleep } from '../src/index.ts'
import { abortable, createBroadcast, createMailbox, deadline, unwatchAbort, watchAbort } from '../src/internal/index.ts'

it('calls each remaining listener once and in order, and leaves none on the signal', () => {
  const stop = new AbortController()
  const called = []
  const [first, removed, last, late] = ['first', 'removed', 'last', 'late'].map((name) => () => called.push(name))
  watchAbort(stop.signal, first)
  unwatchAbort(stop.signal, first)
  expect(getEventListeners(stop.signal, 'abort')).toEqual([])
  for (const listener of [first, () => unwatchAbort(stop.signal, removed), removed, last]) watchAbort(stop.signal, listener)
  stop.abort()
  watchAbort(stop.signal, late)
  expect([called, getEventListeners(stop.signal, 'abort')]).toEqual([['first', 'last'], []])
})

it('waits of every kind share one listener', async () => {
  const stop = new AbortController()
  const { signal } = stop
  const clock = { after: () => () => {} }
  const never = () => new Promise(() => {})
  const waits = [
    createWatch(0).changed({ signal }),
    sleep(clock, 1, { signal }),
    abortable(never(), signal),
    deadline(clock, 1, never, Error, { signal }),
    createMailbox({ capacity: 1, full: 'refuse' }).take({ signal }),
    createBroadcast({ backlog: 1 }).subscribe({ signal }).next(),
  ]
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  stop.abort('enough')
  expect(await Promise.allSettled(waits)).toEqual(waits.map(() => ({ status: 'rejected', reason: 'enough' })))
})
