import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const prices = db.writer(defineMap<string, number>('prices', undefined, { maxBytes: 16_000_000 }))
await network.ready()

async function load(item: string): Promise<number> {
  console.log(`loading ${item}`) // query your SQL database here
  return 450
}

async function priceOf(item: string): Promise<number> {
  const cached = prices.get(item)
  if (cached !== undefined) return cached
  const price = await load(item)
  await prices.set(item, price, { ttl: '5m', timeout: '1s' }).catch(console.warn) // the request succeeds anyway
  return price
}

console.log(await priceOf('tea'), await priceOf('tea'))
await prices.delete('tea') // after a change of the price
console.log(await priceOf('tea'))
