import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { createNetwork } from '@mosaik/node'
import { FlowProducer, Queue } from 'bullmq'
import { expect, it, onTestFinished, vi } from 'vitest'
import { MemberProcess } from '../../../../packages/collections/test/process/processes.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { PLACES, Shop } from './shop.ts'

const MIB = 2 ** 20

/** Starts three `mosaik serve` and a client. All processes get the limits that they have in the manifests' 512 MiB. */
async function open() {
  vi.stubEnv('MOSAIK_MEMORY_LIMIT', '96MiB').stubEnv('NODE_OPTIONS', '--max-old-space-size=256 --max-semi-space-size=1 --expose-gc')
  const shop = new Shop()
  onTestFinished(() => (vi.unstubAllEnvs(), shop.close()))
  for (const place of PLACES) await shop.startReplica(place)
  await shop.ready()
  const network = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true })
  onTestFinished(() => network.close())
  const db = network.database('shop')
  await db.group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length === PLACES.length)
  return { shop, db, backend: bullmqBackend(db) }
}

function peakOf({ replicas }) {
  return Math.max(
    ...replicas.values().map(({ child }) => 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))[1])),
  )
}

it(
  'five worker clients drain full queues through a kill of the leader, and hold none of the backlog',
  async () => {
    const { shop, db, backend } = await open()
    const reports = { done: [], memory: [], problem: [] }
    const program = join(import.meta.dirname, 'bullmq-worker.ts')
    const workers = Array.from(
      { length: 5 },
      () => new MemberProcess({ name: 'worker', env: shop.env }, (each) => reports[each.type].push(each), program),
    )
    onTestFinished(async () => void (await Promise.all(workers.map((each) => each.kill()))))
    const memoryAt = async (line) => {
      for (const worker of workers) worker.say(line)
      await shop.until('the reports of memory', () => reports.memory.length === workers.length)
      return Math.max(...reports.memory.splice(0).map(({ bytes }) => bytes))
    }
    const completes = async (count) => {
      for (let seen; (seen = reports.done.length) < count;) await shop.until('a job to complete', () => reports.done.length > seen)
    }
    const empty = await memoryAt('measure')

    const queue = new Queue('import', { connection: {} }, backend)
    let added = 0
    const fill = async (size) => {
      for (; ; added += size)
        await queue.addBulk(Array.from({ length: size }, (_, i) => ({ name: 'row', data: { n: added + i, text: 'x'.repeat(2_000) } })))
    }
    for (const size of [100, 1])
      await expect(fill(size)).rejects.toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('bull:import has') })
    const full = await memoryAt('start')
    await completes(added / 4)
    const [working, peak] = [await memoryAt('measure'), peakOf(shop)]
    const [place, leader] = shop.replicas.entries().find(([, { addresses }]) => addresses.join().includes(db.group.leader))
    shop.replicas.delete(place)
    leader.child.kill('SIGKILL')
    await completes(added)

    expect([reports.done.length, new Set(reports.done.map(({ n }) => n)).size, reports.problem]).toEqual([added, added, []])
    await queue.add('row', { n: added })
    await completes(added + 1)
    expect(added).toBeGreaterThan(30_000)
    expect(Math.max(full, working) - empty).toBeLessThan(8 * MIB)
    expect(Math.max(peak, peakOf(shop))).toBeLessThan(512 * MIB)
    expect(db.describe()).toEqual([])
  },
  120_000 * TIME_FACTOR,
)

it(
  'the largest flow, its removal and a flow that is too large cause no election',
  async () => {
    const { shop, db, backend } = await open()
    const [flows, { term }] = [new FlowProducer({ connection: {} }, backend), db.group]
    const add = (length) =>
      flows.add({
        name: 'all',
        queueName: 'sums',
        children: Array.from({ length }, (_, n) => ({ name: 'row', queueName: 'rows', data: { n } })),
      })
    await expect(add(27_000)).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
    const { job } = await add(18_000)
    await job.remove()
    expect([await new Queue('rows', { connection: {} }, backend).count(), db.group.term]).toEqual([0, term])
    expect(peakOf(shop)).toBeLessThan(512 * MIB)
  },
  120_000 * TIME_FACTOR,
)
