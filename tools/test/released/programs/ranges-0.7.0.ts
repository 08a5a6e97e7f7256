import { createNetwork, defineMap } from '@mosaik/node'

await using network = await createNetwork('tutorial', { listen: [] })
const users = network.database('shop').writer(defineMap<string, string>('users'))
for (const key of ['acme/kim', 'acme/ann', 'acme/lee', 'trial/bob']) await users.set(key, 'member')

const keys = (entries: Iterable<[string, string]>) => Array.from(entries, ([key]) => key)
console.log(keys(users.range({ prefix: 'acme/', limit: 2 })))
console.log(keys(users.range({ prefix: 'acme/', from: 'acme/kim', fromExclusive: true, limit: 2 }))) // the next page
console.log('removed:', (await users.removeRange({ prefix: 'trial/' })).result)

await users.set('acme/eve', 'guest', { ttl: '300ms' })
while (users.has('acme/eve')) await users.when.updated()
console.log('the guest has expired')
