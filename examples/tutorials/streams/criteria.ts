import { createNetwork, defineStream } from 'mosaik'

const Orders = defineStream<{ symbol: string; side: 'buy' | 'sell'; price: number }>('orders')

await using one = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine' })

const producer = one.streams.produce(Orders)
const consumer = two.streams.consume(Orders, { where: { symbol: 'ETH', side: { in: ['buy'] }, price: { gte: 100, lt: 200 } } })
await producer.when.online()

for (let price = 50; price <= 250; price += 50) {
  await producer.send({ symbol: 'ETH', side: 'buy', price })
  await producer.send({ symbol: 'ETH', side: 'sell', price })
  await producer.send({ symbol: 'BTC', side: 'buy', price })
}
console.log(await consumer.receive())
console.log(await consumer.receive())
console.log('sent over the network:', producer.consumers[0]?.stats.datums, 'of 15')
