import { createNetwork, defineFunction } from 'mosaik'

// Both sides agree on a name, and on the types of the input, the result and the expected errors.
const Quote = defineFunction<string, number, 'unknown symbol'>('quote')

await using one = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine' })

const prices = new Map([['ETH', 3_200]])
one.functions.serve(Quote, (symbol) => {
  const price = prices.get(symbol)
  if (price === undefined) throw Quote.error('unknown symbol')
  return price
})

const quote = two.functions.caller(Quote)
console.log(await quote.call('ETH')) // waits for a handler

try {
  await quote.call('XYZ')
} catch (error) {
  if (!Quote.isError(error)) throw error
  console.log(error.value) // has the type 'unknown symbol'
}
