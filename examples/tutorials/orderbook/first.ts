import { createNetwork, groupKey } from 'mosaik'
import { orderBook } from './book.ts'

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using one = await createNetwork('tutorial', { listen })
const discovery = { bootstrap: one.local.addresses }
await using two = await createNetwork('tutorial', { listen, discovery })
await using three = await createNetwork('tutorial', { listen, discovery })

const key = groupKey('a secret that the matchers share')
const consensus = { preset: 'fast', minMembers: 3 } as const
const [a, b, c] = [one, two, three].map(({ groups }) => groups.join({ key, machine: orderBook(), consensus }))

// Each order goes to a different matcher. All three keep the same book.
await a!.execute({ trader: 'ann', side: 'sell', price: 730, quantity: 5 })
await b!.execute({ trader: 'bob', side: 'sell', price: 720, quantity: 5 })
const { reply: fills } = await c!.execute({ trader: 'eve', side: 'buy', price: 735, quantity: 8 })
for (const { seller, quantity, price } of fills) console.log(`eve buys ${quantity} of ${seller} at ${price}`)

const { result: left } = await a!.query('sell')
console.log('still for sale:', left)
