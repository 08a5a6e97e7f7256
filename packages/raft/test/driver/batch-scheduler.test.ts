import type { Clock } from '@mosaik/core'
import { expect, it } from 'vitest'
import { BatchScheduler } from '../../src/driver/node/batch-scheduler.ts'

function rig() {
  const turns: (() => void)[] = []
  const told: string[] = []
  const { groups, links, beforeGroups, afterSends } = new BatchScheduler({ turn: (task: () => void) => void turns.push(task) } as Clock)
  return {
    told,
    afterSends,
    first: (name: string, then?: () => void) => beforeGroups(() => (told.push(name), then?.())),
    work: (name: string, then?: () => void) => groups.turn(() => (told.push(name), then?.())),
    send: (name: string, then?: () => void) => links.turn(() => (told.push(name), then?.())),
    /** Runs the event-loop iterations that are scheduled, and returns their number. */
    turn: () => {
      const due = turns.splice(0)
      for (const task of due) task()
      return due.length
    },
  }
}

it('handles the events of all groups and sends the resulting frames in one iteration', () => {
  const { told, work, send, turn } = rig()
  send('early')
  work('a', () => send('of a'))
  work('b', () => send('of b'))
  expect(told).toEqual([])
  expect(turn()).toBe(1)
  expect(told).toEqual(['a', 'b', 'early', 'of a', 'of b'])
  expect(turn()).toBe(0)
})

it('handles the calls of an iteration in that iteration', () => {
  const { told, first, work, send, turn } = rig()
  work('received')
  first('calls', () => work('proposed', () => send('sent')))
  expect([turn(), ...told]).toEqual([1, 'calls', 'received', 'proposed', 'sent'])
  expect(turn()).toBe(0)
})

it('sends the messages of all groups before it runs their deferred work, and the messages of that work in the same turn', () => {
  const { told, afterSends, work, send, turn } = rig()
  work('a', () => (send('answer of a'), afterSends(() => told.push('a applies'))))
  work('b', () => (send('answer of b'), afterSends(() => (told.push('b applies'), send('news of b')))))
  expect([turn(), ...told]).toEqual([1, 'a', 'b', 'answer of a', 'answer of b', 'a applies', 'b applies', 'news of b'])
  expect(turn()).toBe(0)
})

it('defers tasks that are added during an iteration to the next one', () => {
  const { told, work, send, turn } = rig()
  work('a', () => work('b'))
  send('c', () => send('d', () => work('e')))
  expect([turn(), ...told]).toEqual([1, 'a', 'c'])
  expect([turn(), ...told.slice(2)]).toEqual([1, 'b', 'd'])
  expect([turn(), ...told.slice(4)]).toEqual([1, 'e'])
  expect(turn()).toBe(0)
})

it('runs the remaining tasks in the next iteration when one throws', () => {
  const { told, work, send, turn } = rig()
  const fail = (): never => {
    throw new Error('a fault')
  }
  work('a', fail)
  work('b')
  send('c', fail)
  send('d')
  expect(turn).toThrow('a fault')
  expect(told).toEqual(['a', 'c'])
  expect(turn()).toBe(1)
  expect(told).toEqual(['a', 'c', 'b', 'd'])
})

it('submits twelve batches of calls in each iteration, in order of arrival, and delays no events for them', () => {
  const { told, first, work, turn } = rig()
  const names = Array.from({ length: 30 }, (_, i) => `calls ${i}`)
  const iteration = (): string[] => (turn(), told.splice(0))
  for (const name of names) first(name)
  work('events')
  expect(iteration()).toEqual([...names.slice(0, 12), 'events'])
  first('later')
  expect([iteration(), iteration()]).toEqual([names.slice(12, 24), [...names.slice(24), 'later']])
  expect(turn()).toBe(0)
})
