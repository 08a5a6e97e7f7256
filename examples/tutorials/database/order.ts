import { createNetwork, defineMap, defineWorkQueue } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const stock = db.writer(defineMap<string, number>('stock'))
const points = db.writer(defineMap<string, number>('points'))
const rewards = db.writer(defineWorkQueue<{ customer: string }>('rewards'))
await stock.set('tea', 5)

const { result: id } = await db.transaction((tx) => {
  const left = tx.in(stock).get('tea') ?? 0
  if (left === 0) throw new Error('sold out')
  tx.in(stock).set('tea', left - 1)
  return tx.in(rewards).add({ customer: 'ann' })
})

rewards.work(async (job) => {
  await db.transaction((tx) => {
    tx.in(points).increment(job.data.customer, 10)
    tx.complete(job)
  })
})

await rewards.result(id)
console.log(stock.get('tea'), points.get('ann'))
