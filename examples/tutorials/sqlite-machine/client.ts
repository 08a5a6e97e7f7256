import { createNetwork, groupKey } from 'mosaik'
import { sqliteMachine } from 'mosaik/sqlite'
import { bank } from './bank.ts'

const { KEY = 'first key' } = process.env
await using network = await createNetwork('bank', { zeroConfig: 'machine' })
const group = network.groups.join({ key: groupKey(KEY), machine: sqliteMachine(bank), copy: false })
await network.ready()

for (const id of ['ann', 'bob']) await group.execute({ open: id, cents: 100 })
await group.execute({ from: 'ann', to: 'bob', cents: 10 })
await group.execute({ from: 'ann', to: 'bob', cents: 5_000 }).catch((error: Error) => console.log(error.message))
console.log((await group.query('ann')).result)
