import { createNetwork } from 'mosaik'
import { Jobs } from './jobs.ts'

await using network = await createNetwork('my-queue', { zeroConfig: 'machine', listen: ['127.0.0.1:0'] })

// An observer writes without a vote, so the others do not wait for this program after it has ended.
const jobs = network.database('shop', { preference: 'observer' }).writer(Jobs)

for (const name of process.argv.slice(2)) {
  const { result: isNew } = await jobs.add({ seconds: 2 }, { id: name })
  console.log(isNew ? `added ${name}` : `${name} is there already`)
}
