import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineFunction, MosaikError } from '@mosaik/node'

const Report = defineFunction('report')

await using network = await createNetwork('tutorial', { listen: [] }) // a node can call its own functions

const handler = network.functions.serve(Report, async (_, { signal }) => {
  await delay(60_000, undefined, { signal }) // stands for slow work, such as fetch(url, { signal })
})

try {
  await network.functions.caller(Report).call(undefined, { timeout: '1s' })
} catch (error) {
  if (!MosaikError.is(error, 'ERR_TIMEOUT')) throw error
  console.log(error.code)
}

await handler.close() // waits for running calls
console.log('still running:', handler.stats.inflight)
