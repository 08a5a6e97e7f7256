import { createNetwork, defineFunction } from 'mosaik'

const Visit = defineFunction<string, number>('visit')
const Visitors = defineFunction<void, string[]>('visitors')

await using one = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine' })

for (const { functions } of [one, two]) {
  const visits = new Map<string, number>() // each node has its own
  functions.serve(Visit, (user) => {
    visits.set(user, (visits.get(user) ?? 0) + 1)
    return visits.get(user)!
  })
  functions.serve(Visitors, () => [...visits.keys()])
}

const visit = one.functions.caller(Visit)
const visitors = one.functions.caller(Visitors)
await Promise.all([visit, visitors].map(({ when }) => when.available({ minimumOf: 2 })))

for (const user of ['ann', 'bob', 'ann', 'ann']) console.log(user, await visit.call(user, { key: user }))

const outcomes = await visitors.callAll() // one outcome for each handler, as from Promise.allSettled
const all = [...outcomes.values()].flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []))
console.log(outcomes.size, 'nodes have seen', all.toSorted())
