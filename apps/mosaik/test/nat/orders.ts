// A node on a host of the lab. As `source` it sends numbers, and as `reader` it logs how many have arrived without a gap.
// Started by `startProgram`.
import { setTimeout as delay } from 'node:timers/promises'
import { format } from 'node:util'
import { createNetwork, defineStream } from '@mosaik/node'

const log = (...args: unknown[]): void => void process.send?.({ line: format(...args) })
const { role, ...options } = JSON.parse(process.argv[2] ?? '{}')
const logger = { debug: (): void => {}, info: (): void => {}, warn: log, error: log }
const network = await createNetwork('orders', {
  ...options,
  secret: false,
  listen: ['4001'],
  zeroConfig: false,
  discovery: { about: { label: role } },
  logger,
})
process.on('disconnect', () => process.exit())
process.send?.({ id: network.local.id, addresses: network.local.addresses })

const Orders = defineStream<number>('orders')
if (role === 'source') {
  const producer = network.streams.produce(Orders, { lagging: 'wait' })
  for (let n = 1; n <= 100; n++) await producer.send(n).then(() => delay(5))
} else if (role === 'reader') {
  let count = 0
  for await (const n of network.streams.consume(Orders)) if (n === count + 1) log(`has ${++count} orders`)
}
