import { createNetwork, defineMap, defineWorkQueue } from 'mosaik'

const network = await createNetwork('shop', { zeroConfig: 'machine', closeOnSignal: true })
const db = network.database('shop')
const sold = db.writer(defineMap<string, number>('sold'))
const receipts = db.writer(defineWorkQueue<{ order: number }>('receipts'))
await network.ready()

// Each job goes to one of the processes.
receipts.work(({ data }) => console.log(`sent receipt ${data.order}`))

async function sell(item: string): Promise<void> {
  // The count and the job are written together, or not at all.
  const { result } = await db.transaction((tx) => {
    const order = (tx.in(sold).get(item) ?? 0) + 1
    tx.in(sold).set(item, order)
    tx.in(receipts).add({ order })
    return order
  })
  console.log(`took order ${result}`)
}
setInterval(() => network.isReady && sell('tea').catch(console.error), 1_000)
