import { createNetwork, defineStreamingFunction } from '@mosaik/node'

const Multiples = defineStreamingFunction<number, number>('multiples')

await using network = await createNetwork('tutorial', { listen: [] }) // a node can call its own functions

network.functions.serve(Multiples, async function* (step) {
  for (let n = step; ; n += step) yield n // pauses when the caller falls behind
})

for await (const n of network.functions.caller(Multiples).call(7)) {
  console.log(n)
  if (n > 20) break // ends the generator
}
