import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, groupKey } from 'mosaik'

await using network = await createNetwork('tutorial', { zeroConfig: 'machine' })
const name = network.local.id.slice(-6)
console.log(`${name} is ready`)

// A group without a state machine has no state: its members only elect a leader.
const group = network.groups.join({ key: groupKey('a secret that the workers share'), consensus: { minMembers: 3 } })

async function work(): Promise<void> {
  for (;;) {
    await group.when.isLeader() // the worker stands by until it is the leader
    while (group.isLeader) {
      console.log(`${name} works`)
      await delay(500)
    }
  }
}

await Promise.race([work(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
