import { createNetwork, groupKey } from 'mosaik'
import { counter } from './counter.ts'

await using network = await createNetwork('tutorial', { zeroConfig: 'machine' })
const group = network.groups.join({ key: groupKey('a secret that the members share'), machine: counter(), copy: false })
await network.ready()
console.log('a client counted to', (await group.execute(100)).reply)
