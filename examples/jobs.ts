import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap } from 'mosaik'

/** Maps each job to the peer id of its worker. */
const Jobs = defineMap<string, string>('jobs')
const NOBODY = ''

await using network = await createNetwork('my-app', { zeroConfig: 'machine' })
const me = network.local.id
const jobs = network.collections.writer(Jobs)
await jobs.when.online()
for (const job of process.argv.slice(2)) await jobs.insert(job, NOBODY)

async function work(): Promise<void> {
  for (;;) {
    const [job] = [...jobs].find(([, worker]) => worker === NOBODY) ?? []
    if (job === undefined) await delay(500)
    else if ((await jobs.compareExchange(job, NOBODY, me)).result) {
      console.log(`works on ${job}`)
      await delay(5_000)
      if ((await jobs.compareExchange(job, me, undefined)).result) console.log(`has done ${job}`)
    }
  }
}

/** Releases the jobs of a worker that crashed, was cut off or left. Every node tries, and the first one succeeds. */
async function watch(): Promise<void> {
  for await (const event of network.discovery.events()) {
    const isLost = event.type === 'updated' && event.entry.unreachableSince !== undefined
    const worker = event.type === 'departed' ? event.peerId : isLost ? event.entry.peerId : undefined
    for (const [job, owner] of jobs) if (owner === worker) await jobs.compareExchange(job, owner, NOBODY)
  }
}

await Promise.race([work(), watch(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
