import type { Clock, PeerId } from '@mosaik/core'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Runner } from '../../src/driver/log/runner.ts'
import { sizeOf } from '../../src/logic/entry.ts'
import type { Effect } from '../../src/logic/effects.ts'
import type { Event } from '../../src/logic/events.ts'
import type { Proposal } from '../../src/logic/messages.ts'

const TOGETHER = 4_096
const MIB = 1024 * 1024
const NO_CALLS = { isFlushDue: false }
const NO_LINKS = { calls: NO_CALLS, send: () => {}, afterSends: () => expect.unreachable() }
const memory = new Uint8Array(2 * MIB)

function proposal(id: number, bytes: number): Proposal {
  return { id, data: { kind: 'commands', session: 's', number: id, lowWater: 1, payloads: [memory.subarray(0, bytes)] } }
}

/** Returns the proposals of each step that the core receives, for `calls` made in one event-loop iteration. */
function stepsOf(calls: readonly (readonly Proposal[])[]): (readonly Proposal[])[] {
  const turns: (() => void)[] = []
  const steps: (readonly Proposal[])[] = []
  const step = (event: Event): [] => {
    if (event.type === 'propose') steps.push(event.proposals)
    return []
  }
  const clock = { turn: (task: () => void) => void turns.push(task) } as Clock
  const runner = new Runner({ core: { step }, clock, ...NO_LINKS, perform: () => {}, onError: (error) => expect(error).toBeUndefined() })
  for (const proposals of calls) runner.propose(proposals)
  expect(steps).toEqual([])
  for (const task of turns) task()
  return steps
}

const bytesOf = (proposals: readonly Proposal[]): number => proposals.reduce((sum, { data }) => sum + sizeOf(data), 0)
const idsOf = (proposals: readonly (readonly Proposal[])[]): number[] => proposals.flat().map(({ id }) => id)

test('the proposals of one iteration become as few steps as their size allows, in order', async () => {
  const size = fc.oneof(fc.nat(100), fc.nat(MIB), fc.integer({ min: MIB - 200, max: 2 * MIB }))
  await fc.assert(
    fc.property(fc.array(fc.array(size, { maxLength: 8 }), { maxLength: 8 }), (sizes) => {
      let id = 0
      const calls = sizes.map((call) => call.map((bytes) => proposal(id++, bytes)))
      const steps = stepsOf(calls)
      expect(idsOf(steps)).toEqual(idsOf(calls))
      for (const [i, one] of steps.entries()) {
        const next = steps[i + 1]?.[0]
        expect(one.length === 1 || bytesOf(one) <= MIB).toBe(true)
        if (next !== undefined) expect(bytesOf([...one, next])).toBeGreaterThan(MIB)
      }
    }),
  )
})

test('a step never exceeds the limit on entries', () => {
  const proposals = Array.from({ length: 2 * TOGETHER + 1 }, (_, i) => proposal(i, 1))
  const steps = stepsOf([proposals.slice(0, 5), proposals.slice(5)])
  expect(steps.map(({ length }) => length)).toEqual([TOGETHER, TOGETHER, 1])
  expect(idsOf(steps)).toEqual(idsOf([proposals]))
})

test('after a leader change, queued proposals reach the new leader after all earlier ones', () => {
  const turns: (() => void)[] = []
  const given: number[] = []
  const clock = { turn: (task: () => void) => void turns.push(task) } as Clock
  const leader: Effect = { type: 'leader', leader: 'b' as PeerId, term: 2 }
  const step = (event: Event): readonly Effect[] => {
    if (event.type === 'propose') given.push(...idsOf([event.proposals]))
    return event.type === 'stored' ? [leader] : []
  }
  const perform = (): void => {
    runner.propose([proposal(3, 1)]) // proposed by a component that learns of the new leader first
    runner.withdraw()
    runner.propose([proposal(1, 1), proposal(2, 1), proposal(3, 1)])
  }
  const runner = new Runner({ core: { step }, clock, ...NO_LINKS, perform, onError: (error) => expect(error).toBeUndefined() })
  runner.propose([proposal(1, 1)]) // meant for the previous leader
  runner.stored(1) // stands in for a message from the new leader
  runner.propose([proposal(2, 1)])
  for (const task of turns) task()
  expect(given).toEqual([1, 1, 2, 3])
})

