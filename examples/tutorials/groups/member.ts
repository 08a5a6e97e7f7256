import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, fileLog, groupKey, secretKey } from 'mosaik'
import { counter } from './counter.ts'

// The name decides this member's identity and its directory. The other arguments are addresses of other members.
const [name = 'ann', ...bootstrap] = process.argv.slice(2)
await using network = await createNetwork('tutorial', { secretKey: secretKey(`tutorial ${name}`), discovery: { bootstrap } })
console.log('others can join with', network.local.addresses[0])

const group = network.groups.join({
  key: groupKey('a secret that the members share'),
  machine: counter(),
  consensus: { preset: 'fast', minMembers: 3 },
  storage: fileLog(join(tmpdir(), 'mosaik-tutorial', name)),
})

async function count(): Promise<void> {
  for (;;) {
    const { reply } = await group.execute(1, { timeout: '1m' })
    console.log(`${name}${group.isLeader ? ' (leader)' : ''} counted to ${reply}`)
    await delay(500)
  }
}

await Promise.race([count(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
