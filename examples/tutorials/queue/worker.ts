import { setTimeout as delay } from 'node:timers/promises'
import { join, Jobs } from './jobs.ts'

await using network = await join()
const me = network.local.id
const jobs = network.collections.writer(Jobs)

async function work(): Promise<void> {
  for (;;) {
    const [name, job] = [...jobs].find(([, { state }]) => state === 'waiting') ?? []
    if (name === undefined || job === undefined) {
      await jobs.when.updated()
      continue
    }
    const running = { ...job, state: 'running', worker: me } as const
    const { result: isMine } = await jobs.compareExchange(name, job, running, { timeout: '1m' })
    if (!isMine) continue // another worker was faster
    console.log(`${me.slice(-6)} does ${name}`)
    await delay(job.seconds * 1_000)
    await jobs.compareExchange(name, running, { ...running, state: 'done' }, { timeout: '1m' })
  }
}

/** Gives back the jobs of workers that have stopped. */
async function giveBack(): Promise<void> {
  for await (const nodes of network.discovery.catalog) {
    if (!jobs.isOnline) continue
    for (const [name, job] of jobs) {
      if (job.state !== 'running' || job.worker === me) continue
      const worker = nodes.get(job.worker!)
      const isLost = worker === undefined || worker.unreachableSince !== undefined
      if (isLost) await jobs.compareExchange(name, job, { ...job, state: 'waiting' }, { timeout: '1m' })
    }
  }
}

await Promise.race([work(), giveBack(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
