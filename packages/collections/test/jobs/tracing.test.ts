import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { expect, it, onTestFinished } from 'vitest'
import type { JobTrace } from '../../src/index.ts'
import { QueueWorld } from './kit.ts'

function listen(name: string, listener: (job: JobTrace) => unknown): void {
  subscribe(name, listener as never)
  onTestFinished(() => void unsubscribe(name, listener as never))
}

it('gives every attempt on another node the metadata that fits, and reports only failures as errors', async () => {
  const [started, errors]: [unknown[], unknown[]] = [[], []]
  listen('mosaik.jobs.add', ({ id, metadata }) => Object.assign(metadata, { baggage: 'x'.repeat(5_000), traceparent: `${id}=&ü` }))
  listen('tracing:mosaik.jobs.run:start', ({ attempt, metadata }) => started.push([attempt, metadata]))
  listen('tracing:mosaik.jobs.run:error', ({ error }) => errors.push(String(error)))
  await using world = new QueueWorld('tracing')
  const queue = await world.queue()
  await world.add(queue, ['a'])
  const worker = await world.observer()
  worker.work((job) => {
    if (started.length < 3) throw started.length === 1 ? job.postpone('1s') : new Error('broken')
    return 'done'
  })
  expect(await world.run(queue.result('a'))).toBe('done')
  expect(started).toEqual([1, 1, 2].map((attempt) => [attempt, { traceparent: 'a=&ü' }]))
  expect(errors).toEqual(['Error: broken'])
  expect(world.warnings[0]).toContain('"baggage" is left out')
})
