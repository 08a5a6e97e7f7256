import { createNetwork, groupKey } from 'mosaik'
import { counter } from './counter.ts'

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using one = await createNetwork('tutorial', { listen })
const discovery = { bootstrap: one.local.addresses }
await using two = await createNetwork('tutorial', { listen, discovery })
await using three = await createNetwork('tutorial', { listen, discovery })

// Every node with this key is a member. `minMembers`: the group starts when three members have found each other.
const key = groupKey('a secret that the members share')
const consensus = { preset: 'fast', minMembers: 3 } as const
const [a, b, c] = [one, two, three].map(({ groups }) => groups.join({ key, machine: counter(), consensus }))

// Any member may write, not only the leader. A member gets the reply once it has applied the command.
for (const member of [a, b, c]) console.log('counted to', (await member!.execute(1)).reply)

console.log('strong:', (await a!.query('apples')).result) // includes every command that has succeeded on any member
await a!.when.committed((await c!.execute(1)).index)
console.log('weak:', (await a!.query('apples', { consistency: 'weak' })).result) // reads this member's local state and sends no message
