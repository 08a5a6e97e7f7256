import * as current from '@mosaik/node'
import { Queue, Worker } from 'bullmq'
import { expect, it, onTestFinished, vi } from 'vitest'
import { strictLogger } from '../../../../tools/test/strict-logger.ts'
import { inDeployment } from '../../../node/test/deployment.ts'
import { released } from '../../../node/test/released.ts'
import { bullmqBackend } from '../../src/bullmq.ts'

it('each job runs once while the clients and then the replicas are upgraded from the previous release, and rolled back', () =>
  inDeployment(
    async (shop) => {
      using warn = vi.spyOn(strictLogger, 'warn')
      const [queues, added, runs, errors, rolled] = [new Map(), [], [], [], new AbortController()]
      const pass = (ms) => shop.world.run(ms)
      const startProgram = (pod) => {
        const backend = (shop.library.bullmqBackend ?? bullmqBackend)(pod.db)
        const handler = async ({ data }) => void runs.push(data)
        const object =
          pod.role === 'web' ? new Queue('mail', { connection: {} }, backend) : new Worker('mail', handler, { connection: {} }, backend)
        queues.set(
          pod,
          object.on('error', (error) => errors.push(error)),
        )
        onTestFinished(() => void object.close(true))
      }
      const replace = async (library, pods) => {
        shop.library = library
        for (const pod of pods) {
          if (pod.role === 'replica') await shop.roll([pod])
          else
            await shop
              .start(pod.role)
              .then(startProgram)
              .then(() => shop.stop(pod))
          await pass(600)
          expect(added.length - runs.length).toBeLessThan(3)
        }
      }
      const clients = () => [...shop.workers, ...shop.web]
      const copies = () => clients().filter(({ db }) => db.list().some(({ name }) => name === 'bullmq')).length
      const roll = async () => {
        await replace(current, clients())
        expect(copies()).toBe(0)
        await replace(current, shop.replicas.slice(1, 2))
        await pass(10_000)
        expect(copies()).toBe(0)
        await replace(current, shop.replicas)
        await replace(released, [shop.workers[0], shop.web[0]])
        await replace(released, shop.replicas)
        expect(copies()).toBe(0)
      }
      const load = async () => {
        for (; !rolled.signal.aborted; await pass(200)) {
          const queue = queues.get(shop.web[added.length % 2])
          added.push((await queue.add('job', added.length)).data)
        }
      }
      for (const pod of clients()) startProgram(pod)
      await Promise.all([load(), roll().finally(() => rolled.abort())])
      await pass(1_000)
      expect([runs.toSorted((a, b) => a - b), errors]).toEqual([added, []])
      expect(warn.mock.calls.filter((parts) => parts.join().includes('runs it on copies'))).toHaveLength(0)
    },
    { library: released, volume: 2 ** 30 },
  ))
