import { createNetwork, defineMap, MosaikError } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const stock = network.database('shop').writer(defineMap<string, number>('stock'))
await stock.close()

try {
  await stock.set('tea', 5)
} catch (error) {
  if (!MosaikError.is(error, 'ERR_CLOSED')) throw error
  console.log('the handle was closed')
}
