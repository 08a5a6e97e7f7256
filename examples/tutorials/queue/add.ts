import { createNetwork } from 'mosaik'
import { Jobs } from './jobs.ts'

await using network = await createNetwork('my-queue', { zeroConfig: 'machine' })

// A client is not a replica, so it loads no jobs, and the workers do not wait for it after it has ended.
const jobs = network.database('shop', { client: true }).writer(Jobs, { copy: false })

for (const name of process.argv.slice(2)) {
  const { result: isNew } = await jobs.add({ seconds: 2 }, { id: name })
  console.log(isNew ? `added ${name}` : `${name} is there already`)
}