/** The indexes of the appends that each iteration of the event loop handles, if each append takes 3 ms. */
function iterationsOf(appends: number, isClosing = false): number[][] {
  const turns: (() => void)[] = []
  const iterations: number[][] = []
  let now = 0
  const clock = { turn: (task: () => void) => void turns.push(task), monotonic: () => now } as Clock
  const step = (event: Event): [] => {
    now += 3
    iterations.at(-1)?.push((event as Event & { id: number }).id)
    return []
  }
  const runner = new Runner({ core: { step }, clock, ...NO_LINKS, perform: () => {}, onError: (error) => expect(error).toBeUndefined() })
  for (let id = 0; id < appends; id++) runner.submit({ type: 'message', message: { type: 'append' }, id } as unknown as Event)
  if (isClosing) runner.submit({ type: 'close', id: appends } as Event)
  for (const task of turns) {
    iterations.push([])
    task()
  }
  return iterations
}

test('slow appends are spread over iterations of the event loop, in order', () => {
  expect(iterationsOf(5)).toEqual([[0, 1], [2, 3], [4]])
})

test('a long queue of appends is handled at once', () => {
  expect(iterationsOf(257).map(({ length }) => length)).toEqual([257])
})

test('slow appends do not postpone a goodbye', () => {
  expect(iterationsOf(5, true)).toEqual([[0, 1, 2, 3, 4, 5]])
})

/** What happens in one turn with two events, of which the first commits `count` entries and the second one more. */
function turnThatApplies(count: number): string[] {
  const [turns, deferred]: [(() => void)[], (() => void)[]] = [[], []]
  const log: string[] = []
  const clock = { turn: (task: () => void) => void turns.push(task) } as Clock
  const send = (message: object) => ({ type: 'send', to: 'b', after: 0, message })
  const apply = (length: number) => ({ type: 'apply', entries: Array.from({ length }, () => ({ data: { kind: 'no-op' } })) })
  const commitNews = send({ type: 'heartbeat', leading: true, answer: false })
  const steps = [[{ type: 'committed' }, apply(count), { type: 'take-snapshot' }, send({ type: 'read-answer' }), commitNews], [apply(1)]]
  const runner = new Runner({
    core: { step: () => (log.push('step'), steps.shift() as Effect[]) },
    clock,
    calls: NO_CALLS,
    send: ({ message }) => void log.push(message.type),
    afterSends: (task) => void deferred.push(task),
    perform: ({ type }) => void log.push(type),
    onError: (error) => expect(error).toBeUndefined(),
  })
  runner.submit({ type: 'all-met' })
  runner.submit({ type: 'all-met' })
  turns[0]?.()
  log.push('links write')
  for (const task of deferred) task()
  return log
}

test('messages leave before the machine applies, and all other effects and events keep their order', () => {
  expect(turnThatApplies(31)).toEqual(['step', 'committed', 'read-answer', 'links write', 'apply', 'take-snapshot', 'step', 'apply'])
})

test('the time of a deferred apply counts against the appends of its event-loop iteration', () => {
  const [turns, deferred]: [(() => void)[], (() => void)[]] = [[], []]
  let [now, steps] = [0, 0]
  const runner = new Runner({
    core: { step: () => (steps++, [{ type: 'apply', entries: [] }]) },
    clock: { turn: (task: () => void) => void turns.push(task), monotonic: () => now } as Clock,
    calls: NO_CALLS,
    send: () => {},
    afterSends: (task) => void deferred.push(task),
    perform: () => void (now += 5),
    onError: (error) => expect(error).toBeUndefined(),
  })
  for (let i = 0; i < 3; i++) runner.submit({ type: 'message', message: { type: 'append' } } as Event)
  const iteration = (): number => {
    for (const task of turns.splice(0)) task()
    for (const task of deferred.splice(0)) task()
    return steps
  }
  expect([iteration(), iteration(), iteration()]).toEqual([1, 2, 3])
})
