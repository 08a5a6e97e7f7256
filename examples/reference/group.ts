import { createNetwork, groupKey } from 'mosaik'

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

await using network = await createNetwork('my-app', { listen: [] })
const group = network.groups.join({ key: groupKey('a secret that the members share'), machine: counter() })

console.log((await group.execute(2)).reply) // 2: what `apply` has returned
await group.executeMany([3, 4])
console.log((await group.query(undefined)).result) // 9
