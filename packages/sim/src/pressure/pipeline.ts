import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { type Database, MosaikError } from '@mosaik/node'
import type { PressureRun } from './run.ts'

type Backend = ReturnType<ReturnType<typeof bullmqBackend>>
type JobJson = Parameters<Backend['addJob']>[0]

const STAGES = ['first', 'second'] as const

/** Fills a BullMQ queue. Each of its jobs adds one to a second queue, and all keep large results, which are removed only now and then. */
export async function playPipeline(run: PressureRun, databases: readonly Database[]): Promise<void> {
  const { memoryLimit, valueBytes } = run.plan.service
  const factories = databases.map((db) => bullmqBackend(db))
  await Promise.all(databases.map((db) => db.ready()))
  const opened: Backend[] = []
  const open = (node: number, name: string, isWorker: boolean): Backend => {
    opened.push((factories[node] as (typeof factories)[0])(name, { connection: {} }, { withBlockingConnection: isWorker }))
    return opened.at(-1) as Backend
  }
  const large = 'x'.repeat(valueBytes)
  const add = (queue: Backend): Promise<string> => queue.addJob({ name: 'job', data: `"${large}"`, opts: {}, timestamp: 0 } as JobJson, '')
  const queues = STAGES.map((name) => open(0, name, false))
  const progress = { left: 0, isOver: false }
  try {
    for (; ; progress.left += STAGES.length) await add(queues[0] as Backend)
  } catch (error) {
    if (!MosaikError.is(error, 'ERR_FULL')) throw error
  }
  const work = async (worker: Backend, next: Backend | undefined): Promise<void> => {
    while (!progress.isOver) {
      const job = (await worker.moveToActive('token'))[0] as JobJson | null
      await run.pass(job ? run.draw.int(1, 20) : 500)
      if (!job) continue
      if (next)
        await add(next).catch((error: Error) => run.violate('room-can-be-freed', `a job cannot add its successor: ${error.message}`))
      await worker.moveToCompleted(job as never, large, false, 'token', false)
      progress.left--
    }
  }
  const workers = [1, 2].flatMap((node) => {
    const at = node % databases.length
    return [work(open(at, 'first', true), open(at, 'second', false)), work(open(at, 'second', true), undefined)]
  })
  const ended = Promise.all(workers).catch(run.surprise)
  for (let round = 0; progress.left > 0 && round < 40; round++) {
    await run.pass(3_000)
    const held = Math.max(...databases.map((db) => db.list().reduce((sum, { bytes }) => sum + bytes, 0)))
    if (held > 1.5 * memoryLimit) run.violate('memory-is-bounded', `a pipeline holds ${held} bytes under a limit of ${memoryLimit}`)
    for (const queue of queues) await queue.cleanJobsByState('completed', Infinity, 0)
  }
  if (progress.left > 0) run.violate('room-can-be-freed', `${progress.left} jobs of a pipeline have not completed`)
  progress.isOver = true
  await ended
  for (const queue of queues) await Promise.all([queue.cleanJobsByState('completed', Infinity, 0), queue.trimEvents(0)])
  for (const backend of opened) await backend.close()
}
