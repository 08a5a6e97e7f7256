import { createNetwork, defineStreamingFunction } from '@mosaik/node'

const Multiples = defineStreamingFunction<number, number>('multiples')

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using one = await createNetwork('tutorial', { listen })
await using two = await createNetwork('tutorial', { listen, bootstrap: one.local.addresses })

one.functions.serve(Multiples, async function* (step) {
  for (let n = step; ; n += step) yield n // pauses when the caller falls behind
})

for await (const n of two.functions.caller(Multiples).call(7)) {
  console.log(n)
  if (n > 20) break // ends the generator on the other node
}
