import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, groupKey } from 'mosaik'

// Every member has a copy of this state. The same commands in the same order keep the copies equal.
let total = 0
const machine = {
  name: 'counter',
  apply: (by: number) => (total += by),
  query: () => total,
  snapshot: () => total,
  install: (state: number) => void (total = state),
}

await using network = await createNetwork('my-app', { zeroConfig: 'machine' })

// All nodes with this key are members. They elect a leader, and a new one if the leader fails.
const counter = network.groups.join({ key: groupKey('a secret that the members share'), machine })

async function count(): Promise<void> {
  for (;;) {
    const { reply } = await counter.execute(1, { timeout: '1m' }) // applied exactly once within a lineage
    console.log(`${network.local.id.slice(-6)} counted to ${reply}`)
    await delay(500)
  }
}

await Promise.race([count(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
