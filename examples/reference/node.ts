import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, defineMap } from 'mosaik'

using data = mkdtempDisposableSync(`${tmpdir()}/shop-`) // a service uses a directory that outlives the process
const network = await createNetwork('my-app', { listen: [], dataDir: data.path, replicas: 1, closeOnSignal: true })

// Open the data first, so that ready() waits for it.
const stock = network.database('shop').writer(defineMap<string, number>('stock'))
await network.ready()
console.log(network.whyNotReady()) // []

await stock.set('tea', 20)

// In a service, SIGTERM closes the node instead.
await network.close({ timeout: '10s' })
console.log(network.whyNotReady()) // [ 'the node is stopping' ]
