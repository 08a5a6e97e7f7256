import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, groupKey } from 'mosaik'
import { counter } from './counter.ts'

const [name = 'ann'] = process.argv.slice(2)
const dataDir = join(tmpdir(), 'mosaik-tutorial', name)
const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true, dataDir })

// Every node with this key is a member.
const group = network.groups.join({ key: groupKey('a secret that the members share'), machine: counter(), replicas: 3 })
await network.ready()
console.log('starting at', (await group.query('apples')).result)

async function count(): Promise<void> {
  const { reply } = await group.execute(1)
  console.log(`${name}${group.isLeader ? ' (leader)' : ''} counted to ${reply}`)
}
setInterval(() => network.isReady && count().catch(console.error), 500)
