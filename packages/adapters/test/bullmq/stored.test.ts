import { expect, it } from 'vitest'
import { files, read } from '../../../../tools/test/workspace.ts'
import { onService } from '../service.ts'
import { programOn } from './program.ts'

const SAMPLE = JSON.parse(read('packages/raft/test/releases/bullmq-1/entries.json'))

function onSample(test, change = (_key, text) => text) {
  return onService({ replicas: 1 }, async ({ nodes: [node] }) => {
    const program = programOn(node)
    await program.map.extend(Object.entries(SAMPLE).map(([key, text]) => [key, change(key, text)]))
    await test(program)
  })
}

it(
  'opens the sample of format 1 whole',
  onSample(async (program) => {
    const queue = program.queue()
    const counts = { waiting: 1, prioritized: 1, delayed: 2, active: 1, 'waiting-children': 1, completed: 1, failed: 1 }
    expect(await queue.getJobCounts()).toMatchObject(counts)
    expect(await queue.getJob('done')).toMatchObject({ name: 'child', data: { to: 'ann' }, returnvalue: { sent: true }, progress: 50 })
    expect(await queue.getFailed()).toMatchObject([{ failedReason: 'no address', attemptsMade: 1 }])
    expect(await queue.getJobLogs('done')).toEqual({ logs: ['first', 'second'], count: 2 })
    expect(await queue.getJobSchedulers()).toMatchObject([{ key: 'yearly', pattern: '0 0 1 1 *', template: { data: { n: 1 } } }])
    expect([await queue.getGlobalConcurrency(), (await queue.getMetrics('completed')).meta.count]).toEqual([5, 1])
    const parent = await queue.getJob('parent')
    expect(await parent.getDependencies()).toMatchObject({
      processed: { 'bull:mail:done': { sent: true } },
      unprocessed: ['bull:mail:open'],
    })
    const [[, events]] = await queue.backend.readEvents('0-0', 1)
    expect(events[0][1]).toEqual(['event', 'added', 'jobId', 'parent', 'name', 'parent'])

    await (await queue.getJob(await queue.getDeduplicationJobId('sync'))).moveToCompleted('', 'token', false)
    await (await queue.getJob('open')).remove()
    expect((await queue.getWaiting()).map(({ name }) => name)).toEqual(['parent', 'successor'])
  }),
)

it(
  'keeps the fields of a later release',
  onSample(
    async (program) => {
      const [queue, later] = [program.queue(), () => [...program.map].filter(([, text]) => text.includes('"later"')).map(([key]) => key)]
      const before = later()
      const job = await program.worker(null, { metrics: { maxDataPoints: 5 } }).getNextJob('token')
      await job.updateData('new')
      await job.moveToCompleted('', 'token', false)
      await queue.upsertJobScheduler('yearly', { pattern: '0 0 1 1 *' })
      const kept = before.filter((key) => program.map.has(key))
      expect([later(), before.length - kept.length]).toEqual([kept, 2]) // the scheduler has replaced its job
    },
    (key, text) => (key.includes('/body/') ? `${text}\n"later"` : text.replace(/^\{(?!"sent)/, '{"later":1,')),
  ),
)

it(
  'refuses a queue of a later format, and serves the others',
  onSample(
    async (program) => {
      const [refused, served] = await Promise.allSettled([program.queue().add('job', {}), program.queue('other').add('job', {})])
      expect(refused.reason.message).toContain('bull:mail has the format 2')
      expect(served.value.id).toBe('1')
      const worker = program.worker(null)
      const began = program.db.endpoint.clock.monotonic()
      await expect(worker.getNextJob('token')).rejects.toThrow('format 2')
      expect(program.db.endpoint.clock.monotonic() - began).toBeGreaterThanOrEqual(1_000) // BullMQ asks again at once
    },
    (_, text) => text.replace('"format":1', '"format":2'),
  ),
)

it('imports only public entries apart from the checks of options, and only types of BullMQ', () => {
  const sources = files('packages/adapters/src/bullmq.ts', 'packages/adapters/src/bullmq/**/*.ts').map((path) =>
    read(path).replace("import { check, optionNames, warnUnknownOptions } from '@mosaik/core/internal'", ''),
  )
  const imports = sources.flatMap((text) => [...text.matchAll(/^import (type )?[^']*'([^.][^']*)'/gm)])
  const loaded = imports.filter(([, isType, name]) => !isType || name.startsWith('@mosaik')).map(([, , name]) => name)
  expect(new Set(loaded)).toEqual(new Set(['@mosaik/collections', '@mosaik/core', 'node:async_hooks', 'node:events']))
})
