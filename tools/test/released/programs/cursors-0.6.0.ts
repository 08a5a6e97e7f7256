import { createNetwork, defineTopic } from '@mosaik/node'

await using network = await createNetwork('tutorial', { listen: [] })
const orders = network.database('shop').writer(defineTopic<string>('orders'))

/** Runs the billing consumer until it has handled the last order, and then stops it. */
async function bill(): Promise<void> {
  const done = Promise.withResolvers<void>()
  const consumer = orders.consume('billing', ({ position, value }) => {
    console.log('billed', value)
    if (position === orders.end - 1) done.resolve()
  })
  await done.promise
  await consumer.close() // stores the cursor
}

await orders.append('tea')
await orders.append('rice')
await bill()
console.log('the cursor is at', orders.cursors.get('billing'))

await orders.append('salt')
await bill() // continues behind the rice, as it would on another node
