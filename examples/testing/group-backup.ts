import { groupKey } from 'mosaik'
import { simGroup } from 'mosaik/raft/testing'

function counter() {
  let total = 0
  return {
    name: 'counter',
    apply: (by: number) => (total += by),
    query: () => total,
    snapshot: () => total,
    install: (state: number) => void (total = state),
  }
}

await using before = await simGroup({ machine: counter, seed: 1 })
const { group } = await before.settled()
await before.run(group.execute(5))
const backup = await before.run(group.backup()) // in a program: await writeFile(path, await group.backup())

// In a program: network.groups.join({ key, machine, restore: await readFile(path) })
await using after = await simGroup({ machine: counter, seed: 2, key: groupKey('another secret'), restore: backup })
console.log((await after.converged()).machine.query())
