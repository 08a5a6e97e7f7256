import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { bullmqBackend } from '../../src/bullmq.ts'
import { startReplicas } from '../replicas.ts'

const { Queue, QueueEvents, Worker } = createRequire(import.meta.url)('bullmq')

it.each([false, true])('a sandboxed processor reports its log, progress and result, with useWorkerThreads %s', async (useWorkerThreads) => {
  await using stack = new AsyncDisposableStack()
  const [a, b] = (await startReplicas()).map((node) => bullmqBackend(stack.use(node).database('app')))
  const file = join(stack.use(mkdtempDisposableSync(join(tmpdir(), 'mosaik-sandbox-'))).path, 'processor.cjs')
  writeFileSync(file, "module.exports = async (job) => (await job.log('begun'), await job.updateProgress(50), 2 * job.data)")
  const settings = { connection: {} }
  const objects = [
    new Queue('double', settings, a),
    new QueueEvents('double', settings, a),
    new Worker('double', file, { ...settings, useWorkerThreads }, b),
  ]
  const [queue, events] = objects.map((each) => stack.adopt(each, () => each.close()))
  const job = await queue.add('job', 21)
  expect(await job.waitUntilFinished(events)).toBe(42)
  expect([await queue.getJobLogs(job.id), (await queue.getJob(job.id)).progress]).toEqual([{ logs: ['begun'], count: 1 }, 50])
})
