import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const orders = network.database('shop').writer(defineMap<string, object>('orders'))

await orders.set('a', { tags: new Set(['gift']), id: 7n, at: new Date(0), note: undefined })
console.log(orders.get('a')) // { at: 1970-01-01T00:00:00.000Z, id: 7n, tags: Set(1) { 'gift' } }

console.log(await orders.set('b', { pay: () => {} }).catch((error) => error.code)) // ERR_INVALID_DATUM
