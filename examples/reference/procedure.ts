import { createNetwork, defineMap, defineProcedure } from 'mosaik'

const Stock = defineMap<string, number>('stock')

const countItems = defineProcedure<{ prefix: string }, number>('count-items/1', (db, node) => {
  const stock = db.reader(Stock)
  node.signal.addEventListener('abort', () => void stock.close())
  return async ({ prefix }) => {
    await stock.when.current()
    return [...stock.range({ prefix })].length
  }
})

await using replica = await createNetwork('my-app', { listen: ['127.0.0.1:0'] })
await replica.database('shop').writer(Stock).set('tea/green', 5)

await using client = await createNetwork('my-app', { client: true, listen: [], bootstrap: replica.local.addresses })
const call = countItems(client.database('shop'))
console.log(await call({ prefix: 'tea/' })) // 1
