import { createNetwork, defineTopic } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const orders = db.writer(defineTopic<string>('orders', undefined, { retention: { age: '7d' } }))

await orders.append('tea', { id: 'order-1' })
await orders.append('tea', { id: 'order-1' }) // a repeated id appends nothing
await orders.append('rice', { id: 'order-2' })

for await (const { position, value } of orders.read({ to: orders.end })) console.log(position, value)
