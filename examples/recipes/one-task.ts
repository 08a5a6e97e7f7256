import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineLocks, MosaikError } from 'mosaik'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const roles = network.database('shop').writer(defineLocks('roles'))
await network.ready()
console.log(`${process.pid} is ready`)

async function poll(): Promise<void> {
  for (;;) {
    await using lock = await roles.acquire('poller') // the other replicas wait here
    while (!lock.signal.aborted) {
      console.log(`${process.pid} works with token ${lock.token}`)
      await delay(500)
    }
  }
}

poll().catch((error: unknown) => {
  if (!MosaikError.is(error, 'ERR_CLOSED')) throw error // ERR_CLOSED means that this replica is stopping
})
