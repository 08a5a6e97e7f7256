import { createNetwork, defineMap, defineWorkQueue } from 'mosaik'

const Flags = defineMap<string, boolean>('flags')
const Orders = defineMap<string, { isPaid: boolean }>('orders')
const Mails = defineWorkQueue<{ order: string }>('mails')

// In production, the replicas are other processes.
await using replica = await createNetwork('tutorial', { listen: ['127.0.0.1:0'] })
await replica.database('shop').writer(Flags).set('beta', true)

await using network = await createNetwork('tutorial', { client: true, listen: [], bootstrap: replica.local.addresses })
const db = network.database('shop')
const flags = db.reader(Flags) // a client copies what it opens,
const orders = db.writer(Orders, { copy: false }) // and holds nothing of these two
const mails = db.writer(Mails, { copy: false })
await network.ready()

console.log(flags.get('beta')) // true

await db.transaction((tx) => {
  tx.in(orders).set('a', { isPaid: true })
  tx.in(mails).add({ order: 'a' })
})
console.log(await orders.fetch('a')) // { isPaid: true }
