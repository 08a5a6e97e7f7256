import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const orders = db.writer(defineMap<string, { cents: number; isPaid: boolean }>('orders'))
const charges = db.writer(defineWorkQueue<{ cents: number }>('charges', {}, { attempts: 10 }))

async function placeOrder(id: string, cents: number): Promise<void> {
  await db.transaction((tx) => {
    if (tx.in(orders).get(id) !== undefined) return // the client has repeated its request
    tx.in(orders).set(id, { cents, isPaid: false })
    tx.in(charges).add({ cents }, { id })
  })
}

charges.work(async (job) => {
  console.log(`charging ${job.data.cents} cents with the key ${job.id}`) // call your payment provider here
  await db.transaction((tx) => {
    tx.in(orders).set(job.id, { cents: job.data.cents, isPaid: true })
    tx.complete(job)
  })
})

await placeOrder('order-1', 450)
await placeOrder('order-1', 450)
await charges.result('order-1')
console.log(orders.get('order-1'))
