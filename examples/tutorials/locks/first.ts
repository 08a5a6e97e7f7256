import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineLocks } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const locks = db.writer(defineLocks('locks'))

async function print(page: string): Promise<void> {
  await using lock = await locks.acquire('printer', { timeout: '1m' }) // released at the end of the function
  console.log(page, 'begins')
  await delay(100, undefined, { signal: lock.signal }) // the signal aborts if the lock is lost
  console.log(page, 'ends')
}
await Promise.all([print('invoice'), print('label')])
